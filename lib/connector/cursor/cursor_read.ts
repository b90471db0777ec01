/**
 * One read of a partition with cursors. The router takes a known number for a duplicate, so no
 * number may be used twice. Each read therefore reserves its numbers in the checkpoint before it
 * sends a record.
 */
import type { MessageInit } from "../../../proto/codec.ts";
import type { Record } from "../../../proto/messages/common.ts";
import { AckStatus, type RecordAck } from "../../../proto/messages/source.ts";
import { abortable } from "../../base/abortable.ts";
import { requiredString } from "../../base/options.ts";
import { pause } from "../../base/pause.ts";
import type { CursorRecord, CursorSource } from "../cursor_record.ts";
import { cursorLagRecordsMax, cursorNumbers, cursorSaveMs } from "../limits.ts";
import { isNeverAccepted } from "../source_service.ts";
import { CursorLedger } from "./cursor_ledger.ts";
import type { CursorStore, SavedCursor } from "./cursor_store.ts";

export interface CursorReadParts {
  readonly source: CursorSource;
  readonly store: CursorStore;
  readonly report: (error: unknown) => void;
  readonly sourceId: string;
  readonly partition: number;
}

const encoder = new TextEncoder();

export class CursorRead {
  readonly #parts: CursorReadParts;
  readonly #ledger: CursorLedger;
  /** Aborts when the read takes no more records. Acks can still arrive. */
  readonly #ending = new AbortController();
  #saved: SavedCursor;
  #isReserved = false;
  #saving: Promise<void> | undefined;
  #wake: () => void = () => {};

  /** `position` is the number after the committed offset. */
  constructor(parts: CursorReadParts, saved: SavedCursor, position: bigint) {
    const first = saved.reserved > position ? saved.reserved : position;
    this.#parts = parts;
    this.#ledger = new CursorLedger(saved.cursor, first);
    this.#saved = { ...saved, reserved: first + cursorNumbers };
  }

  /** Yields the numbered records until the source ends or `pulling` aborts. */
  async *records(pulling: AbortSignal): AsyncGenerator<MessageInit<Record>[]> {
    const { source, partition } = this.#parts;
    const { signal } = this.#ending;
    const end = (): void => this.#ending.abort();
    if (pulling.aborted) return;
    pulling.addEventListener("abort", end);
    try {
      const { cursor } = this.#saved;
      for await (const item of source.read({ partition, cursor, signal })) {
        const records: readonly CursorRecord[] = Array.isArray(item)
          ? item
          : [item];
        const next = this.#ledger.next + BigInt(records.length);
        if (signal.aborted || next > this.#saved.reserved) break;
        if (records.length > 0 && !this.#isReserved) await this.#reserve();
        yield this.#numbered(records);
        await this.#settledBut(cursorLagRecordsMax);
      }
    } catch (error) {
      if (signal.aborted) return;
      // The error ends the acks too, and the next read would repeat the records in flight.
      await this.#settledBut(0);
      throw error;
    } finally {
      pulling.removeEventListener("abort", end);
      end();
    }
  }

  async acknowledge(acks: readonly RecordAck[]): Promise<void> {
    const settled: bigint[] = [];
    for (const ack of acks) {
      const number = ack.recordId!.sequenceNumber;
      if (ack.status === AckStatus.Accepted || isNeverAccepted(ack)) {
        settled.push(number);
      } else if (this.#ledger.isInFlight(number)) {
        // A duplicate is not settled either: another record had its number.
        this.#ending.abort();
      }
    }
    this.#ledger.settle(settled);
    this.#wake();
    this.#saveSoon();
    // A router that stops waits for its last acks, and so for the last cursor.
    if (this.#ending.signal.aborted) await this.#saving;
  }

  /** Stops reading, and saves the cursor. Idempotent. */
  async close(): Promise<void> {
    this.#ending.abort();
    this.#saveSoon();
    await this.#saving;
  }

  async #reserve(): Promise<void> {
    const { store, sourceId, partition } = this.#parts;
    await store.save(sourceId, partition, this.#saved);
    this.#isReserved = true;
  }

  #numbered(records: readonly CursorRecord[]): MessageInit<Record>[] {
    const { sourceId, partition } = this.#parts;
    for (const record of records) requiredString("cursor", record?.cursor);
    const numbered: MessageInit<Record>[] = [];
    for (const { cursor, skip, id, ...record } of records) {
      if (skip) {
        this.#ledger.skip(cursor);
        continue;
      }
      const idempotencyKey = id?.idempotencyKey?.length
        ? id.idempotencyKey
        : encoder.encode(`${sourceId}/${partition}/${cursor}`);
      const sequenceNumber = this.#ledger.add(cursor);
      numbered.push({
        id: { sourceId, partition, sequenceNumber, idempotencyKey },
        ...record,
      });
    }
    this.#saveSoon();
    return numbered;
  }

  /** Waits until at most `count` records follow the cursor, or the read ends. */
  async #settledBut(count: number): Promise<void> {
    const { signal } = this.#ending;
    while (this.#ledger.size > count && !signal.aborted) {
      const acked = new Promise<void>((resolve) => this.#wake = resolve);
      await abortable(acked, signal).catch(() => {});
    }
  }

  #saveSoon(): void {
    if (this.#isUnsaved) this.#saving ??= this.#keepSaving();
  }

  get #isUnsaved(): boolean {
    return this.#isReserved && this.#ledger.cursor !== this.#saved.cursor;
  }

  async #keepSaving(): Promise<void> {
    const { signal } = this.#ending;
    let hasFailed = false;
    while (this.#isUnsaved) {
      try {
        await this.#save(this.#ledger.cursor!);
      } catch (error) {
        if (!hasFailed) this.#parts.report(error);
        hasFailed = true;
        if (signal.aborted) break;
      }
      await pause(cursorSaveMs, signal);
    }
    this.#saving = undefined;
  }

  async #save(cursor: string): Promise<void> {
    const { source, store, sourceId, partition } = this.#parts;
    const latest = await store.load(sourceId, partition);
    if (latest && latest.reserved > this.#saved.reserved) {
      // A later read has the partition, and its cursor must stay.
      this.#isReserved = false;
      return this.#ending.abort();
    }
    const saved = { ...this.#saved, cursor };
    await store.save(sourceId, partition, saved);
    this.#saved = saved;
    await source.stored?.(partition, cursor);
  }
}
