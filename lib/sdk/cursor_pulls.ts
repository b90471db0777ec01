/** Makes a source with cursors look like a source with sequence numbers. */
import { AckStatus, type RecordAck } from "../../proto/messages/source.ts";
import { invalidArgument } from "../base/errors.ts";
import { requiredString } from "../base/options.ts";
import type { RecordInput } from "../../clients/records.ts";
import { isWaitNote, waitNote, type Yielded } from "./batched_records.ts";
import type { CallHeaders } from "./call_headers.ts";
import type {
  CursorRecord,
  CursorSource,
  CursorStart,
} from "./cursors/cursor_record.ts";
import type { PullStart } from "./serve_source.ts";
import type { NumberedSource } from "./source_service.ts";
import { CursorRead } from "./cursors/cursor_read.ts";
import type { CursorStore } from "./cursors/cursor_store.ts";

export type ServedCursorSource = CursorSource<
  RecordInput,
  CursorStart & CallHeaders
>;

export class CursorPulls implements NumberedSource {
  readonly waitsAtLargeRecord = true;
  readonly #parts: {
    readonly source: ServedCursorSource;
    readonly store: CursorStore;
    readonly report: (error: unknown) => void;
  };
  /** The latest read of each partition. */
  readonly #reads: Map<number, CursorRead> = new Map();

  /** `report` gets the errors of saving a cursor. */
  constructor(
    source: ServedCursorSource,
    store: CursorStore,
    report: (error: unknown) => void,
  ) {
    this.#parts = { source, store, report };
  }

  async *pull(
    { sourceId, partitions, positions, signal, headers = {} }: PullStart,
  ): AsyncGenerator<Yielded<RecordInput>> {
    const { source } = this.#parts;
    if ((partitions.size || source.partitions || 1) > 1) {
      const rule = "must name one partition, because each has its own cursor";
      throw invalidArgument("partitions", rule, [...partitions]);
    }
    const [partition = 0] = partitions;
    const earlier = this.#reads.get(partition);
    await earlier?.close();
    const position = positions.get(partition) ?? 0n;
    const read = await CursorRead.start({
      ...this.#parts,
      sourceId,
      partition,
      position,
      earlier,
    });
    if (signal.aborted) return;
    // Another pull can have started during the load. Its acks would reach the new read.
    void this.#reads.get(partition)?.close();
    this.#reads.set(partition, read);
    const numbered = numbering(read, sourceId, partition);
    const items = read.items(
      { read: (start) => source.read({ ...start, headers }) },
      (item) => recordsIn(item).length,
      signal,
      waitNote,
    );
    for await (const item of items) {
      yield isWaitNote(item) ? item : numbered(recordsIn(item));
    }
  }

  async acknowledge(acks: readonly RecordAck[]): Promise<void> {
    // Each pull has one partition, and a request has the acks of one pull.
    const partition = acks[0]?.recordId?.partition ?? 0;
    const read = this.#reads.get(partition);
    if (read === undefined) return;
    const base = read.ledger.next;
    const borders: number[] = [];
    let isRefused = false;
    for (const { recordId, status } of acks) {
      if (recordId?.partition !== partition) continue;
      const at = Number(recordId.sequenceNumber - base);
      if (status === AckStatus.Accepted) borders.push(at, at + 1);
      // A duplicate is not settled either: another record had its number.
      else isRefused ||= read.ledger.isInFlight(recordId.sequenceNumber);
    }
    read.settle(base, borders);
    // A router that stops waits for its last acks, and so for the last cursor.
    if (isRefused || read.isEnding) await read.close();
  }

  /** Stops all reads, and saves their cursors. Idempotent. */
  async close(): Promise<void> {
    await Promise.all([...this.#reads.values()].map((read) => read.close()));
  }
}

/** Throws InvalidArgument if a record has no cursor. */
function recordsIn(
  item: CursorRecord<RecordInput> | readonly CursorRecord<RecordInput>[],
): readonly CursorRecord<RecordInput>[] {
  const records = Array.isArray(item) ? item : [item];
  for (const record of records) requiredString("cursor", record?.cursor);
  return records;
}

const encoder = new TextEncoder();

/** Returns a function that adds records to the read, and gives them their ids. */
function numbering(
  read: CursorRead,
  sourceId: string,
  partition: number,
): (records: readonly CursorRecord<RecordInput>[]) => Yielded<RecordInput> {
  // The cursor of the last record, and how many records before it have the same one.
  let last = read.ledger.cursor;
  let repeats = 0;
  return (records) =>
    records.flatMap(({ cursor, skip, id, ...record }) => {
      repeats = !skip && cursor === last ? repeats + 1 : 0;
      last = cursor;
      if (skip) {
        read.skip(cursor);
        return [];
      }
      if (repeats > 0) read.ledger.shareLast();
      const repeat = repeats > 0 ? `#${repeats}` : "";
      const idempotencyKey = id?.idempotencyKey?.length
        ? id.idempotencyKey
        : encoder.encode(`${sourceId}/${partition}${repeat}/${cursor}`);
      const sequenceNumber = read.ledger.add(1, () => cursor);
      return {
        id: { sourceId, partition, sequenceNumber, idempotencyKey },
        ...record,
      };
    });
}
