/** Collects the changes of one table, and writes them to a `MirrorStore` as whole rows with versions. */
import { Code, hasCode, messageOf } from "../../../../base/errors.ts";
import { type Cells, type RowOperation, RowReader } from "../changes/rows.ts";
import type { ChangeCursor } from "../cursor.ts";
import { mirrorReadBytesMax, mirrorReadKeysMax } from "../limits.ts";
import { cascadeWait } from "../stops.ts";
import type { TableWriter } from "../target.ts";
import type { Key } from "./store.ts";
import type { StoreCopy } from "./store_copy.ts";
import type { StoreTarget } from "./store_driver.ts";
import {
  keysToRead,
  type NewRow,
  planWrites,
  type RowChange,
} from "./write_plan.ts";

export class StoreWriter implements TableWriter {
  reader: RowReader;
  readonly #target: StoreTarget;
  readonly #copy: StoreCopy;
  readonly #changes: ChangeCursor;
  #pending: RowChange[] = [];

  constructor(target: StoreTarget, copy: StoreCopy, changes: ChangeCursor) {
    this.#target = target;
    this.#copy = copy;
    this.#changes = changes;
    this.reader = this.#newReader();
  }

  add(op: RowOperation): undefined {
    const { index: record, position } = this.#changes;
    const { before, after, hasNewKey, hasOmitted } = this.reader;
    const version = this.#copy.versionAt(position);
    this.#target.reach(record, position, op === "delete" || hasNewKey);
    this.#pending.push(
      op === "delete" ? { record, version, key: this.#keyIn(before) } : {
        record,
        version,
        key: this.#keyIn(after),
        oldKey: hasNewKey ? this.#keyIn(before) : undefined,
        values: this.#copy.columns.map((_, n) => this.#textAt(after, n)),
        isPartial: hasOmitted,
      },
    );
  }

  truncate(): Promise<void> {
    this.#pending = [];
    return this.#copy.removeOld(this.#changes, this.#changes.position);
  }

  async cascade(passed: readonly TableWriter[]): Promise<void> {
    const target = this.#target, { store, marks, session } = target;
    const { table, index, position, cascade } = this.#changes,
      copy = this.#copy;
    if (!store.cascade) throw cascadeWait(table);
    const tables = [...passed.map((it) => (it as StoreWriter).#copy), copy];
    target.reach(index, position, true);
    const result = await session.takeTime(
      `running a cascade in ${target.labelOf(table)}`,
      store.cascade(cascade!, tables.map((it) => [it, it.versionAt(position)])),
    );
    if (typeof result === "string") throw cascadeWait(table, result);
    marks.wrote(table, result);
  }

  async addField(name: string): Promise<void> {
    await this.flush();
    await this.#copy.addField(this.#changes.table, name);
    this.reader = this.#newReader();
  }

  async flush(): Promise<void> {
    const target = this.#target, { store } = target;
    const table = this.#copy, changes = this.#pending;
    this.#pending = [];
    for (let at = 0; at < changes.length;) {
      let slice = changes.slice(at), keys = keysToRead(slice);
      if (keys.length > target.keysInRead) {
        keys = keysToRead(slice = slice.slice(0, target.keysInRead));
      }
      const bytesMax = keys.length > 1 ? mirrorReadBytesMax : Infinity;
      const stored = keys.length === 0
        ? []
        : await store.read(table, keys, bytesMax);
      target.keysInRead = stored
        ? Math.min(Math.ceil(1.2 * target.keysInRead), mirrorReadKeysMax)
        : Math.ceil(keys.length / 4);
      if (!stored) continue;
      const { count, moved, others } = planWrites(slice, stored);
      for (const rows of [moved, others]) {
        if (rows.length > 0) await this.#write(rows);
      }
      at += count;
    }
  }

  #newReader(): RowReader {
    const { batch, table } = this.#changes;
    return new RowReader(batch, this.#copy.source, table.columns.length);
  }

  async #write(rows: readonly NewRow[]): Promise<void> {
    const { store, marks, session } = this.#target, { source } = this.#copy;
    const result = await store.write(this.#copy, rows);
    if (typeof result === "bigint") return marks.wrote(source, result);
    if (result.misfit) {
      throw this.#changes.moveTo((result.row as NewRow).record)
        .misfit(result.misfit, session.stage.pipelineId);
    }
    const label = this.#target.labelOf(source);
    const refusal = (reason: string) =>
      this.#changes.moveTo((result.row as NewRow).record)
        .refusal(`${reason}. Mend ${label}, and the mirror goes on`);
    if (!result.mend) throw refusal(result.reason);
    marks.allowReplacement(source);
    await session.takeTime(`widening ${label}`, result.mend()).catch(
      (error) => {
        if (hasCode(error, Code.Unavailable)) throw error;
        throw refusal(`${result.reason}: ${messageOf(error)}`);
      },
    );
    await this.#write(rows);
  }

  #keyIn(cells: Cells): Key {
    return this.reader.key.map((n) => this.#textAt(cells, n)!);
  }

  #textAt(cells: Cells, n: number): string | null | undefined {
    const text = this.reader.textAt(cells, n);
    return typeof text === "string"
      ? this.#target.store.storedText(this.#copy.source.columns[n]!, text)
      : text;
  }
}
