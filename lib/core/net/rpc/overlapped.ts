/**
 * Processes the items of a stream concurrently, and yields the answers in the order of the items.
 * The number of unanswered items is bounded. A new item is read only when the caller has taken an
 * answer, so a slow reader causes backpressure. If the stream fails, all earlier items are answered
 * first.
 */

import { invariant } from "../../../base/invariant.ts";
import { type Polled, polled } from "./polled.ts";

/** Returns the answer of a started item. Called when all earlier items are answered. */
export type Answer<R> = () => R | Promise<R>;

/**
 * Starts every item, with at most `concurrency` unanswered, and yields the answers in order.
 * `begin` starts the work of an item, and returns a function that waits for the answer. Undefined
 * means that the item has no answer.
 */
export function overlapped<T, R>(
  items: AsyncIterable<T>,
  concurrency: number,
  begin: (item: T) => Answer<R> | undefined,
): AsyncIterableIterator<R, void, void> {
  return new Overlapped(polled(items), concurrency, begin);
}

const over = { done: true, value: undefined } as const;

class Overlapped<T, R> implements AsyncIterableIterator<R, void, void> {
  readonly #items: Polled<T>;
  readonly #concurrency: number;
  readonly #begin: (item: T) => Answer<R> | undefined;
  readonly #started: Answer<R>[] = [];
  /** The pending call of `next`. */
  #pending: PromiseWithResolvers<IteratorResult<R, void>> | undefined;
  /** True while the answer of the first item is awaited. */
  #answering = false;
  #ended = false;
  #failed: { readonly reason: unknown } | undefined;
  readonly #onReady = (): void => {
    this.#read();
    this.#answer();
  };

  constructor(
    items: Polled<T>,
    concurrency: number,
    begin: (item: T) => Answer<R> | undefined,
  ) {
    this.#items = items;
    this.#concurrency = concurrency;
    this.#begin = begin;
  }

  next(): Promise<IteratorResult<R, void>> {
    invariant(
      this.#pending === undefined,
      "next() was called before the last call resolved",
    );
    const pending = Promise.withResolvers<IteratorResult<R, void>>();
    this.#pending = pending;
    this.#onReady();
    return pending.promise;
  }

  return(): Promise<IteratorResult<R, void>> {
    this.#cancel();
    this.#pending?.resolve(over);
    this.#pending = undefined;
    return Promise.resolve(over);
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** Starts available items until `concurrency` is reached. */
  #read(): void {
    try {
      while (!this.#ended && this.#started.length < this.#concurrency) {
        const found = this.#items.poll();
        if (found === undefined) return this.#items.onReady(this.#onReady);
        if (found.done) {
          this.#ended = true;
          return;
        }
        const answer = this.#begin(found.value);
        if (answer) this.#started.push(answer);
      }
    } catch (reason) {
      this.#failed = { reason };
      this.#ended = true;
      this.#items.cancel();
    }
  }

  /** Resolves the pending `next` with the answer of the first item. */
  #answer(): void {
    if (this.#pending === undefined || this.#answering) return;
    const first = this.#started[0];
    if (first) return this.#awaitFirst(first);
    if (!this.#ended) return;
    if (this.#failed) this.#fail(this.#failed.reason);
    else this.#pending.resolve(over);
    this.#pending = undefined;
  }

  #awaitFirst(first: Answer<R>): void {
    try {
      const result = first();
      if (!(result instanceof Promise)) return this.#resolveFirst(result);
      this.#answering = true;
      result.then(
        (value) => this.#resolveFirst(value),
        (reason) => this.#fail(reason),
      );
    } catch (reason) {
      this.#fail(reason);
    }
  }

  #resolveFirst(value: R): void {
    const pending = this.#pending;
    this.#pending = undefined;
    this.#answering = false;
    this.#started.shift();
    pending?.resolve({ done: false, value });
    // The first item is answered, so another one can start.
    this.#read();
  }

  #fail(reason: unknown): void {
    this.#pending?.reject(reason);
    this.#pending = undefined;
    this.#answering = false;
    this.#cancel();
  }

  /** Drops all items and stops reading. */
  #cancel(): void {
    this.#ended = true;
    this.#failed = undefined;
    this.#started.length = 0;
    this.#items.cancel();
  }
}
