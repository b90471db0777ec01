/**
 * A replication connection that streams. It stops reading under backpressure, but it keeps sending
 * its status, so the server does not close it.
 */
import { Buffer } from "node:buffer";
import type { Duplex } from "node:stream";
import { systemClock } from "../../../base/clock.ts";
import { postgresReadAheadBytes, postgresStatusMs } from "../../limits.ts";
import type { PausableSocket } from "./pausable_socket.ts";
import { epochMicros } from "./pgoutput.ts";

/** A message of pgoutput. Without `data` it says that the server has read the WAL up to `lsn`. */
export interface WalMessage {
  readonly lsn: bigint;
  readonly data: Buffer | undefined;
}

const walDataTag = "w".charCodeAt(0);
const walDataHeaderBytes = 25;

export class WalStream {
  readonly #stream: Duplex;
  readonly #socket: PausableSocket;
  readonly #timer = setInterval(() => this.#sendStatus(), postgresStatusMs);
  #received: WalMessage[] = [];
  #receivedBytes = 0;
  #confirmedLsn: bigint;
  #failure: Error | undefined;
  #wake = (): void => {};

  /** Each chunk of `stream` is one message. */
  constructor(stream: Duplex, socket: PausableSocket, confirmedLsn: bigint) {
    this.#socket = socket;
    this.#stream = stream;
    this.#confirmedLsn = confirmedLsn;
    const end = (
      error = new Error("the server ended the replication"),
    ): void => {
      clearInterval(this.#timer);
      this.#failure ??= error;
      this.#wake();
    };
    stream.on("error", end).on("end", end).on("close", end);
    stream.on("data", (bytes: Buffer) => {
      this.#received.push({
        lsn: bytes.readBigUInt64BE(1),
        data: bytes[0] === walDataTag
          ? bytes.subarray(walDataHeaderBytes)
          : undefined,
      });
      this.#receivedBytes += bytes.length;
      if (this.#receivedBytes >= postgresReadAheadBytes) socket.pause();
      this.#wake();
    });
  }

  /** Waits for messages. A healthy server answers each status, so this does not take long. */
  async next(): Promise<readonly WalMessage[]> {
    if (this.#received.length === 0 && !this.#failure) {
      await new Promise<void>((resolve) => this.#wake = resolve);
    }
    if (this.#failure) throw this.#failure;
    this.#receivedBytes = 0;
    this.#socket.resume();
    return this.#received.splice(0);
  }

  /** Lets the server forget the transactions that committed before this LSN. */
  confirm(lsn: bigint): void {
    if (lsn > this.#confirmedLsn) this.#confirmedLsn = lsn;
  }

  /** Stops sending. The owner of the connection closes it. */
  close(): void {
    clearInterval(this.#timer);
  }

  #sendStatus(): void {
    const status = Buffer.alloc(34);
    status.write("r");
    // Written, flushed and applied are the same position.
    for (const at of [1, 9, 17]) {
      status.writeBigUInt64BE(this.#confirmedLsn, at);
    }
    const micros = BigInt(Math.floor(systemClock.nowMs())) * 1_000n;
    status.writeBigInt64BE(micros - epochMicros, 25);
    const wantsAnswer = this.#receivedBytes < postgresReadAheadBytes;
    status[33] = Number(wantsAnswer);
    this.#stream.write(status);
  }
}
