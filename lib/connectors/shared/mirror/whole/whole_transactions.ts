/**
 * Stands before the engine, and gives it only whole transactions of the source. If a batch ends inside a
 * transaction, the target keeps that start until the end arrives.
 */
import { varintSize } from "../../../../../proto/field_reader.ts";
import { BatchView } from "../../../../core/records/batch_view.ts";
import { ByteWriter } from "../../../../core/records/byte_writer.ts";
import type { SourceTable } from "../../../../core/records/table_change.ts";
import { RowReader } from "../changes/rows.ts";
import { ChangeCursor } from "../cursor.ts";
import type { MirrorEngine } from "../engine.ts";
import { mirrorBatchBytes, mirrorKeptPartBytes } from "../limits.ts";
import { KeptChanges } from "./kept_changes.ts";
import type { PendingTransaction } from "./pending_transaction.ts";
import { type Sorted, sortRecords } from "./sorting.ts";

const recordTag = 0x12;

export class WholeTransactions {
  readonly #engine: MirrorEngine;
  readonly #pendingTransaction: PendingTransaction;
  readonly #kept: KeptChanges;
  /** Reused memory: `#joined` for the engine's records, and `#unfinished` for the kept records. */
  readonly #joined = new ByteWriter();
  readonly #unfinished = new ByteWriter();

  constructor(engine: MirrorEngine, pendingTransaction: PendingTransaction) {
    this.#engine = engine;
    this.#pendingTransaction = pendingTransaction;
    this.#kept = new KeptChanges(pendingTransaction, engine.session.history);
  }

  /** Resolves when each record is durable, in its table or in the pending transaction. */
  async write(all: BatchView, timeoutMs: number): Promise<void> {
    const { lead } = this.#engine.session;
    for (let batch = all; batch.count > 0;) {
      const changes = new ChangeCursor(batch, timeoutMs).moveTo(0);
      const { origin } = changes.table, kept = this.#kept;
      let sorted = kept.origin === origin &&
        this.#pendingTransaction.isFenced &&
        sortRecords(batch, origin, kept.open);
      if (!sorted || !this.#meetsFence(sorted)) {
        await kept.load(changes);
        sorted = sortRecords(batch, origin, kept.open);
      }
      const allowed = await this.#withoutHeld(changes, sorted.unfinished);
      if (allowed) {
        batch = allowed;
        continue;
      }
      await this.#follow(changes, sorted);
      for (const [i, reached] of sorted.lateCopies ?? []) {
        await lead.checkCopy(changes.moveTo(i), () => reached);
      }
      batch = batch.slice(sorted.count, batch.count);
    }
    // In a backlog, the next batch needs the memory again.
    const bytesMax = this.#kept.open
      ? 3 * mirrorBatchBytes
      : mirrorKeptPartBytes;
    for (const memory of [this.#joined, this.#unfinished]) {
      if (memory.bytes.length > bytesMax) memory.free();
    }
  }

  /** Another router may have kept changes. True if the fence would show that, before these records do any harm. */
  #meetsFence({ whole, unfinished, hasTableNotice }: Sorted): boolean {
    return !hasTableNotice && whole.length + unfinished.length > 0 &&
      this.#engine.session.waits.isEmpty;
  }

  /**
   * Kept changes lie at the target, so they must have no values under a name that is not confirmed. Returns the
   * batch without such changes, if it has any. The copy that ends the wait brings their rows.
   */
  async #withoutHeld(
    changes: ChangeCursor,
    unfinished: readonly number[],
  ): Promise<BatchView | undefined> {
    if (unfinished.length === 0) return undefined;
    const isHeld = await this.#engine.names.unconfirmed();
    if (!isHeld) return undefined;
    const held = new Set(
      unfinished.filter((i) => isHeld(changes.moveTo(i).table)),
    );
    if (held.size === 0) return undefined;
    const { batch } = changes;
    const others = Array.from({ length: batch.count }, (_, i) => i)
      .filter((i) => !held.has(i));
    return join(batch, [others], new ByteWriter());
  }

  async #follow(
    changes: ChangeCursor,
    { ahead, rest, whole, unfinished, open }: Sorted,
  ): Promise<void> {
    const { batch, timeoutMs } = changes, kept = this.#kept;
    const write = async (...lists: Lists): Promise<void> => {
      const joined = join(batch, lists, this.#joined);
      if (joined.count > 0) await this.#engine.write(joined, timeoutMs);
    };
    requireReadable(changes, unfinished);
    const records = serialized(batch, [unfinished], this.#unfinished);
    if (!kept.open && !open) return await write(whole);
    if (kept.open && !rest) {
      await write(ahead);
      if (unfinished.length > 0) await kept.append(records, open!);
    } else if (
      !rest || kept.atHand && batch.bytes.length < 2 * mirrorBatchBytes
    ) {
      const lists = [ahead, kept.atHand ?? [], rest ?? [], whole];
      await kept.replace(records, open, () => write(...lists));
    } else {
      await write(ahead);
      const writing = this.#pendingTransaction.atomically(async () => {
        // After a timeout the stage halves its batch, which would not make these smaller.
        for await (const each of kept.batches(this.#joined)) {
          await this.#engine.write(each, 0);
        }
        await write(rest);
      });
      await this.#engine.session.takeTime(
        "writing a large transaction",
        writing,
      );
      await kept.replace(records, open, () => write(whole));
    }
  }
}

/** A kept record does not pass its function again, so a mended function could not help it. */
function requireReadable(
  changes: ChangeCursor,
  indexes: readonly number[],
): void {
  const readers = new Map<SourceTable, RowReader>();
  for (const i of indexes) {
    const { table, batch, cascade } = changes.moveTo(i);
    if (cascade) continue;
    if (!readers.has(table)) readers.set(table, new RowReader(batch, table));
    changes.operation(readers.get(table)!);
  }
}

/** Each list has indexes of the batch, or other records in their serialized form. */
type Lists = readonly (readonly number[] | Uint8Array)[];

function join(batch: BatchView, lists: Lists, memory: ByteWriter): BatchView {
  const run = runOf(lists);
  return run
    ? batch.slice(...run)
    : new BatchView(serialized(batch, lists, memory));
}

/** The range of the lists, if they name neighbours in the batch. These need no copy. */
function runOf(lists: Lists): [from: number, to: number] | undefined {
  const [list = [], other] = lists.filter(({ length }) => length > 0);
  const first = list[0] ?? 0;
  return !other && Array.isArray(list) && list.every((i, n) => i === first + n)
    ? [first, first + list.length]
    : undefined;
}

function serialized(
  { records: { starts, ends }, bytes }: BatchView,
  lists: Lists,
  memory: ByteWriter,
): Uint8Array {
  const [from, to] = runOf(lists) ?? [0, 0];
  if (from < to) {
    const tagAt = starts[from]! - 1 - varintSize(ends[from]! - starts[from]!);
    // Protobuf allows a longer form of the size.
    if (bytes[tagAt] === recordTag) return bytes.subarray(tagAt, ends[to - 1]);
  }
  memory.length = 0;
  for (const list of lists) {
    if (list instanceof Uint8Array) memory.raw(list);
    else {
      for (let n = 0; n < list.length; n++) {
        const start = starts[list[n]!]!, size = ends[list[n]!]! - start;
        while (list[n + 1] === list[n]! + 1) n++;
        memory.byte(recordTag).varint(size).raw(
          bytes.subarray(start, ends[list[n]!]),
        );
      }
    }
  }
  return memory.written;
}
