/** Makes a source with cursors look like a source with sequence numbers. */
import type { RecordAck } from "../../../proto/messages/source.ts";
import { invalidArgument } from "../../base/errors.ts";
import type { Yielded } from "./batched_records.ts";
import type { PullStart } from "./serve_source.ts";
import type { NumberedSource } from "./source_service.ts";
import { CursorRead, type CursorReadParts } from "../cursor/cursor_read.ts";
import { type CursorStore, firstNumber } from "../cursor/cursor_store.ts";

export class CursorPulls implements NumberedSource {
  readonly waitsAtLargeRecord = true;
  readonly #parts: Omit<CursorReadParts, "sourceId" | "partition">;
  /** The latest read of each partition. */
  readonly #reads: Map<number, CursorRead> = new Map();

  /** `report` gets the errors of saving a cursor. */
  constructor(
    source: CursorReadParts["source"],
    store: CursorStore,
    report: (error: unknown) => void,
  ) {
    this.#parts = { source, store, report };
  }

  async *pull(
    { sourceId, partitions, positions, signal }: PullStart,
  ): AsyncGenerator<Yielded> {
    const { source, store } = this.#parts;
    if ((partitions.size || source.partitions || 1) > 1) {
      const rule = "must name one partition, because each has its own cursor";
      throw invalidArgument("partitions", rule, [...partitions]);
    }
    const [partition = 0] = partitions;
    await this.#reads.get(partition)?.close();
    const latest = await store.load(sourceId, partition);
    const epoch = await store.epoch(sourceId, partition);
    const cursor = latest?.epoch === epoch ? latest.cursor : undefined;
    const saved = { cursor, reserved: latest?.reserved ?? firstNumber, epoch };
    if (signal.aborted) return;
    const parts = { ...this.#parts, sourceId, partition };
    const read = new CursorRead(parts, saved, positions.get(partition) ?? 0n);
    // Another pull can have started during the load. Its acks would reach the new read.
    void this.#reads.get(partition)?.close();
    this.#reads.set(partition, read);
    yield* read.records(signal);
  }

  async acknowledge(acks: readonly RecordAck[]): Promise<void> {
    // Each pull has one partition, and a request has the acks of one pull.
    const partition = acks[0]?.recordId?.partition ?? 0;
    await this.#reads.get(partition)?.acknowledge(
      acks.filter(({ recordId }) => recordId?.partition === partition),
    );
  }

  /** Stops all reads, and saves their cursors. Idempotent. */
  async close(): Promise<void> {
    await Promise.all([...this.#reads.values()].map((read) => read.close()));
  }
}
