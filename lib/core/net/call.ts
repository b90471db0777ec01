/**
 * Makes one attempt of one call over a grpc-js client. Bytes go in and out, and every failure is a
 * ConveyorError.
 */
import { JoinedSignal } from "../../base/joined_signal.ts";
import { pause } from "../../base/pause.ts";
import type { Buffer } from "node:buffer";
import type { ConveyorError } from "../../base/errors.ts";
import {
  type CallListener,
  startDirectCall,
  type StartedCall,
  type UnaryRequest,
} from "./runtime/direct_call.ts";
import { grpc } from "./runtime/grpc.ts";
import {
  bufferOf,
  bytesOf,
  MessageWriter,
  readMessages,
} from "./runtime/message_stream.ts";
import {
  errorFromStatus,
  type FailedCall,
  metadataFromGrpc,
} from "./runtime/status.ts";
import { canceled } from "./canceled.ts";
import type { ClientCredentials } from "./tls/client_credentials.ts";
import type { Answer } from "./transport.ts";

export interface Attempt {
  readonly path: string;
  readonly metadata: grpc.Metadata;
  readonly options: grpc.CallOptions;
  /**
   * Each of these cancels the call. They are not joined by `AbortSignal.any`, because a long-lived
   * signal keeps each joined one until it is collected.
   */
  readonly signals: readonly AbortSignal[];
  readonly credentials?: ClientCredentials;
}

/**
 * Sends one message and resolves with the answer's bytes and metadata. It uses the channel
 * directly: `makeUnaryRequest` of grpc-js creates an Error for each call in case it fails, which
 * costs a tenth of the CPU time.
 */
export function callUnary(
  client: grpc.Client,
  attempt: Attempt,
  request: Uint8Array,
): Promise<Answer<Uint8Array>> {
  const { path, metadata, options: { deadline = Infinity }, signals } = attempt;
  return new Promise((resolve, reject) => {
    let header: Answer<Uint8Array>["header"] = {};
    let message: Uint8Array | undefined;
    const fail = (failed: FailedCall): void => reject(errorOf(attempt, failed));
    const listener: CallListener = {
      onReceiveMetadata: (received) => header = metadataFromGrpc(received),
      onReceiveMessage: (received: Buffer) => {
        if (message) {
          const code = grpc.status.UNIMPLEMENTED;
          const details = "Too many responses received";
          fail({ code, details, metadata: new grpc.Metadata() });
          return call.cancelWithStatus(code, details);
        }
        message = bytesOf(received);
        // The status arrives after all messages are read, including an unexpected second one.
        call.startRead();
      },
      onReceiveStatus: (status) => {
        letGo();
        const { code, metadata } = status;
        if (code !== grpc.status.OK) fail(status);
        else if (message) {
          resolve({ message, header, trailer: metadataFromGrpc(metadata) });
        } else {
          const details = "No message received";
          fail({ code: grpc.status.UNIMPLEMENTED, details, metadata });
        }
      },
    };
    const unary = {
      path,
      metadata,
      deadline: Number(deadline),
      message: request,
    };
    const call = startDirectCall(client, unary, listener) ??
      startCall(client, unary, listener);
    const letGo = cancelAt(signals, {
      cancel: () => call.cancelWithStatus(grpc.status.CANCELLED, "canceled"),
    });
    call.startRead();
  });
}

/** Sends the request once the channel has a connection. */
function startCall(
  client: grpc.Client,
  { path, metadata, deadline, message }: UnaryRequest,
  listener: CallListener,
): StartedCall {
  const call = client.getChannel().createCall(
    path,
    deadline,
    undefined,
    null,
    undefined,
  );
  call.start(metadata, listener);
  call.sendMessageWithContext({}, bufferOf(message));
  call.halfClose();
  return call;
}

/**
 * Exchanges streams. Requests are sent in the background while answers are read. Leaving the loop
 * cancels the call.
 */
export async function* callStream(
  client: grpc.Client,
  attempt: Attempt,
  requests: AsyncIterable<Uint8Array>,
  onHeaders?: () => void,
): AsyncGenerator<Uint8Array, void, void> {
  const { path, metadata, options, signals } = attempt;
  const call = client.makeBidiStreamRequest(
    path,
    bufferOf,
    bytesOf,
    metadata,
    options,
  );
  // The reader gets the final error. Without this listener, the 'error' event would be uncaught.
  call.on("error", () => {});
  if (onHeaders) call.once("metadata", onHeaders);
  const letGo = cancelAt(signals, call);
  let unsendable: { readonly reason: unknown } | undefined;
  sendRequests(call, requests).catch((reason) => {
    unsendable = { reason };
    call.cancel();
  });
  try {
    yield* readMessages(call, ["error"], (reason) => {
      if (unsendable) return unsendable.reason as Error;
      return errorOf(attempt, reason as FailedCall);
    }, (message) => message);
  } finally {
    letGo();
    call.cancel();
  }
}

/** Cancels `call` when any of `signals` aborts. The returned function removes the listeners. */
function cancelAt(
  signals: readonly AbortSignal[],
  call: { cancel(): void },
): () => void {
  const cancel = (): void => call.cancel();
  for (const signal of signals) signal.addEventListener("abort", cancel);
  return () => {
    for (const signal of signals) signal.removeEventListener("abort", cancel);
  };
}

function errorOf(
  { path, signals, credentials }: Attempt,
  failed: FailedCall,
): ConveyorError {
  const aborted = signals.find((signal) => signal.aborted);
  if (aborted) return canceled(path, aborted);
  return errorFromStatus(path, failed, credentials?.refusalIn(failed.details));
}

async function sendRequests(
  call: grpc.ClientDuplexStream<Uint8Array, Uint8Array>,
  requests: AsyncIterable<Uint8Array>,
): Promise<void> {
  const writer = new MessageWriter(call, ["status", "error"]);
  for await (const request of requests) {
    if (!await writer.write(request)) return;
  }
  writer.end();
}

/** Waits before a call is repeated. Throws Canceled when one of `signals` aborts. */
export async function pauseCall(
  path: string,
  ms: number,
  ...signals: readonly (AbortSignal | undefined)[]
): Promise<void> {
  const joined = new JoinedSignal(...signals);
  await pause(ms, joined.signal);
  joined.close();
  if (joined.signal.aborted) throw canceled(path, joined.signal);
}
