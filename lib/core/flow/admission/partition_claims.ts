// Pure: no I/O, no clock, no randomness.
/**
 * Allows one producer at a time to push to a partition. Two producers would use the same sequence numbers, so their
 * records would look like duplicates. A client with the same name replaces the first one at once, for instance after
 * a lost connection. Other clients are refused while the first one is connected.
 */
import type { PartitionWindow } from "../acks/partition_window.ts";
import type { Producer } from "../flow_context.ts";

/** The result of a claim. */
export interface Claim {
  /** Other producers that own some of the partitions. */
  readonly rivals: ReadonlySet<Producer>;
  /** Partitions that the producer did not own before. */
  readonly taken: readonly PartitionWindow[];
}

/** Gives the partitions to `producer`, except those of other connected producers. */
export function claim(
  windows: readonly PartitionWindow[],
  producer: Producer,
): Claim {
  const rivals = new Set<Producer>();
  const taken: PartitionWindow[] = [];
  for (const window of windows) {
    const before = window.producer;
    if (before === producer) continue;
    const isSame = before?.producerId === producer.producerId;
    if (before?.isThere && !isSame) {
      rivals.add(before);
      continue;
    }
    window.producer = producer;
    if (isSame) continue;
    taken.push(window);
    window.ownFrom = window.last + 1n;
    // The producer may use numbers above the offset, even if settled records of the previous one had them.
    window.resumeAt((window.offset ?? -1n) + 1n);
  }
  return { rivals, taken };
}
