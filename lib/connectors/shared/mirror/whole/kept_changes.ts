/**
 * The changes of a transaction whose end has not arrived. They lie in a table of the target, so their records can be
 * acknowledged, and a transaction of any size needs the memory of one batch.
 */
import { Buffer } from "node:buffer";
import { deflateRawSync, inflateRawSync } from "node:zlib";
import { nextTurn } from "../../../../base/pause.ts";
import { BatchView } from "../../../../core/records/batch_view.ts";
import type { ByteWriter } from "../../../../core/records/byte_writer.ts";
import type { ChangeCursor } from "../cursor.ts";
import type { History } from "../history.ts";
import { mirrorKeptPartBytes } from "../limits.ts";
import { Overtaken } from "../stops.ts";
import type { PendingTransaction } from "./pending_transaction.ts";
import type { OpenTransaction } from "./sorting.ts";

/** The stored form. Later versions must read it. */
interface Note {
  readonly origin: string;
  /** The highest position that was ever kept. */
  readonly highest: string;
  /** The parts that count. A later one belongs to a batch that was not stored whole. */
  readonly parts: number;
  readonly open?: OpenTransaction | undefined;
}

/** No table has this name. The history has `highest` as its mark, while changes are kept. */
const pendingName = { schema: "", name: "" };

export class KeptChanges {
  /** All kept records, if they are few and this session has stored them. */
  atHand: Uint8Array | undefined;
  readonly #pendingTransaction: PendingTransaction;
  readonly #history: History;
  #note: Note | undefined;

  constructor(pendingTransaction: PendingTransaction, history: History) {
    this.#pendingTransaction = pendingTransaction;
    this.#history = history;
  }

  get origin(): string | undefined {
    return this.#note?.origin;
  }

  get open(): OpenTransaction | undefined {
    return this.#note!.open;
  }

  /** Stops the mirror if the target has lost kept changes. A new origin copies all tables, so it needs none. */
  async load({ table, position }: ChangeCursor): Promise<void> {
    const { origin } = table, history = this.#history;
    const text = await this.#pendingTransaction.lastNote(origin);
    if (origin === this.origin && text === JSON.stringify(this.#note)) return;
    const stored: Note | undefined = text && JSON.parse(text);
    if (origin !== this.origin) await history.load(origin);
    this.atHand = undefined;
    this.#note = stored?.origin === origin
      ? stored
      : { origin, highest: "", parts: 0 };
    const highest = history.markOf(pendingName) ?? "";
    if (highest > this.#note.highest) {
      await history.requireAccepted(
        table,
        position,
        "The target has lost the start of a transaction, as after a restore or a failover",
      );
      this.#note = { origin, highest, parts: 0 };
    }
    if (stored?.open && !this.open || highest > (stored?.highest ?? "")) {
      await this.replace();
    }
  }

  /** Yields the kept records in their order. Each batch lies in `memory`. */
  async *batches(memory: ByteWriter): AsyncGenerator<BatchView> {
    memory.length = 0;
    for (let number = 0; number < this.#note!.parts; number++) {
      const part = await this.#pendingTransaction.read(number);
      if (!part) throw new Overtaken();
      memory.reserve(part.size - memory.length);
      memory.raw(inflateRawSync(Buffer.from(part.data, "base64")));
      if (memory.length < part.size) continue;
      yield new BatchView(memory.written);
      memory.length = 0;
      // SQLite never waits, and other stages share this thread.
      await nextTurn();
    }
  }

  /** Forgets the kept records once `work` has written them, and keeps these of the next transaction. */
  replace(
    records: Uint8Array = new Uint8Array(0),
    open?: OpenTransaction,
    work?: () => Promise<void>,
  ): Promise<void> {
    const { origin, highest } = this.#note!;
    return this.#put({ origin, highest, parts: 0 }, records, open, work);
  }

  append(records: Uint8Array, open: OpenTransaction): Promise<void> {
    return this.#put(this.#note!, records, open);
  }

  async #put(
    before: Note,
    records: Uint8Array,
    open: OpenTransaction | undefined,
    work?: () => Promise<void>,
  ): Promise<void> {
    const { origin, parts: first } = before, size = records.length;
    const count = Math.ceil(size / mirrorKeptPartBytes);
    const highest = open && open.position > before.highest
      ? open.position
      : before.highest;
    const after = { origin, highest, parts: first + count, open };
    for (let n = 0; n === 0 || n < count; n++) {
      const at = n * mirrorKeptPartBytes;
      const bytes = records.subarray(at, at + mirrorKeptPartBytes);
      await this.#pendingTransaction.put({
        number: first + n,
        note: JSON.stringify(n + 1 < count ? before : after),
        size,
        data: deflateRawSync(bytes, { level: 1 }).toString("base64"),
      }, n === 0 ? work : undefined);
    }
    this.#note = after;
    this.atHand = after.parts === 1 ? records.slice() : undefined;
    this.#history.mark(pendingName, open && highest);
  }
}
