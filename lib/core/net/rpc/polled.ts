/**
 * Reads a stream without a promise per item. A waiting reader costs one function instead of a chain
 * of promises. With ten thousand waiting streams, those chains would keep the garbage collector
 * busy.
 */

/** A source of items that is polled. */
export interface Polled<T> {
  /**
   * Returns the next item or the end. Undefined if there is none yet. Throws if the source has
   * failed.
   */
  poll(): IteratorResult<T, void> | undefined;
  /** Sets the function to call when `poll` may return something. It replaces the earlier one. */
  onReady(wake: () => void): void;
  /** Stops reading. */
  cancel(): void;
}

/** Makes `items` pollable. */
export function polled<T>(items: AsyncIterable<T>): Polled<T> {
  return "poll" in items
    ? items as AsyncIterable<T> & Polled<T>
    : new PolledIterator(items[Symbol.asyncIterator]());
}

class PolledIterator<T> implements Polled<T> {
  readonly #iterator: AsyncIterator<T>;
  #pulling = false;
  #found: (() => IteratorResult<T, void>) | undefined;
  #wake = (): void => {};

  constructor(iterator: AsyncIterator<T>) {
    this.#iterator = iterator;
  }

  poll(): IteratorResult<T, void> | undefined {
    const found = this.#found;
    this.#found = undefined;
    if (found) return found();
    if (!this.#pulling) this.#pull();
    return undefined;
  }

  onReady(wake: () => void): void {
    this.#wake = wake;
  }

  cancel(): void {
    // Not awaited, because an iterator that waits for its next item returns only after it.
    this.#iterator.return?.()?.catch(() => {});
  }

  #pull(): void {
    this.#pulling = true;
    const settle = (found: () => IteratorResult<T, void>): void => {
      this.#pulling = false;
      this.#found = found;
      this.#wake();
    };
    this.#iterator.next().then(
      (result) => settle(() => result),
      (reason) =>
        settle(() => {
          throw reason;
        }),
    );
  }
}
