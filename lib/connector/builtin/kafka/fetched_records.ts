/** Turns the answer to a fetch into records. Only committed messages after the cursor count. */
import {
  type fetchV13,
  IS_CONTROL,
  IS_TRANSACTIONAL,
  type RecordsBatch,
} from "@platformatic/kafka";
import { timestampOf } from "../../../base/wire_time.ts";
import type { CursorRecord } from "../../kit/cursor_record.ts";
import { addHeaders, tombstoneName } from "./headers.ts";
import type { SourceOptions } from "./definition.ts";

export interface Position {
  /** The next offset to read. */
  readonly offset: bigint;
  /**
   * The leader epoch of the message before it, or -1. A broker that has lost messages uses their
   * offsets again, but with a higher epoch.
   */
  readonly epoch: number;
}

/** `origin` names the topic by its id, and the partition. */
export function cursorOf(origin: string, { epoch, offset }: Position): string {
  return `${origin}@${epoch}:${offset}`;
}

/** Undefined if the cursor has another origin. */
export function positionOf(origin: string, cursor = ""): Position | undefined {
  const [, from, epoch, offset] = /^(.*)@(-?\d+):(\d+)$/.exec(cursor) ?? [];
  return from === origin
    ? { epoch: Number(epoch), offset: BigInt(offset!) }
    : undefined;
}

/** The attribute of a batch whose time the broker has set. */
const hasAppendTime = 1 << 3;
/** The end of the year 9999, which is the latest time of a record. */
const timeMsMax = 253_402_300_799_999;

/** The last cursor is behind the last batch, also if the messages at its end are not records. */
export function fetchedRecords(
  fetched: fetchV13.FetchResponsePartition,
  origin: string,
  from: Position,
  { topic, tombstones, record_type: recordType }: SourceOptions,
): { readonly records: readonly CursorRecord[]; readonly next: Position } {
  const records: CursorRecord[] = [];
  for (const batch of committedBatches(fetched)) {
    const epoch = batch.partitionLeaderEpoch;
    for (const message of batch.records) {
      const { key, value, headers, offsetDelta, timestampDelta } = message;
      const offset = batch.firstOffset + BigInt(offsetDelta);
      if (offset < from.offset || value === null && tombstones === "skip") {
        continue;
      }
      const metadata = {
        "kafka.topic": topic,
        "kafka.partition": `${fetched.partitionIndex}`,
        "kafka.offset": `${offset}`,
        ...value === null && { [tombstoneName]: "true" },
      };
      addHeaders(metadata, headers);
      const ms = Number(
        batch.attributes & hasAppendTime
          ? batch.maxTimestamp
          : batch.firstTimestamp + timestampDelta,
      );
      records.push({
        cursor: cursorOf(origin, { epoch, offset: offset + 1n }),
        recordType,
        key: key ?? undefined,
        payload: value ?? undefined,
        metadata,
        eventTime: ms >= 0 && ms <= timeMsMax ? timestampOf(ms) : undefined,
      });
    }
  }
  const last = fetched.records?.at(-1);
  if (!last) return { records, next: from };
  const next = { epoch: last.partitionLeaderEpoch, offset: endOf(last) };
  const cursor = cursorOf(origin, next);
  if (records.at(-1)?.cursor !== cursor) records.push({ cursor, skip: true });
  return { records, next };
}

/**
 * The broker also sends the batches of aborted transactions, with a list of their first offsets.
 * Such a transaction lasts until the next control batch of its producer.
 */
function committedBatches(
  { records, abortedTransactions }: fetchV13.FetchResponsePartition,
): readonly RecordsBatch[] {
  const ahead = (abortedTransactions ?? []).toSorted((a, b) =>
    Number(b.firstOffset - a.firstOffset)
  );
  const aborting = new Set<bigint>();
  return (records ?? []).filter((batch) => {
    while (ahead.length > 0 && ahead.at(-1)!.firstOffset < endOf(batch)) {
      aborting.add(ahead.pop()!.producerId);
    }
    if (batch.attributes & IS_CONTROL) {
      aborting.delete(batch.producerId);
      return false;
    }
    return !(batch.attributes & IS_TRANSACTIONAL &&
      aborting.has(batch.producerId));
  });
}

/** The offset behind a batch. Compaction removes messages from a batch, but keeps this offset. */
function endOf({ firstOffset, lastOffsetDelta }: RecordsBatch): bigint {
  return firstOffset + BigInt(lastOffsetDelta) + 1n;
}
