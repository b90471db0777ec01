/**
 * The interface between clients and connections. The gRPC channel implements it. Tests have an
 * implementation that calls handlers without a socket.
 */
import type { CallMetadata } from "../../base/errors.ts";
import type { RetryPolicy } from "../../base/retry.ts";
import type { MessageInit } from "../../../proto/codec.ts";
import type { Method } from "../../../proto/service.ts";

/** Options of one call. */
export interface CallOptions {
  /**
   * Time until the call, with all its attempts, ends with DeadlineExceeded, in ms.
   * @default 30000 for a call with one answer; none for a stream
   */
  readonly timeoutMs?: number;
  /** Cancels the call when it aborts. @default undefined */
  readonly signal?: AbortSignal;
  /** Request metadata, added to that of the connection. @default {} */
  readonly metadata?: Readonly<Record<string, string | Uint8Array>>;
  /**
   * Retries a unary call if the service is unavailable, overloaded or aborts. A stream is never
   * retried.
   * @default that of the connection
   */
  readonly retry?: RetryPolicy;
}

/** Options of a stream that is passed on. */
export interface StreamOptions extends CallOptions {
  /** Called when the response headers arrive. */
  readonly onHeaders?: (() => void) | undefined;
}

/** The answer of a call with its metadata. */
export interface Answer<O> {
  /** The decoded answer. */
  readonly message: O;
  /** Metadata sent before the answer. */
  readonly header: CallMetadata;
  /** Metadata sent after the answer. */
  readonly trailer: CallMetadata;
}

/** A connection to one service instance. */
export interface Transport {
  /** Sends one message and resolves with the answer. */
  unary<I, O>(
    method: Method<I, O, "unary">,
    request: MessageInit<I>,
    options?: CallOptions,
  ): Promise<Answer<O>>;
  /**
   * Sends `requests`, no faster than the peer reads, and yields the answers. Leaving the loop
   * cancels the call.
   */
  stream<I, O>(
    method: Method<I, O>,
    requests: AsyncIterable<MessageInit<I>>,
    options?: CallOptions,
  ): AsyncIterable<O>;
  /** Closes the connection and cancels calls in flight. Idempotent. */
  close(): Promise<void>;
}
