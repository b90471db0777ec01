// Pure: no I/O, no clock, no randomness.
/** Judges the records of two pulls: one from the beginning, and one from a position among its records. */
import { quote } from "../../../base/errors.ts";
import type { Record, RecordId } from "../../../../proto/messages/common.ts";
import type { PartitionPosition } from "../../../../proto/messages/source.ts";
import { type Finding, ok, unchecked, verdicts, wrong } from "./finding.ts";

/** If the user has not named the source, it may use a name of its own. */
export function judgePull(
  records: readonly Record[],
  asked: string,
  isNamed: boolean,
): Finding[] {
  const ids = records.flatMap(({ id }) => id?.sourceId ? [id] : []);
  if (ids.length < records.length) {
    const text =
      "A record has no id.source_id, so a router skips it if the source has registered. Copy source_id from the request.";
    return [wrong("ids", text)];
  }
  const name = isNamed ? asked : ids[0]!.sourceId;
  const foreign = ids.find(({ sourceId }) => sourceId !== name);
  const last = new Map<number, bigint>();
  const fall = ids.flatMap(({ partition, sequenceNumber: number }) => {
    const before = last.get(partition) ?? -1n;
    last.set(partition, number);
    return number > before ? [] : [
      `The sequence numbers do not rise: in partition ${partition}, ${number} follows ${before}. ` +
      "The router takes such a record for a repeat.",
    ];
  });
  return [
    ...verdicts(
      "ids",
      [
        foreign &&
        `A record names the source ${quote(foreign.sourceId)} in place of ${
          quote(name)
        }. A router can skip it, or end the pull. Copy source_id from the request.`,
      ],
      name === asked
        ? "Each record names the source of the request."
        : `Its records name the source ${
          quote(name)
        }. If it registers, it must have that name.`,
    ),
    ...verdicts("numbers", fall.slice(0, 1), "The sequence numbers rise."),
  ];
}

/** The middle record of the longest partition. After a single record, the number behind it. */
export function middleOf(records: readonly Record[]): PartitionPosition {
  const partitions = new Set(records.map(({ id }) => id!.partition));
  const [ids] = [...partitions].map((each) => idsIn(records, each))
    .sort((a, b) => b.length - a.length) as [RecordId[]];
  const { partition, sequenceNumber } = ids[ids.length >> 1]!;
  const step = ids.length === 1 && sequenceNumber < 2n ** 64n - 1n ? 1n : 0n;
  return { partition, nextSequence: sequenceNumber + step };
}

/** A queue can keep the records of the first pull back, so only a loss of exactly one record is a fault. */
export function judgeStart(
  { partition, nextSequence }: PartitionPosition,
  first: readonly Record[],
  second: readonly Record[],
): Finding {
  const got = idsIn(second, partition)[0]?.sequenceNumber;
  const asked = `Asked to start at ${nextSequence} in partition ${partition}`;
  if (got === undefined) {
    return unchecked("start", `${asked}, it sent nothing.`);
  }
  const began = `${asked}, it began with ${got}`;
  if (got < nextSequence) {
    const text =
      `${began}. It ignores the start positions, so each pull repeats old records.`;
    return wrong("start", text);
  }
  const numbers = idsIn(first, partition).map((id) => id.sequenceNumber);
  const at = numbers.indexOf(nextSequence);
  return at >= 0 && got === numbers[at + 1]
    ? wrong(
      "start",
      `${began}, so a restart loses a record. next_sequence is the first record to send.`,
    )
    : ok("start", `${began}.`);
}

function idsIn(records: readonly Record[], partition: number): RecordId[] {
  return records.flatMap(({ id }) => id?.partition === partition ? [id] : []);
}
