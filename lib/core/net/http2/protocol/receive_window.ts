/**
 * The flow control window for received bytes, of a stream or a connection (RFC 9113, section 5.2).
 */

/**
 * Counts the bytes that the peer can still send. The peer gets a window update when half of the
 * window is free.
 */
export class ReceiveWindow {
  readonly #size: number;
  #left: number;
  /** Received bytes for which the peer got no window update yet. */
  #used = 0;

  constructor(size: number) {
    this.#size = size;
    this.#left = size;
  }

  /** Number of bytes that the peer can send now. */
  get left(): number {
    return this.#left;
  }

  /** Counts received bytes. Returns false if they exceed the window. */
  take(bytes: number): boolean {
    this.#left -= bytes;
    this.#used += bytes;
    return this.#left >= 0;
  }

  /**
   * Frees all received bytes but `unread` ones. Returns the increment for the peer, or 0 if there
   * is none yet.
   */
  free(unread: number): number {
    const increment = this.#used - unread;
    if (increment * 2 < this.#size) return 0;
    this.#used -= increment;
    this.#left += increment;
    return increment;
  }
}
