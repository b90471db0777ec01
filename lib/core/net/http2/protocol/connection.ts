/**
 * One side of an HTTP/2 connection (RFC 9113). Its input is bytes and calls, and its output is
 * bytes and events. It has no socket and no clock. Times are arguments, in milliseconds.
 */
import type { Buffer } from "node:buffer";
import {
  connectionWindowBytes,
  frameBytesMax,
  headerListBytesMax,
  streamWindowBytes,
} from "../../limits.ts";
import { HpackEncoder } from "../hpack/encoder.ts";
import {
  ConnectionError,
  errorCodes,
  frameFlags,
  frameTypes,
  initialWindowBytes,
  preface,
  type StreamError,
  windowBytesMax,
} from "./codes.ts";
import type { Output } from "./frame_writer.ts";
import {
  fieldsOf,
  type ReceivedHeaders,
  type SentHeaders,
} from "./header_fields.ts";
import { PeerLimits } from "./peer_limits.ts";
import { ReceiveWindow } from "./receive_window.ts";
import { Receiver } from "./receiver.ts";
import { Sender } from "./sender.ts";
import { encodeSettings, initialSettings, type Settings } from "./settings.ts";
import type { StreamState } from "./stream_state.ts";
import { StreamTable } from "./stream_table.ts";

/**
 * Received bytes of a connection that wait for their readers. Above this, the peer must stop
 * sending.
 */
const connectionUnreadBytesMax = 128 * 1024 * 1024;

/** Events of a connection. All but `onOutput` occur inside `receive`. */
export interface ConnectionEvents {
  /** There are frames to write. */
  onOutput(): void;
  /** A request has arrived. The owner must set `stream.events` first. */
  onRequest(
    stream: StreamState,
    headers: ReceivedHeaders,
    isEnd: boolean,
  ): void;
  onSettings(settings: Settings): void;
  /** The peer has applied the settings of this side. */
  onSettingsAck(): void;
  onPong(payload: Uint8Array): void;
  /** The peer accepts no more streams. It has not processed any stream above `lastId`. */
  onGoaway(code: number, lastId: number, data: Buffer): void;
}

/** Options of one connection. */
export interface ConnectionOptions {
  readonly isServer: boolean;
  /** Number of streams that the peer can have open. */
  readonly maxConcurrentStreams: number;
}

/** Frames to write. */
export interface ConnectionOutput extends Output {
  /** Number of frames that answer pings, settings or errors of the peer. */
  readonly answers: number;
}

/** The state of a connection. */
export class Connection {
  readonly events: ConnectionEvents;
  readonly isServer: boolean;
  readonly maxConcurrentStreams: number;
  readonly streams: StreamTable;
  readonly sender: Sender;
  readonly limits = new PeerLimits();
  readonly window = new ReceiveWindow(connectionWindowBytes);
  /** The settings of the peer. */
  settings: Settings = initialSettings;
  /** True if this side accepts no new streams. */
  isClosing = false;
  readonly #encoder = new HpackEncoder();
  readonly #receiver: Receiver;
  /** Requests that wait until the peer permits another stream. */
  #waiting: { readonly stream: StreamState; readonly headers: SentHeaders }[] =
    [];
  /** Received bytes of all streams that are not read yet. */
  #unread = 0;
  /** Number of handlers that are still running although their streams have ended. */
  #lateHandlers = 0;

  constructor(
    { isServer, maxConcurrentStreams }: ConnectionOptions,
    events: ConnectionEvents,
  ) {
    this.events = events;
    this.isServer = isServer;
    this.maxConcurrentStreams = maxConcurrentStreams;
    this.streams = new StreamTable(isServer);
    this.sender = new Sender(() => events.onOutput());
    this.#receiver = new Receiver(this);
  }

  /** Sends the first frames. */
  begin(): void {
    if (!this.isServer) this.sender.frames.bytes(preface);
    const { maxConcurrentStreams } = this;
    const settings = encodeSettings({
      ...(this.isServer ? { maxConcurrentStreams } : { enablePush: 0 }),
      initialWindowSize: streamWindowBytes,
      maxFrameSize: frameBytesMax,
      maxHeaderListSize: headerListBytesMax,
    });
    this.sender.frames.frame(frameTypes.settings, 0, 0, settings);
    this.#allow(0, connectionWindowBytes - initialWindowBytes);
  }

  /** Processes received bytes. Throws ConnectionError if the connection must end. */
  receive(chunk: Uint8Array, nowMs: number): void {
    this.#receiver.receive(chunk, nowMs);
  }

  /** Takes all frames that wait to be written. */
  take(): ConnectionOutput {
    return { ...this.sender.take(), answers: this.limits.takeAnswers() };
  }

  /** Called when the socket has written an output. */
  written({ size, answers }: ConnectionOutput): void {
    this.limits.answersWritten(answers);
    this.sender.written(size);
  }

  /** Opens a stream, or waits until the peer permits another one. */
  request(stream: StreamState, headers: SentHeaders): void {
    this.#waiting.push({ stream, headers });
    this.openWaiting();
  }

  /** Opens waiting streams, as many as the peer permits. */
  openWaiting(): void {
    while (
      this.#waiting.length > 0 &&
      this.streams.open.size < this.settings.maxConcurrentStreams
    ) {
      const { stream, headers } = this.#waiting.shift()!;
      const id = this.streams.takeId();
      if (id === 0) {
        this.#end(stream, errorCodes.refusedStream, undefined);
        continue;
      }
      stream.id = id;
      stream.sendWindow = this.settings.initialWindowSize;
      this.streams.open.set(id, stream);
      this.#sendHeaders(stream, headers, false);
      this.sender.resume(stream);
    }
  }

  /** Ends the streams that the peer has not processed: those above `lastId`, and waiting ones. */
  refuseAbove(lastId: number): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const { stream } of waiting) {
      this.#end(stream, errorCodes.refusedStream, undefined);
    }
    for (const stream of this.streams.open.values()) {
      if (stream.id > lastId) this.onReset(stream, errorCodes.refusedStream);
    }
  }

  /**
   * True if the peer has as many streams as permitted. A cancelled stream counts until its handler
   * has ended.
   */
  get isFull(): boolean {
    const count = this.streams.open.size + this.#lateHandlers;
    return count >= this.maxConcurrentStreams;
  }

  /** Called when the handler of a request has ended. */
  handlerEnded(stream: StreamState): void {
    if (!stream.hasHandler) return;
    stream.hasHandler = false;
    if (stream.isClosed) this.#lateHandlers--;
  }

  /** Sends the headers of a response. `isEnd` means that nothing follows them. */
  respond(stream: StreamState, headers: SentHeaders, isEnd: boolean): void {
    if (stream.isClosed) return;
    this.#sendHeaders(stream, headers, isEnd);
    if (isEnd) this.#localEnded(stream);
  }

  /** Ends this side of the stream. All its content must be sent. */
  finish(stream: StreamState, trailers?: SentHeaders): void {
    if (stream.isClosed || stream.isLocalEnded) return;
    if (trailers) this.#sendHeaders(stream, trailers, true);
    else this.sender.frames.endStream(stream.id);
    this.#localEnded(stream);
  }

  /** Resets a stream. */
  reset(stream: StreamState, code: number, fault?: StreamError): void {
    if (stream.isClosed) return;
    if (stream.id > 0) this.resetId(stream.id, code);
    this.#end(stream, code, fault);
  }

  /** Answers a call that never opens with RESOURCE_EXHAUSTED. A bare reset would not tell its client why. */
  refuseId(id: number, reason: string): void {
    this.#sendHeaders(
      { id },
      {
        ":status": 200,
        "content-type": "application/grpc",
        "grpc-status": "8",
        "grpc-message": reason,
      },
      true,
    );
    this.resetId(id, errorCodes.noError);
  }

  /** Resets a stream that is not open. */
  resetId(id: number, code: number): void {
    this.sender.frames.number(frameTypes.rstStream, id, code);
  }

  /** Called when the peer has reset a stream. */
  onReset(stream: StreamState, code: number): void {
    this.close(stream, true);
    stream.events.onReset(code, undefined);
  }

  /** Counts received bytes that are not read yet. */
  addUnread(stream: StreamState, size: number): void {
    stream.unread += size;
    this.#unread += size;
  }

  /** Called when the reader has read some of these bytes. */
  release(stream: StreamState, size: number): void {
    stream.unread -= size;
    this.#unread -= size;
    this.credit(stream);
  }

  /** Permits the peer to send as many bytes as were read. */
  credit(stream: StreamState | undefined): void {
    // Unread bytes of a slow reader reduce the window of the connection only above a limit. So one
    // slow reader does not block the other streams.
    const unread = this.#unread > connectionUnreadBytesMax ? this.#unread : 0;
    this.#allow(0, this.window.free(unread));
    if (!stream || stream.isClosed || stream.isRemoteEnded) return;
    this.#allow(stream.id, stream.receiveWindow.free(stream.unread));
  }

  /** Sends a ping. */
  ping(payload: Uint8Array): void {
    this.sender.frames.frame(frameTypes.ping, 0, 0, payload);
  }

  /** Announces that this side accepts no new streams above `lastId`. */
  goaway(
    code: number,
    lastId: number = this.streams.lastPeerId,
    data: Uint8Array = new Uint8Array(0),
  ): void {
    const payload = new Uint8Array(8 + data.length);
    const view = new DataView(payload.buffer);
    view.setUint32(0, lastId);
    view.setUint32(4, code);
    payload.set(data, 8);
    this.sender.frames.frame(frameTypes.goaway, 0, 0, payload);
  }

  /** Applies new settings of the peer. */
  changeSettings(settings: Settings): void {
    const grown = settings.initialWindowSize - this.settings.initialWindowSize;
    if (settings.headerTableSize !== this.settings.headerTableSize) {
      this.#encoder.tableSizeMax = settings.headerTableSize;
    }
    this.settings = settings;
    this.sender.frameBytesMax = settings.maxFrameSize;
    this.sender.frames.frame(
      frameTypes.settings,
      frameFlags.ack,
      0,
      new Uint8Array(0),
    );
    if (grown === 0) return;
    for (const stream of this.streams.open.values()) {
      if (stream.sendWindow + grown > windowBytesMax) {
        throw new ConnectionError(
          errorCodes.flowControlError,
          "The window of a stream is too large",
        );
      }
      this.sender.changeWindow(stream, grown);
    }
  }

  #allow(streamId: number, bytes: number): void {
    if (bytes <= 0) return;
    this.sender.frames.number(frameTypes.windowUpdate, streamId, bytes);
  }

  #sendHeaders(
    stream: Pick<StreamState, "id">,
    headers: SentHeaders,
    isEnd: boolean,
  ): void {
    const block = this.#encoder.encode(fieldsOf(headers));
    this.sender.frames.headers(
      stream.id,
      block,
      isEnd,
      this.settings.maxFrameSize,
    );
  }

  #localEnded(stream: StreamState): void {
    stream.isLocalEnded = true;
    if (stream.isRemoteEnded) this.close(stream, true);
    else if (this.isServer) {
      // The response is complete, so the rest of the request is not needed.
      this.resetId(stream.id, errorCodes.noError);
      this.close(stream, false);
    }
  }

  #end(
    stream: StreamState,
    code: number,
    fault: StreamError | undefined,
  ): void {
    this.close(stream, false);
    stream.events.onReset(code, fault);
  }

  /** Removes a stream that has ended. */
  close(stream: StreamState, isEndedByPeer: boolean): void {
    stream.isClosed = true;
    if (stream.hasHandler) this.#lateHandlers++;
    this.sender.drop(stream);
    if (stream.id === 0) {
      this.#waiting = this.#waiting.filter((one) => one.stream !== stream);
      return;
    }
    this.streams.close(stream.id, isEndedByPeer);
    if (this.#waiting.length > 0) this.openWaiting();
  }
}
