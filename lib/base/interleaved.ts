/** Yields the items of several streams as they come, until one ends or fails. `open` gets the signal that ends them. */
export async function* interleaved<T>(
  signal: AbortSignal,
  open: (signal: AbortSignal) => readonly AsyncIterable<T>[],
): AsyncGenerator<T, void, void> {
  const ending = new AbortController();
  const end = (): void => ending.abort(signal.reason);
  if (signal.aborted) return;
  signal.addEventListener("abort", end);
  const ready: [AsyncIterator<T>, Promise<IteratorResult<T>>][] = [];
  let wake = (): void => {};
  const ask = (stream: AsyncIterator<T>): void => {
    const next = stream.next();
    const arrive = (): void => {
      ready.push([stream, next]);
      wake();
    };
    next.then(arrive, arrive);
  };
  try {
    for (const each of open(ending.signal)) ask(each[Symbol.asyncIterator]());
    for (;;) {
      if (ready.length === 0) await new Promise<void>((it) => wake = it);
      const [stream, next] = ready.shift()!;
      const { done, value } = await next;
      if (done) return;
      yield value;
      ask(stream);
    }
  } finally {
    signal.removeEventListener("abort", end);
    end();
  }
}
