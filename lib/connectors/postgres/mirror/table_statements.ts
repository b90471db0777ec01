/**
 * Turns the changes of one table in one batch into a few statements, each for a set of rows. Values
 * travel only as parameters and as data of COPY.
 */
import type { BatchView } from "../../../core/records/batch_view.ts";
import type { Block, BlockShape } from "../../../core/records/blocks/block.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import { NetRows, RowState } from "../../shared/mirror/changes/net_rows.ts";
import {
  omitted,
  type RowOperation,
  type RowReader,
} from "../../shared/mirror/changes/rows.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import { postgresCopyPieceBytes, postgresKeptBytesMax } from "../limits.ts";
import {
  arraysOf,
  type CellRows,
  copyPieces,
  writeArray,
} from "../sink/cell_texts.ts";
import { canCopy, type Conversion, valueSql } from "./conversions.ts";
import type { Fitting } from "./fitting.ts";
import { literal } from "./sql_names.ts";
import {
  alone,
  type ReplicaTrigger,
  type TargetColumn,
  type TargetTable,
  type UniqueKey,
} from "./target_table.ts";
import { usableName } from "./usable_names.ts";

/** Each parameter is an array of texts. */
export interface Statement {
  readonly text: string;
  readonly arrays?: readonly Uint8Array[];
  /** Set if the transaction must fail unless this table is as it was read. */
  readonly pair?: TablePair;
}

export interface Copy {
  readonly text: string;
  /** Each piece is valid until the next one is taken. */
  readonly pieces: Iterable<Uint8Array>;
  /** They run before the COPY. */
  readonly statements: readonly Statement[];
}

/** A table of the source with its target, which has all the columns and an index for the key. */
export interface TablePair {
  readonly reader: RowReader;
  /** By the reader's columns. */
  readonly conversions: readonly (Conversion | undefined)[];
  readonly fitting: Fitting;
  readonly target: TargetTable;
  readonly keyIndex: UniqueKey;
  /** During a copy, the table with the keys of the rows that are older than the copy. */
  readonly oldKeys: string | undefined;
  /** True if the table had rows when its running copy began, also under another key. */
  readonly hasOldRows: boolean;
  /** True if the mirror's writes fire no triggers. */
  readonly isReplica: boolean;
  /** The triggers that must be disabled during a write. */
  readonly muted: readonly ReplicaTrigger[];
}

export class TableStatements {
  readonly #reader: RowReader;
  readonly #batch: BatchView;
  readonly #pair: TablePair;
  /** The target of each column of the reader. */
  readonly #columns: readonly TargetColumn[];
  /** The indexes of the columns that the target does not compute itself. */
  readonly #written: readonly number[];
  readonly #makesRoom: boolean;
  readonly #statements: Statement[] = [];
  #net: NetRows;

  /** With `makesRoom`, old rows that hold the unique values of a new row are deleted. */
  constructor(batch: BatchView, pair: TablePair, makesRoom: boolean) {
    this.#batch = batch;
    this.#pair = pair;
    this.#makesRoom = makesRoom;
    this.#reader = pair.reader;
    this.#net = new NetRows(batch.view, this.#reader);
    const named = new Map(pair.target.columns.map((each) => [each.name, each]));
    // A function's field keeps its name.
    this.#columns = this.#reader.names.map((name, n) =>
      named.get(
        n < pair.conversions.length ? usableName(name, pair.fitting) : name,
      )!
    );
    this.#written = [...this.#columns.keys()].filter((n) =>
      !this.#columns[n]!.isGenerated
    );
  }

  /** Adds the change that the reader has just read. */
  add(op: RowOperation): void {
    if (this.#net.add(op)) return;
    this.#flush();
    this.#net = new NetRows(this.#batch.view, this.#reader);
    this.#move();
  }

  finish(): readonly Statement[] {
    this.#flush();
    const pair = this.#pair;
    return muting(pair, this.#statements.map((it) => ({ ...it, pair })));
  }

  /** Inserts the reader's row for as long as `readNext` returns true. Fails if the target has one of the keys. */
  copy(readNext: () => boolean): Copy {
    const { after: cells, isJson } = this.#reader;
    const row = { source: this.#batch, cells, columns: this.#written, isJson };
    const pieces = copyPieces(row, readNext, postgresCopyPieceBytes);
    return this.#copy(pieces, this.#statements);
  }

  /** True if the lines of this shape store the same as their records. */
  takesLines({ columns }: BlockShape): boolean {
    const { muted, conversions } = this.#pair;
    return muted.length === 0 &&
      columns.length === this.#columns.length &&
      columns.every(({ form }, n) => {
        const { isGenerated, plainType } = this.#columns[n]!;
        return !isGenerated && !conversions[n] &&
          (form === "json") === this.#reader.isJson[n] &&
          // The records have other texts for these.
          (form !== "boolean" && form !== "timestamp" ||
            plainType.startsWith(form));
      });
  }

  /** True if a trigger, or the sequence of a column of the target, could see the order of the rows. */
  get showsOrder(): boolean {
    const { replicaTriggers, columns } = this.#pair.target;
    return replicaTriggers.length > 0 ||
      columns.some((it) => it.hasSequence && !this.#columns.includes(it));
  }

  /** Fails if the target has one of the keys. */
  copyOfLines(blocks: readonly Block[]): Copy {
    return this.#copy(blocks.map(({ lines }) => lines), this.#renewal(blocks));
  }

  upsertOfLines(blocks: readonly Block[]): readonly Statement[] {
    const text = this.#upsertSql(this.#select(this.#written));
    const arrays = arraysOf(blocks, this.#written);
    return [...this.#renewal(blocks), { text, arrays, pair: this.#pair }];
  }

  /** Keeps these rows from the sweep. */
  #renewal(blocks: readonly Block[]): readonly Statement[] {
    const { oldKeys } = this.#pair, { key } = this.#reader;
    if (!oldKeys) return [];
    const text = this.#deleteSql(oldKeys, this.#select(key));
    return [{ text, arrays: arraysOf(blocks, key) }];
  }

  #copy(pieces: Copy["pieces"], before: readonly Statement[]): Copy {
    const pair = this.#pair, { sqlName } = pair.target;
    const text = `copy ${sqlName} (${this.#names(this.#written)}) from stdin`;
    const zone = pair.conversions.find((it) => it?.zone)?.zone;
    return {
      text,
      pieces,
      statements: [
        ...zone ? [{ text: `set local time zone ${literal(zone)}` }] : [],
        { text: `lock table only ${sqlName} in row exclusive mode`, pair },
        ...before,
      ],
    };
  }

  /**
   * Replaces the row that the reader has just read. COPY takes it in pieces, while the library would copy
   * a parameter twice. Undefined if the change needs the target's row.
   */
  replacement(): Copy | undefined {
    const { after, hasOmitted, hasNewKey } = this.#reader;
    const { target, oldKeys, muted } = this.#pair;
    if (hasOmitted || hasNewKey || muted.length > 0) return undefined;
    if (!canCopy(this.#pair.conversions)) return undefined;
    for (const table of oldKeys ? [alone(target), oldKeys] : [alone(target)]) {
      this.#delete(table, { cells: after, width: 0 }, [0]);
    }
    let rows = 1;
    return this.copy(() => rows-- > 0);
  }

  /** Deletes come first, because they free unique values. */
  #flush(): void {
    const net = this.#net;
    const { target, oldKeys } = this.#pair;
    this.#delete(alone(target), net, net.rowsWith(RowState.Deleted));
    if (oldKeys) {
      this.#delete(
        oldKeys,
        net,
        net.rowsWith(RowState.Deleted, RowState.Whole),
      );
    }
    const partial = Map.groupBy(
      net.rowsWith(RowState.Partial),
      (r) => this.#present(net, r).join(),
    );
    for (const rows of partial.values()) {
      const columns = this.#present(net, rows[0]!);
      const { text, arrays } = this.#values(net, rows, columns);
      const settings = this.#settings(columns, "v");
      if (settings === "") continue;
      this.#makeRoom(text, arrays);
      this.#statements.push({
        text: `update ${alone(target)} t set ${settings} from ${text} v ` +
          `where ${this.#sameKey("t", "v")}`,
        arrays,
      });
    }
    this.#upsert(net.rowsWith(RowState.Whole));
  }

  #delete(table: string, from: CellRows, rows: readonly number[]): void {
    if (rows.length === 0) return;
    const { text, arrays } = this.#values(from, rows, this.#reader.key);
    this.#statements.push({ text: this.#deleteSql(table, text), arrays });
  }

  #deleteSql(table: string, keys: string): string {
    const isSame = this.#sameKey("t", "v");
    return `delete from ${table} t using ${keys} v where ${isSame}`;
  }

  #upsert(rows: readonly number[]): void {
    if (rows.length === 0) return;
    const { text, arrays } = this.#values(this.#net, rows, this.#written);
    this.#makeRoom(text, arrays);
    this.#statements.push({ text: this.#upsertSql(text), arrays });
  }

  #upsertSql(values: string): string {
    const settings = this.#settings(this.#written, "excluded");
    return `insert into ${this.#pair.target.sqlName} as t (${
      this.#names(this.#written)
    }) overriding system value ${values} on conflict (${
      this.#names(this.#reader.key)
    }) do ${settings ? `update set ${settings}` : "nothing"}`;
  }

  /** Gives a row its new key and keeps its omitted values. A repeat finds no row, and changes nothing. */
  #move(): void {
    const { before, after, key } = this.#reader;
    const { target, oldKeys } = this.#pair;
    const oldRow = { cells: before, width: 0 };
    const newRow = { cells: after, width: 0 };
    const columns = this.#present(newRow, 0);
    const row = this.#values(newRow, [0], columns);
    const old = this.#values(oldRow, [0], key, columns.length);
    const arrays = [...row.arrays, ...old.arrays];
    const both = `${row.text} v, ${old.text} o`;
    const table = alone(target);
    const settings = columns.map((n) =>
      `${this.#names([n])} = v.${this.#names([n])}`
    );
    if (oldKeys) {
      this.#delete(oldKeys, oldRow, [0]);
      this.#delete(oldKeys, newRow, [0]);
    }
    this.#makeRoom(row.text, row.arrays);
    this.#statements.push({
      text: `delete from ${table} t using ${both}, ${table} moved ` +
        `where ${this.#sameKey("t", "v")} and ${this.#sameKey("moved", "o")} ` +
        `and not (${this.#sameKey("t", "o")})`,
      arrays,
    }, {
      text: `update ${table} t set ${settings} from ${both} where ${
        this.#sameKey("t", "o")
      }`,
      arrays,
    });
  }

  /** An old row is gone at the source, or the copy will bring it again. So it is safe to delete. */
  #makeRoom(values: string, arrays: readonly Uint8Array[]): void {
    const { target, keyIndex, oldKeys } = this.#pair;
    if (!this.#makesRoom || !oldKeys) return;
    for (const unique of target.uniqueKeys) {
      if (unique === keyIndex) continue;
      const parts = unique.parts.map(({ sql }) => sql);
      this.#statements.push({
        text: `delete from ${alone(target)} t ` +
          `where (${parts}) in (select ${parts} from ${values} v) ` +
          `and exists(select from ${oldKeys} o where ${
            this.#sameKey("t", "o")
          })`,
        arrays,
      });
    }
  }

  /** A subquery with these rows. `used` is the number of parameters before its own. */
  #values(
    from: CellRows,
    rows: readonly number[],
    columns: readonly number[],
    used = 0,
  ): Required<Omit<Statement, "pair">> {
    const out = new ByteWriter();
    const ends = columns.map((n) => {
      writeArray(out, this.#batch, from, rows, n, this.#reader.isJson[n]!);
      return out.length;
    });
    return {
      text: this.#select(columns, used),
      arrays: ends.map((end, k) => out.bytes.subarray(ends[k - 1] ?? 0, end)),
    };
  }

  #select(columns: readonly number[], used = 0): string {
    const list = columns.map((n, k) =>
      `${
        valueSql(
          `pg_catalog.unnest($${used + k + 1})`,
          this.#columns[n]!,
          this.#pair.conversions[n],
        )
      } as ${this.#names([n])}`
    );
    return `(select ${list})`;
  }

  #present({ cells, width }: CellRows, r: number): number[] {
    return this.#written.filter((n) => cells[r * width + 2 * n] !== omitted);
  }

  /** The key is set too: equal keys can have different texts, as 1.0 and 1.00 have. */
  #settings(columns: readonly number[], row: string): string {
    return columns
      .filter((n) =>
        !(this.#columns[n]!.isAlwaysIdentity && this.#reader.key.includes(n))
      )
      .map((n) => `${this.#names([n])} = ${row}.${this.#names([n])}`).join();
  }

  #names(columns: readonly number[]): string {
    return columns.map((n) => identifier(this.#columns[n]!.name)).join();
  }

  #sameKey(a: string, b: string): string {
    return sameKey(this.#pair.target, this.#pair.keyIndex, a, b);
  }
}

export function muting(
  { muted }: Pick<TablePair, "muted">,
  statements: readonly Statement[],
): Statement[] {
  return [
    ...muted.map(({ off: text }) => ({ text })),
    ...statements,
    ...muted.map(({ on: text }) => ({ text })),
  ];
}

/** Frees the memory at once. A sink makes little other garbage, so collections are rare. */
export function free({ buffer }: Uint8Array): void {
  const bytes = buffer as ArrayBuffer;
  if (bytes.byteLength > postgresKeptBytesMax) bytes.transfer(0);
}

/** The condition that the rows `a` and `b` have the same key, in a form that the index can answer. */
export function sameKey(
  { columns }: TargetTable,
  { parts }: UniqueKey,
  a: string,
  b: string,
): string {
  return parts.map(({ column, sql, schema }) => {
    const { isDomain, plainType } = columns.find(({ name }) =>
      name === column
    )!;
    // A domain over an enum has no operators.
    const value = isDomain ? `${sql}::${plainType}` : sql;
    return `${a}.${value} operator(${schema}.=) ${b}.${value}`;
  }).join(" and ");
}
