/** The streams of a connection by id (RFC 9113, section 5.1.1). */
import { PassingMap } from "../../../../base/passing_map.ts";
import type { StreamState } from "./stream_state.ts";

/** Closed streams that a connection remembers, to distinguish late frames from errors. */
export const closedStreamsRemembered = 1_024;

/** The state of a stream that is not open. */
export type ClosedStream = "idle" | "ended by the peer" | "reset" | "unknown";

/** The open streams, and how the latest closed ones ended. */
export class StreamTable {
  readonly open: PassingMap<number, StreamState> = new PassingMap();
  /** The highest id that the peer has used. */
  lastPeerId = 0;
  /** 1 if this side uses odd ids, as clients do. */
  readonly #parity: 0 | 1;
  #nextId: number;
  /**
   * The latest closed ids. They are positive if the peer had ended the stream, and negative if not.
   */
  #closed: Int32Array | undefined;
  #closedAt = 0;

  constructor(isServer: boolean) {
    this.#parity = isServer ? 0 : 1;
    this.#nextId = isServer ? 2 : 1;
  }

  /** Returns an id for a new stream of this side, or 0 if there is none left. */
  takeId(): number {
    const id = this.#nextId;
    if (id > 2 ** 31 - 1) return 0;
    this.#nextId += 2;
    return id;
  }

  /** The state of a stream that is not open. */
  closed(id: number): ClosedStream {
    const isOwn = (id & 1) === this.#parity;
    if (isOwn ? id >= this.#nextId : id > this.lastPeerId) return "idle";
    if (this.#closed?.includes(id)) return "ended by the peer";
    return this.#closed?.includes(-id) ? "reset" : "unknown";
  }

  /** Removes an open stream, and remembers how it ended. */
  close(id: number, isEndedByPeer: boolean): void {
    this.open.delete(id);
    this.#closed ??= new Int32Array(closedStreamsRemembered);
    this.#closed[this.#closedAt] = isEndedByPeer ? id : -id;
    this.#closedAt = (this.#closedAt + 1) % closedStreamsRemembered;
  }
}
