/**
 * Writes the frames of a connection to its socket, once per turn of the event loop. Fewer writes
 * mean fewer system calls, and the peer wakes up less often.
 */
import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import { joinedBytesMax } from "../limits.ts";
import { atTurnEnd } from "../../../base/scheduler.ts";
import { JoinedWrites } from "./joined_writes.ts";
import type { Connection, ConnectionOutput } from "./protocol/connection.ts";

/** Largest write with TLS. Deno encrypts so much at a time, but first copies a whole write into new memory. */
const tlsWriteBytes = 48 * 1024;

/** Called with a large message when the socket no longer reads its memory. */
export type OnWritten = (message: Uint8Array) => void;

/** Writes to one socket. */
export class SocketWriter {
  readonly #socket: Socket;
  readonly #connection: Connection;
  readonly #onWritten: OnWritten;
  readonly #isEncrypted: boolean;
  readonly #joined: JoinedWrites;
  #isScheduled = false;

  constructor(
    socket: Socket,
    connection: Connection,
    onWritten: OnWritten,
  ) {
    this.#socket = socket;
    this.#connection = connection;
    this.#onWritten = onWritten;
    this.#isEncrypted = (socket as Partial<TLSSocket>).encrypted === true;
    this.#joined = new JoinedWrites(
      socket,
      this.#isEncrypted ? tlsWriteBytes : joinedBytesMax,
    );
  }

  /** Writes at the end of this turn. */
  schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    atTurnEnd(this.#onTurnEnd);
  }

  /** Gives the socket all waiting frames now. */
  flush(): void {
    this.#write();
    this.#joined.flush();
  }

  #write(): void {
    const output = this.#connection.take();
    const { pieces, size } = output;
    if (size === 0 || this.#socket.destroyed) return;
    const written = (): void => this.#written(output);
    if (this.#isEncrypted) this.#joined.add(pieces, written);
    else if (pieces.length === 1) this.#socket.write(pieces[0]!, written);
    else if (size <= joinedBytesMax) {
      // Copying small pieces costs less than writing them separately.
      this.#joined.add(pieces, written);
      this.#joined.flush();
    } else {
      this.#socket.cork();
      const last = pieces.length - 1;
      for (let i = 0; i < last; i++) this.#socket.write(pieces[i]!);
      this.#socket.write(pieces[last]!, written);
      this.#socket.uncork();
    }
  }

  readonly #onTurnEnd = (): void => {
    this.#isScheduled = false;
    this.#write();
  };

  #written(output: ConnectionOutput): void {
    for (const message of output.finished) this.#onWritten(message);
    this.#connection.written(output);
  }
}
