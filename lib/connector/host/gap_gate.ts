/** Lets a read pass a gap only when the cluster has stored it, and with `stop`, when it is accepted. */
import type { Reader, ReadEvent, ReadGap, ReadStart } from "../contract.ts";

/** The gaps of one source. */
export interface SourceGaps {
  /** Resolves when the gap is stored. A known gap changes nothing. */
  keep(partition: number, gap: ReadGap): Promise<void>;
  /** Resolves when no gap stops the partition. */
  pass(partition: number, signal: AbortSignal): Promise<void>;
}

export async function* gatedEvents(
  reader: Reader,
  start: ReadStart,
  gaps: SourceGaps,
): AsyncGenerator<ReadEvent> {
  const { partition, signal } = start;
  const keepGap = (gap: ReadGap): Promise<void> => gaps.keep(partition, gap);
  // A driver may not find its gap again after a restart.
  await gaps.pass(partition, signal);
  for await (const event of reader.read({ ...start, keepGap })) {
    if (event.kind === "gap") await keepGap(event);
    yield event;
    if (event.kind === "gap") await gaps.pass(partition, signal);
  }
}
