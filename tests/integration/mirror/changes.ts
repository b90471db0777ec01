/** Records for a mirror, as a source would send them. */
import {
  type Block,
  BlockBuilder,
} from "../../../lib/core/records/blocks/block.ts";
import type { CellForm } from "../../../lib/core/records/cell_json.ts";
import {
  changeEntry,
  type Notice,
  positionText,
  type SourceTable,
  tableText,
} from "../../../lib/core/records/table_change.ts";
import type { Record } from "../../../proto/messages/common.ts";
import { bytesOf } from "../../fixtures/drivers/direct_stage.ts";

type Row = { readonly [column: string]: unknown };

/** The columns that an update omits. */
export const unchanged: readonly string[] = ["big"];

/** Makes the records of one table, each at the next position. */
export class Changes {
  table: SourceTable;
  #lsn: bigint;
  #since = "";
  #nth = 0;

  constructor(name: string, origin = "first", lsn = 0n) {
    this.#lsn = lsn;
    const columns = [
      ["id", "integer"],
      ["email", "text"],
      ["big", "text"],
    ] as const;
    this.table = { origin, schema: "public", name, key: ["id"], columns };
  }

  /** The next record follows those of another table. */
  skipTo(other: Changes): void {
    this.#lsn = other.#lsn;
  }

  /** The next records share a commit, as the steps of an idle MySQL do. */
  goIdle(): void {
    this.#nth = 2 ** 15;
  }

  announce(more: object = {}): Partial<Record> {
    return this.#notice({ kind: "table", types: [], ...more });
  }

  start(): Partial<Record>[] {
    const records = [this.announce(), this.#notice({ kind: "copy" })];
    this.#since = positionText(this.#lsn, this.#nth);
    return records;
  }

  end(): Partial<Record> {
    return this.#notice({ kind: "copied", since: this.#since });
  }

  copied(after: Row): Partial<Record> {
    return this.#record(
      { op: "insert", after },
      { [changeEntry.copied]: "true" },
    );
  }

  /** Copied rows at one position. Each has the texts of its cells. */
  block(rows: readonly (readonly unknown[])[], forms: CellForm[] = []): Block {
    const { metadata = {} } = this.copied({}), out = new BlockBuilder();
    for (const cells of rows) {
      out.lines.raw(bytesOf(`${cells.join("\t")}\n`));
      out.end(out.count);
    }
    return out.take({
      columns: this.table.columns.map(([name], n) => ({
        name,
        form: forms[n] ?? (n === 0 ? "number" : "text"),
      })),
      key: [0],
      keyStart: "",
      metadata,
      around: ['{"op":"insert","after":', "}"],
    });
  }

  put(after: Row, more: object = {}): Partial<Record> {
    return this.#record({ op: "update", after, ...more });
  }

  /** Changes a key, and omits the large value. */
  move(from: number, id: number): Partial<Record> {
    return this.put({ id }, { before: { id: from }, unchanged });
  }

  remove(id: number): Partial<Record> {
    return this.put({ id }, { op: "delete", before: { id }, after: null });
  }

  /** The records become one transaction at the next position. The notice of its commit comes last. */
  transaction(...records: Partial<Record>[]): Partial<Record>[] {
    const end = this.#notice({ kind: "commit" });
    return [...records, end].map((record, n) => ({
      ...record,
      metadata: {
        ...record.metadata,
        [changeEntry.position]: positionText(this.#lsn, n + 1),
        ...record !== end && { [changeEntry.open]: "true" },
      },
    }));
  }

  #notice(notice: Notice): Partial<Record> {
    return this.#record({}, { [changeEntry.notice]: JSON.stringify(notice) });
  }

  #record(
    change: { op?: string; after?: Row },
    metadata = {},
  ): Partial<Record> {
    return {
      key: bytesOf(JSON.stringify({ id: change.after?.id })),
      payload: bytesOf(JSON.stringify(change)),
      metadata: {
        [changeEntry.position]: this.#nth > 0
          ? positionText(this.#lsn, ++this.#nth)
          : positionText(++this.#lsn, 0),
        [changeEntry.table]: tableText(this.table),
        ...metadata,
      },
    };
  }
}

export type Batch = Partial<Record>[];

/** Tables of one source, in a schema of their own. */
export class Tables {
  readonly all: Changes[];
  #last: Changes;

  constructor(readonly schema: string, count: number) {
    this.all = Array.from({ length: count }, (_, n) => new Changes(`t${n}`));
    for (const it of this.all) it.table = { ...it.table, schema };
    this.#last = this.all[0]!;
  }

  /** The records of each table in turn. */
  each(recordsOf: (table: Changes) => Batch): Batch {
    return this.all.flatMap((table) => {
      table.skipTo(this.#last);
      return recordsOf(this.#last = table);
    });
  }

  copy(ids: readonly number[], notice: object = {}): Batch {
    return [
      ...this.each((it) => [it.announce(notice)]),
      ...this.each((it) => it.start()),
      ...this.each((it) => [...ids.map((id) => it.copied({ id })), it.end()]),
    ];
  }
}
