/**
 * Fetches the starts of the next objects while the source reads the current one. The objects keep their
 * order. A fetch that fails is dropped, so the source meets each fault at the object's own turn.
 */
import { objectRangeBytes } from "./limits.ts";
import type { ListedObject } from "./bucket.ts";

/** Further objects whose first range is fetched during a read, and the bytes of these ranges. The rest waits. */
export const objectsAheadMax = 8;
export const objectsAheadBytesMax = 16 * 1024 * 1024;

export interface Fetched {
  readonly object: ListedObject;
  /** The first range. Undefined if it was not fetched ahead, or if that failed. */
  readonly start: Uint8Array | undefined;
}

export async function* fetchedAhead(
  objects: readonly ListedObject[],
  fetchStart: (
    object: ListedObject,
    signal: AbortSignal,
  ) => Promise<Uint8Array>,
  signal: AbortSignal,
): AsyncGenerator<Fetched> {
  const over = new AbortController(), abort = (): void => over.abort();
  const starts: Promise<Fetched["start"]>[] = [];
  // The source fetches the first object itself.
  let next = 1, bytes = 0;
  signal.addEventListener("abort", abort);
  try {
    for (const [n, object] of objects.entries()) {
      const own = starts.shift();
      if (n > 0) bytes -= startBytes(object);
      while (next < objects.length && starts.length < objectsAheadMax) {
        const later = objects[next]!;
        if (bytes + startBytes(later) > objectsAheadBytesMax) break;
        bytes += startBytes(later);
        starts.push(fetchStart(later, over.signal).catch(() => undefined));
        next++;
      }
      yield { object, start: await own };
    }
  } finally {
    signal.removeEventListener("abort", abort);
    abort();
    await Promise.all(starts);
  }
}

function startBytes({ size }: ListedObject): number {
  return Math.min(size, objectRangeBytes);
}
