/**
 * Reads an input in batches, and can hand its rest to another reader without the loss of an item.
 *
 * Example: a generator gives 1 and 2, and then waits.
 * 1. The linger ends, so the batch is [1, 2]. The read of the third item stays open, because nothing can cancel it.
 * 2. The reader stops, and `rest` notes that read for the generator.
 * 3. The next reader of the rest, or of the generator itself, begins with that read.
 */
type AnyIterator<T> = AsyncIterator<T> | Iterator<T>;
type Read<T> = Promise<IteratorResult<T>> | IteratorResult<T>;

const openReads = new WeakMap<object, Read<unknown>[]>();

function nextOf<T>(iterator: AnyIterator<T>): Read<T> {
  return openReads.get(iterator)?.shift() as Read<T> ?? iterator.next();
}

/** An input from its current place on. */
class Rest<T> implements AsyncIterableIterator<T> {
  readonly iterator: AnyIterator<T>;
  readonly isAsync: boolean;

  constructor(items: AsyncIterable<T> | Iterable<T>) {
    this.isAsync = Symbol.asyncIterator in items;
    this.iterator = Symbol.asyncIterator in items
      ? items[Symbol.asyncIterator]()
      : items[Symbol.iterator]();
  }

  async next(): Promise<IteratorResult<T>> {
    return await nextOf(this.iterator);
  }

  async return(): Promise<IteratorResult<T>> {
    await this.iterator.return?.();
    return { done: true, value: undefined };
  }

  [Symbol.asyncIterator](): this {
    return this;
  }
}

export class BatchReader<T> {
  readonly #input: Rest<T>;
  #openRead: Read<T> | undefined;
  #isOver = false;
  #endBatch: () => void = () => {};

  constructor(items: AsyncIterable<T> | Iterable<T>) {
    this.#input = items instanceof Rest ? items : new Rest(items);
  }

  /** Up to `max` items, at most `lingerMs` after the first. Empty only at the input's end, or after `interrupt`. */
  async read(max: number, lingerMs: number): Promise<T[]> {
    const { iterator, isAsync } = this.#input;
    const batch: T[] = [];
    const { promise: late, resolve } = Promise.withResolvers<void>();
    this.#endBatch = resolve;
    let timer: ReturnType<typeof setTimeout> | undefined;
    try {
      while (batch.length < max && !this.#isOver) {
        const item = isAsync
          ? await Promise.race([late, this.#openRead ??= nextOf(iterator)])
          : (iterator as Iterator<T>).next();
        if (!item) break;
        this.#add(item, batch);
        if (isAsync) timer ??= setTimeout(resolve, lingerMs);
      }
    } finally {
      clearTimeout(timer);
    }
    return batch;
  }

  #add(item: IteratorResult<T>, batch: T[]): void {
    this.#openRead = undefined;
    if (item.done) this.#isOver = true;
    else batch.push(item.value);
  }

  /** Ends the current `read` with the items that it has. */
  interrupt(): void {
    this.#endBatch();
  }

  /** The item that the input has given since the last `read`, if any. An error of the input stays in the rest. */
  async arrived(): Promise<T[]> {
    const batch: T[] = [];
    const item = await Promise.race([this.#openRead, undefined])
      .catch(() => {});
    if (item) this.#add(item, batch);
    return batch;
  }

  /** Ends this reader, and leaves the input open. Undefined if the input has ended. */
  rest(): AsyncIterableIterator<T> | undefined {
    const { iterator } = this.#input;
    if (this.#openRead) {
      const others = openReads.get(iterator) ?? [];
      openReads.set(iterator, [this.#openRead, ...others]);
    }
    return this.#isOver ? undefined : this.#input;
  }

  /** Does not wait, because a generator first ends its open read. */
  close(): void {
    if (!this.#isOver) this.#input.return().catch(() => {});
  }
}
