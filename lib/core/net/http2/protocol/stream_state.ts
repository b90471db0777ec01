/** The state of one stream (RFC 9113, section 5.1). */
import type { Buffer } from "node:buffer";
import { streamWindowBytes } from "../../limits.ts";
import type { StreamError } from "./codes.ts";
import type { ReceivedHeaders } from "./header_fields.ts";
import { copyOf, MessageAssembler } from "./message_assembler.ts";
import { ReceiveWindow } from "./receive_window.ts";

/** Events of a stream. None follows after `onReset`. */
export interface StreamEvents {
  /** The response has arrived. `isEnd` means that nothing follows its headers. */
  onResponse(headers: ReceivedHeaders, isEnd: boolean): void;
  /** A gRPC message, a part of a large message, or other content. */
  onData(bytes: Buffer): void;
  /** More of a gRPC call has arrived, perhaps without completing a message. */
  onContent?(): void;
  /** The peer has ended its side. */
  onEnd(trailers: ReceivedHeaders | undefined): void;
  /** All written content is sent, and `end` was called. */
  onDrained(): void;
  /** The peer has ended its side and reads nothing more. Queued content is dropped. */
  onStopSending(): void;
  /** The stream was reset. `fault` is the error that this side has found, if any. */
  onReset(code: number, fault: StreamError | undefined): void;
}

/** Content that waits for a window or the socket. */
export interface Outgoing {
  readonly content: Uint8Array;
  /** Called when all of it is in frames, or with the reason why it is not sent. Must not write. */
  readonly done: (error?: Error) => void;
  /** Number of bytes that are already in frames. */
  at: number;
}

/** The state of one stream. Only its connection changes it. */
export class StreamState {
  /** The owner. It must set this before any event. */
  events!: StreamEvents;
  /** 0 while the stream waits until the peer permits another one. */
  id: number;
  /** Number of bytes that the peer accepts now. */
  sendWindow: number;
  readonly receiveWindow = new ReceiveWindow(streamWindowBytes);
  outgoing: Outgoing[] = [];
  /** True if nothing more will be written. */
  isEnding = false;
  /** True if all written content is in frames. */
  isDrained = false;
  /** True if this side, or the peer, has sent END_STREAM. */
  isLocalEnded = false;
  isRemoteEnded = false;
  /** True if the connection has removed the stream. */
  isClosed = false;
  /** True if the response has arrived. */
  hasResponse = false;
  /** True while a handler runs. */
  hasHandler = false;
  /** Number of received bytes that are not read yet. */
  unread = 0;
  assembler: MessageAssembler | undefined;
  /** Missing bytes according to `content-length`. */
  #contentLeft: number | undefined;

  constructor(id: number, sendWindow: number) {
    this.id = id;
    this.sendWindow = sendWindow;
  }

  /** Selects how the content is read, from the headers before it. */
  expect(headers: ReceivedHeaders): void {
    const type = headers["content-type"];
    if (typeof type === "string" && type.startsWith("application/grpc")) {
      this.assembler = new MessageAssembler();
    }
    const length = headers["content-length"];
    if (length !== undefined) this.#contentLeft = Number(length);
  }

  /** True if the content has the announced length. */
  get isComplete(): boolean {
    return this.#contentLeft === undefined || this.#contentLeft === 0;
  }

  /** Processes content: the range from `from` to `to` of `chunk`. */
  take(chunk: Uint8Array, from: number, to: number): void {
    if (this.#contentLeft !== undefined) this.#contentLeft -= to - from;
    const { assembler } = this;
    if (!assembler) return this.events.onData(copyOf(chunk, from, to));
    assembler.take(chunk, from, to, this.events);
    this.events.onContent?.();
  }
}
