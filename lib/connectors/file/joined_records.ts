/** Joins the records of small files, because the router's work for a batch is more than that for a file. */
import { joined as joinedType } from "../shared/column_types/widening.ts";
import { Block } from "../../core/records/blocks/block.ts";
import type { ReadRecords, ReadRows } from "../shared/contract/contract.ts";

/** The records of a file with at most so many bytes join those of the next files, up to the maximum. */
const smallEventBytes = 16 * 1024;
const joinedBytesMax = 256 * 1024;

export async function* joinSmall(
  events: AsyncIterable<ReadRows>,
): AsyncGenerator<ReadRows> {
  let small: ReadRecords[] = [], bytes = 0;
  for await (const event of events) {
    const { batch } = event;
    const size = batch instanceof Block ? Infinity : batch.byteLength();
    if (size > smallEventBytes || bytes + size > joinedBytesMax) {
      if (small.length > 0) yield joined(small);
      small = [];
      bytes = 0;
    }
    if (batch instanceof Block || size > smallEventBytes) yield event;
    else {
      small.push({ ...event, batch });
      bytes += size;
    }
  }
  if (small.length > 0) yield joined(small);
}

function joined(events: readonly ReadRecords[]): ReadRecords {
  const { batch } = events[0]!;
  const parts = events.map(({ batch: other, cursorAfter }) => {
    if (other === batch) return { from: 0, cursorAfter };
    const from = batch.count;
    batch.append(other);
    other.release();
    return { from, cursorAfter };
  });
  const types = events.flatMap(({ type }) => type ?? []);
  return {
    kind: "records",
    batch,
    ...types.length > 0 && { type: types.reduce((a, b) => joinedType(a, b)) },
    cursorAfter(i) {
      const { from, cursorAfter } = parts.findLast(({ from }) => from <= i)!;
      return cursorAfter(i - from);
    },
  };
}
