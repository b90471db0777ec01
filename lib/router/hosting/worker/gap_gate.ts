/** Lets a read pass a gap only when the cluster has stored it, and with `stop`, when it is accepted. */
import type {
  Reader,
  ReadGap,
  ReadStart,
  SourceEvent,
} from "../../../connectors/shared/contract/contract.ts";

/** The gaps of one source. */
export interface SourceGaps {
  /** Resolves when the gap is stored. A known gap changes nothing. */
  keep(partition: number, gap: ReadGap): Promise<void>;
  /** Resolves when no gap stops the partition. True if the partition has ever had a gap. */
  pass(partition: number, signal: AbortSignal): Promise<boolean>;
}

export async function* gatedEvents(
  reader: Reader,
  start: ReadStart,
  gaps: SourceGaps,
): AsyncGenerator<SourceEvent> {
  const { partition, signal } = start;
  /** True if a gap is stored, and the records before it are still to come. */
  let isAhead = false;
  const keepGap = (gap: ReadGap): Promise<void> => {
    isAhead = true;
    return gaps.keep(partition, gap);
  };
  // A driver may not find its gap again after a restart.
  let hadGap = await gaps.pass(partition, signal);
  for await (const event of reader.read({ ...start, keepGap })) {
    if (event.kind === "gap") await gaps.keep(partition, event);
    // The restore of a backup can take an acceptance back.
    else if (hadGap && !isAhead) await gaps.pass(partition, signal);
    yield event;
    if (event.kind !== "gap") continue;
    isAhead = false;
    hadGap = await gaps.pass(partition, signal);
  }
}
