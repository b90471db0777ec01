/**
 * Sends the response headers of a stream that has no answer yet. A call of Rust's tonic returns only with them, so its
 * program can send nothing before. But gRPC's own retries end once a call has headers. So the handler first gets one
 * turn of the event loop, in which it can refuse the call.
 */
import {
  clearImmediate,
  clearTimeout,
  setImmediate,
  setTimeout,
} from "node:timers";
import { grpc } from "../runtime/grpc.ts";

/** Time that a passed stream waits for the router's headers. Then it opens anyway, because a proxy can hold them back. */
const heldHeadersMsMax = 1_000;

/** grpc-js sends nothing if an answer has brought the headers, or if the caller has left. */
interface OpenedCall {
  sendMetadata(metadata: grpc.Metadata): void;
}

export class StreamHeaders {
  readonly #call: OpenedCall;
  #nextTurn: NodeJS.Immediate | undefined;
  #held: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(call: OpenedCall) {
    this.#call = call;
  }

  /** Must be called just before the handler starts. */
  sendSoon(): void {
    this.#nextTurn = setImmediate(() => this.#send());
  }

  /** Keeps the headers back for a limited time. The returned function sends them. */
  hold(): () => void {
    const send = (): void => this.#send();
    if (this.#isClosed) return send;
    clearImmediate(this.#nextTurn);
    this.#held ??= setTimeout(send, heldHeadersMsMax);
    return send;
  }

  /** Sends nothing from now on. */
  close(): void {
    this.#isClosed = true;
    clearImmediate(this.#nextTurn);
    clearTimeout(this.#held);
    this.#nextTurn = this.#held = undefined;
  }

  #send(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#nextTurn = undefined;
    this.#call.sendMetadata(new grpc.Metadata());
  }
}
