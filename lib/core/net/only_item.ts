/** A stream of one item: the request of a call whose answer is a stream. */

export async function* onlyItem<T>(item: T): AsyncGenerator<T, void, void> {
  yield await Promise.resolve(item);
}
