/**
 * One read of a partition with cursors. The router treats a known number as a duplicate, so no
 * number may be used twice. Each read therefore reserves its numbers in the checkpoint before it
 * sends a record.
 */
import type { MessageInit } from "../../../proto/codec.ts";
import type { Record } from "../../../proto/messages/common.ts";
import { AckStatus, type RecordAck } from "../../../proto/messages/source.ts";
import { abortable } from "../../base/abortable.ts";
import { requiredString } from "../../base/options.ts";
import { pause } from "../../base/pause.ts";
import type { CursorRecord, CursorSource } from "../kit/cursor_record.ts";
import { cursorLagRecordsMax, cursorNumbers, cursorSaveMs } from "../limits.ts";
import { CursorLedger } from "./cursor_ledger.ts";
import {
  type CursorStore,
  firstNumber,
  type SavedCursor,
} from "./cursor_store.ts";

export interface CursorReadParts {
  readonly source: CursorSource & {
    /** False if a cursor never lies beyond a later record. Comparing large cursors is slow. */
    readonly sharesCursors?: boolean;
  };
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
  /** The end of the numbers that earlier reads had reserved when this one started. */
  readonly #reservedBefore: bigint;
  #isReserved = false;
  /** The cursor of the last record, and how many records before it have the same one. */
  #lastCursor: string | undefined;
  #repeats = 0;
  #saving: Promise<void> | undefined;
  #wake: () => void = () => {};

  /** `position` is above all numbers that the router knows. */
  constructor(parts: CursorReadParts, saved: SavedCursor, position: bigint) {
    const first = saved.reserved > position ? saved.reserved : position;
    this.#parts = parts;
    this.#reservedBefore = saved.reserved;
    this.#lastCursor = saved.cursor;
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
      const items = source.read({ partition, cursor, signal });
      for await (const item of untilAborted(items, signal)) {
        const records: readonly CursorRecord[] = Array.isArray(item)
          ? item
          : [item];
        const next = this.#ledger.next + BigInt(records.length);
        if (signal.aborted || next > this.#saved.reserved) break;
        if (records.length > 0 && !this.#isReserved) await this.#reserve();
        if (signal.aborted) break;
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
      if (ack.status === AckStatus.Accepted) {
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
    // The source can be idle for days before its first record.
    const { reserved = firstNumber } = await store.load(sourceId, partition) ??
      {};
    if (reserved !== this.#reservedBefore) return this.#ending.abort();
    await store.save(sourceId, partition, this.#saved);
    this.#isReserved = true;
  }

  #numbered(records: readonly CursorRecord[]): MessageInit<Record>[] {
    const { sourceId, partition, source: { sharesCursors = true } } =
      this.#parts;
    for (const record of records) requiredString("cursor", record?.cursor);
    const numbered: MessageInit<Record>[] = [];
    for (const { cursor, skip, id, ...record } of records) {
      this.#repeats = !skip && sharesCursors && cursor === this.#lastCursor
        ? this.#repeats + 1
        : 0;
      this.#lastCursor = cursor;
      if (skip) {
        this.#ledger.skip(cursor);
        continue;
      }
      const repeat = this.#repeats > 0 ? `#${this.#repeats}` : "";
      const idempotencyKey = id?.idempotencyKey?.length
        ? id.idempotencyKey
        : encoder.encode(`${sourceId}/${partition}${repeat}/${cursor}`);
      const sequenceNumber = this.#ledger.add(cursor, this.#repeats > 0);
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
    if (
      latest?.epoch !== this.#saved.epoch ||
      latest.reserved > this.#saved.reserved
    ) {
      // The cursor of a later read, or of a restored backup, must stay.
      this.#isReserved = false;
      return this.#ending.abort();
    }
    const saved = { ...this.#saved, cursor };
    await store.save(sourceId, partition, saved);
    this.#saved = saved;
    await source.stored?.(partition, cursor);
  }
}

/** Stops waiting when `signal` aborts, even if the source ignores it and waits for its next record. */
async function* untilAborted<T>(
  items: AsyncIterable<T>,
  signal: AbortSignal,
): AsyncGenerator<T> {
  const iterator = (async function* () {
    yield* items;
  })();
  try {
    while (!signal.aborted) {
      const { done, value } = await abortable(iterator.next(), signal);
      if (done) return;
      yield value;
    }
  } finally {
    iterator.return().catch(() => {});
  }
}
