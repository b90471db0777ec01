// Pure: no I/O, no clock, no randomness.
/**
 * Bounds the bytes that all calls of a server have received and not read. Windows bound only one connection, and
 * a message must arrive whole before anyone can refuse it. So the server ends calls, and their clients try again.
 */

/** A call that holds no more than this is never ended to save memory. */
const heldFreeBytes = 16 * 1024;

export interface HoldingCall {
  /** True if its reader waits for room. */
  readonly isPaused: boolean;
  shed(): void;
}

export class HeldBytes {
  readonly #bytesMax: number;
  readonly #calls: Map<HoldingCall, number> = new Map();
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Notes what a call holds now. Above the bound, paused calls go first, so that they cannot shut out the others. */
  note(call: HoldingCall, bytes: number): void {
    const before = this.#calls.get(call) ?? 0;
    this.forget(call);
    if (bytes <= heldFreeBytes) return;
    if (bytes > before && this.#bytes > this.#bytesMax) {
      for (const other of this.#calls.keys()) {
        if (other.isPaused && this.#bytes > this.#bytesMax) this.#shed(other);
      }
      if (this.#bytes > this.#bytesMax) return call.shed();
    }
    this.#calls.set(call, bytes);
    this.#bytes += bytes;
  }

  forget(call: HoldingCall): void {
    this.#bytes -= this.#calls.get(call) ?? 0;
    this.#calls.delete(call);
  }

  #shed(call: HoldingCall): void {
    this.forget(call);
    call.shed();
  }
}
