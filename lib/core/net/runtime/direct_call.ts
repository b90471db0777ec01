/**
 * Starts a unary call directly on the connection of a ready channel. grpc-js 1.14.7 passes each call
 * through three more layers, for service configs, retries and call credentials. Channels of this
 * package use none of these, so the layers only cost time. grpc-js still
 * connects, limits the size of answers, decompresses them, and finds the status.
 */
import type { Buffer } from "node:buffer";
import { CompressionFilter } from "@grpc/grpc-js/build/src/compression-filter.js";
import { prefixBytes } from "../../../base/byte_pool.ts";
import { systemClock } from "../../../base/clock.ts";
import { afterTimeout, timeoutHeader } from "./call_deadlines.ts";
import { grpc } from "./grpc.ts";
import { codingOption } from "./compressed_calls.ts";
import { framed } from "./grpc_frames.ts";

/** A unary call, apart from its channel. */
export interface UnaryRequest {
  readonly path: string;
  readonly metadata: grpc.Metadata;
  /** In milliseconds since the epoch. */
  readonly deadline: number;
  /** Its size must be within the limit of the channel. */
  readonly message: Uint8Array;
}

/** Gets the answer. The status comes last, and once. */
export interface CallListener {
  onReceiveMetadata(metadata: grpc.Metadata): void;
  onReceiveMessage(message: Buffer): void;
  onReceiveStatus(status: grpc.StatusObject): void;
}

/** A call whose request is sent. */
export interface StartedCall {
  /** Asks for the next message. */
  startRead(): void;
  cancelWithStatus(code: grpc.status, details: string): void;
}

/** The lowest layer of a call. Its messages have their prefix. */
interface ConnectionCall extends StartedCall {
  sendMessageWithContext(context: object, frame: Uint8Array): void;
  halfClose(): void;
  getPeer(): string;
}

interface Subchannel {
  getRealSubchannel(): Subchannel;
  /** Throws if the connection takes no more calls. */
  createCall(
    metadata: Pick<grpc.Metadata, "toHttp2Headers">,
    host: string,
    path: string,
    listener: CallListener,
  ): ConnectionCall;
}

interface InternalChannel {
  readonly options: grpc.ChannelOptions;
  readonly defaultAuthority: string;
  readonly connectivityState: grpc.connectivityState;
  doPick(metadata: grpc.Metadata): { readonly subchannel: Subchannel | null };
  /** The channel counts its calls, to know when it is idle. */
  onCallStart(): void;
  onCallEnd(status: grpc.StatusObject): void;
}

/** Sends the request. Returns undefined and sends nothing if the channel is not ready or compresses, or the time is up. */
export function startDirectCall(
  client: grpc.Client,
  { path, metadata, deadline, message }: UnaryRequest,
  listener: CallListener,
): StartedCall | undefined {
  const { internalChannel: channel } = client.getChannel() as unknown as {
    readonly internalChannel: InternalChannel;
  };
  const timeoutMs = Math.ceil(deadline - systemClock.nowMs());
  const isReady = channel.connectivityState === grpc.connectivityState.READY;
  if (!isReady || timeoutMs <= 0 || timeoutMs === Infinity) return undefined;
  if (codingOption in channel.options) return undefined;
  const reader = new AnswerReader(channel.options, listener, (status) => {
    cancelTimeout();
    channel.onCallEnd(status);
  });
  const call = openCall(channel, path, metadata, timeoutMs, reader);
  if (call === undefined) return undefined;
  reader.call = call;
  channel.onCallStart();
  const cancelTimeout = afterTimeout(timeoutMs, () =>
    call.cancelWithStatus(
      grpc.status.DEADLINE_EXCEEDED,
      `Deadline exceeded after ${
        (timeoutMs / 1_000).toFixed(3)
      }s,remote_addr=${call.getPeer()}`,
    ));
  call.sendMessageWithContext({}, framed(message));
  call.halfClose();
  return call;
}

function openCall(
  channel: InternalChannel,
  path: string,
  metadata: grpc.Metadata,
  timeoutMs: number,
  listener: CallListener,
): ConnectionCall | undefined {
  const subchannel = channel.doPick(metadata).subchannel?.getRealSubchannel();
  // `Metadata.set` would check and convert the same texts for each call.
  const headers = metadata.toHttp2Headers();
  headers["grpc-accept-encoding"] = "identity,deflate,gzip";
  headers["accept-encoding"] = "identity";
  headers["grpc-timeout"] = timeoutHeader(timeoutMs);
  try {
    return subchannel?.createCall(
      { toHttp2Headers: () => headers },
      channel.defaultAuthority,
      path,
      listener,
    );
  } catch {
    // The connection has just ended. The layers of grpc-js wait for the next one.
    return undefined;
  }
}

/** Removes the prefix of each message, and decompresses it. */
class AnswerReader implements CallListener {
  call: StartedCall | undefined;
  readonly #compression: CompressionFilter;
  readonly #listener: CallListener;
  readonly #onEnd: (status: grpc.StatusObject) => void;
  /** Resolves when a compressed message is read, or with the reason why it cannot be. */
  #reading: Promise<Partial<grpc.StatusObject> | void> | undefined;

  constructor(
    options: grpc.ChannelOptions,
    listener: CallListener,
    onEnd: (status: grpc.StatusObject) => void,
  ) {
    this.#compression = new CompressionFilter(options, {});
    this.#listener = listener;
    this.#onEnd = onEnd;
  }

  onReceiveMetadata(metadata: grpc.Metadata): void {
    // The filter would parse this list, although the request is sent already.
    metadata.remove("grpc-accept-encoding");
    this.#listener.onReceiveMetadata(
      this.#compression.receiveMetadata(metadata),
    );
  }

  onReceiveMessage(frame: Buffer): void {
    if (frame[0] === 0) {
      return this.#listener.onReceiveMessage(frame.subarray(prefixBytes));
    }
    this.#reading = this.#compression.receiveMessage(Promise.resolve(frame))
      .then(
        (message) => this.#listener.onReceiveMessage(message),
        (error: Partial<grpc.ServiceError>) => {
          const { code = grpc.status.INTERNAL, details = `${error.message}` } =
            error;
          this.call!.cancelWithStatus(code, details);
          return { code, details };
        },
      );
  }

  onReceiveStatus(status: grpc.StatusObject): void {
    this.#onEnd(status);
    if (!this.#reading) return this.#listener.onReceiveStatus(status);
    void this.#reading.then((failure) =>
      this.#listener.onReceiveStatus({ ...status, ...failure })
    );
  }
}
