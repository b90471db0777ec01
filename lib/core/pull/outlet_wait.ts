// Pure: no I/O, no clock, no randomness.
/**
 * Decides when a pulled sink tells a consumer that it waits for acks. Its stage sends the next call only when the
 * consumer has settled the last one. So a consumer's linger would wait for records that cannot come.
 * A trickle fills no batch, and keeps that linger.
 */
export class OutletWait {
  #isBacklog = false;
  #statedHeld = 0;

  /** Notes a batch. The consumer has held `heldBefore` records before it. */
  sent(heldBefore: number, isFull: boolean): void {
    this.#isBacklog = isFull || this.#isBacklog && heldBefore > 0;
    this.#statedHeld = 0;
  }

  /** Called when no record is left to send. True once for each number of records that the consumer holds, also for 0. */
  isNews(held: number): boolean {
    if (!this.#isBacklog || held === this.#statedHeld) return false;
    this.#statedHeld = held;
    return true;
  }
}
