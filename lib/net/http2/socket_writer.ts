/**
 * Writes the frames of a connection to its socket, once per turn of the event loop. Fewer writes
 * mean fewer system calls, and the peer wakes up less often.
 */
import type { Socket } from "node:net";
import { joinBuffersKept, joinedBytesMax } from "../limits.ts";
import { atTurnEnd } from "../../base/scheduler.ts";
import type { Connection, ConnectionOutput } from "./protocol/connection.ts";

/** Called with a large message when the socket no longer reads its memory. */
export type OnWritten = (message: Uint8Array) => void;

/** Free buffers for joined pieces, shared by all connections. */
const free: Uint8Array[] = [];

/** Writes to one socket. */
export class SocketWriter {
  readonly #socket: Socket;
  readonly #connection: Connection;
  readonly #onWritten: OnWritten;
  #isScheduled = false;

  constructor(
    socket: Socket,
    connection: Connection,
    onWritten: OnWritten,
  ) {
    this.#socket = socket;
    this.#connection = connection;
    this.#onWritten = onWritten;
  }

  /** Writes at the end of this turn. */
  schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    atTurnEnd(this.#flush);
  }

  /** Writes all waiting frames now. */
  flush(): void {
    const output = this.#connection.take();
    const { pieces, size } = output;
    if (size === 0 || this.#socket.destroyed) return;
    const written = (): void => this.#written(output);
    if (pieces.length === 1) this.#socket.write(pieces[0]!, written);
    else if (size <= joinedBytesMax) this.#writeJoined(output);
    else {
      this.#socket.cork();
      const last = pieces.length - 1;
      for (let i = 0; i < last; i++) this.#socket.write(pieces[i]!);
      this.#socket.write(pieces[last]!, written);
      this.#socket.uncork();
    }
  }

  /**
   * Joins small pieces in one buffer. Up to some size, copying them costs less than writing them
   * separately.
   */
  #writeJoined(output: ConnectionOutput): void {
    const buffer = free.pop() ?? new Uint8Array(joinedBytesMax);
    let at = 0;
    for (const piece of output.pieces) {
      buffer.set(piece, at);
      at += piece.length;
    }
    this.#socket.write(buffer.subarray(0, at), () => {
      if (free.length < joinBuffersKept) free.push(buffer);
      this.#written(output);
    });
  }

  readonly #flush = (): void => {
    this.#isScheduled = false;
    this.flush();
  };

  #written(output: ConnectionOutput): void {
    for (const message of output.finished) this.#onWritten(message);
    this.#connection.written(output);
  }
}
