/**
 * Inserts rows with statements of many rows, because each call of the runtime costs more than SQLite's
 * work for a row. No text of a record becomes SQL.
 */
import type { Buffer } from "node:buffer";
import type { SQLInputValue } from "node:sqlite";
import { textIn } from "../../../proto/text_cache.ts";
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import { fieldJson } from "../../core/records/field.ts";
import { JsonFlag } from "../../core/records/json/json_scan.ts";
import { hexBytes } from "../shared/formats/typed_values.ts";
import type { DataType } from "../shared/column_types/data_type.ts";
import { booleanIn } from "../shared/column_types/fitting.ts";
import { nonFiniteIn, numberIn } from "../shared/column_types/number_text.ts";
import { bufferOf } from "../shared/connection/node_buffer.ts";
import { type Cells, char, hasEscape } from "../shared/sql/cells.ts";
import { conflictClause, keptColumns, namesOf } from "../shared/sql/clauses.ts";
import { moveStatements, movingColumns } from "../shared/sql/row_moves.ts";
import type { Rows } from "../shared/sql/rows.ts";
import type { Column, Table } from "../shared/sql/table.ts";
import { markedBlobStart } from "./blob_mark.ts";
import type { Database } from "./database.ts";
import { exactNumber } from "./numbers.ts";
import type { SqliteColumn } from "./table.ts";

/** Values of one INSERT into SQLite. More go into the next statement, as a larger one is slower. */
const sqliteStatementValues = 120;

const notPlain = JsonFlag.Escapes | JsonFlag.NonAscii;

export class Inserts {
  readonly #database: Database;
  readonly #table: Table<SqliteColumn>;
  readonly #cells: Cells;
  readonly #buffer: Buffer;
  /** The records of one statement, with a character for each byte. A value in ASCII is a slice of it. */
  #chars = "";
  #charsStart = 0;

  constructor(database: Database, { table, cells }: Rows<SqliteColumn>) {
    this.#database = database;
    this.#table = table;
    this.#cells = cells;
    this.#buffer = bufferOf(cells.batch.bytes);
  }

  /** It needs a transaction. Throws InvalidArgument for a value that SQLite cannot hold. */
  run(indexes: readonly number[]): void {
    const table = this.#table;
    for (const run of this.#cells.runs(indexes, false)) {
      if (this.#cells.moves(run[0]!)) this.#move(run[0]!);
      const given = this.#cells.given(table.columns, run);
      const isDelete = this.#cells.deletes?.has(run[0]!);
      const many = isDelete ? 1 : statementRows(given, table);
      const rest = this.#insert(given, run, 0, many);
      this.#insert(given, run, rest, 1);
    }
  }

  /** Inserts `count` rows at a time, from `from` on. Returns the start of the rest. */
  #insert(
    given: readonly Column<SqliteColumn>[],
    run: readonly number[],
    from: number,
    count: number,
  ): number {
    if (from + count > run.length) return from;
    const sql = this.#cells.deletes?.has(run[0]!)
      ? deleteOf(given, this.#table)
      : insertOf(given, this.#table, count);
    const statement = this.#database.prepared(sql);
    const values = new Array<SQLInputValue>(count * given.length).fill(null);
    for (; from + count <= run.length; from += count) {
      this.#fill(values, given, run, from);
      try {
        statement.run(...values);
      } catch (error) {
        throw this.#database.writeError(sql, error);
      }
    }
    return from;
  }

  #move(i: number): void {
    const table = this.#table;
    const moving = movingColumns(table);
    const fresh = new Array<SQLInputValue>(moving.length).fill(null);
    this.#fill(fresh, moving, [i], 0);
    const values = [
      ...table.keyColumns.map((it) =>
        this.#valueOf(it, i, this.#cells.oldKeys)
      ),
      ...fresh,
    ];
    for (
      const sql of moveStatements(
        table,
        values.map((_, k) => `?${k + 1}`),
      )
    ) {
      const statement = this.#database.prepared(sql);
      try {
        statement.run(...values);
      } catch (error) {
        throw this.#database.writeError(sql, error);
      }
    }
  }

  /** Takes the values of as many rows as fit. The usual value is a text in a record that is plain ASCII. */
  #fill(
    values: SQLInputValue[],
    given: readonly Column<SqliteColumn>[],
    run: readonly number[],
    from: number,
  ): void {
    const cells = this.#cells;
    const { ranges, flags, batch: { bytes, payloads } } = cells;
    let first = from, last = from + values.length / given.length - 1;
    // A missing payload has no place.
    while (first < last && payloads.ends[run[first]!] === 0) first++;
    while (first < last && payloads.ends[run[last]!] === 0) last--;
    const shift = this.#charsStart = payloads.starts[run[first]!]!;
    const chars = this.#chars = this.#buffer.toString(
      "latin1",
      shift,
      payloads.ends[run[last]!],
    );
    for (let n = 0; n < given.length; n++) {
      const column = given[n]!, firstCell = cells.cell(column, 0);
      const takesText = !column.chosen || !isConverted(column.chosen.type);
      for (let at = n, r = from; at < values.length; at += given.length, r++) {
        const i = run[r]!;
        const start = ranges[firstCell + 2 * i]!,
          end = ranges[firstCell + 2 * i + 1]!;
        const isPlain = takesText && end > 0 && bytes[start] === char.quote &&
          (flags[i]! & notPlain) === 0;
        values[at] = isPlain
          ? chars.slice(start + 1 - shift, end - 1 - shift)
          : this.#valueOf(column, i);
      }
    }
  }

  /** In a key of text, a blob would not find the row that an earlier run has written as hex. */
  #takesBlobs(column: Column<SqliteColumn>): boolean {
    const { mixesValues = false, keyColumns } = this.#table;
    return mixesValues &&
      (column.affinity === "blob" ||
        !!column.chosen && !keyColumns.includes(column));
  }

  #valueOf(
    column: Column<SqliteColumn>,
    i: number,
    cells = this.#cells,
  ): SQLInputValue {
    const cell = cells.cell(column, i);
    const start = cells.ranges[cell]!, end = cells.ranges[cell + 1]!;
    if (end === 0) return null;
    const source = end < 0 ? cells.made : cells.batch, size = Math.abs(end);
    const first = source.view.getUint8(start);
    if (first === char.n) return start === 0 ? null : "null";
    const flags = cells.flags[i]!, quotes = first === char.quote ? 1 : 0;
    const converted = column.chosen && isConverted(column.chosen.type)
      ? cellValue(
        column.chosen.type,
        source.bytes,
        start + quotes,
        size - quotes,
      )
      : undefined;
    if (converted !== undefined) return converted;
    if (
      quotes && flags & JsonFlag.Escapes && hasEscape(source.view, start, size)
    ) {
      const text = fieldJson(source, start, size) as string;
      const mayBeBlob = column.isBytes ||
        this.#takesBlobs(column) &&
          textIn(
            source.bytes,
            start,
            Math.min(size, start + markedBlobStart.length),
          ) === markedBlobStart;
      return mayBeBlob && hexBytes(text) || wellFormed(text, column);
    }
    const text = end < 0 || flags & JsonFlag.NonAscii
      ? textIn(source.bytes, start + quotes, size - quotes)
      : this.#chars.slice(
        start + quotes - this.#charsStart,
        size - quotes - this.#charsStart,
      );
    if (quotes || column.isText) return text;
    if (first > 0x39) {
      return text === "true" ? 1n : text === "false" ? 0n : text;
    }
    if (end < 0 || flags & JsonFlag.OddNumbers) {
      return exactNumber(text) ?? text;
    }
    const number = Number(text);
    return column.affinity === "blob" && Number.isInteger(number)
      ? BigInt(number)
      : number;
  }
}

/** SQLite's own reading of a text knows no booleans, and can miss the nearest double. */
export function isConverted({ kind }: DataType): boolean {
  return kind === "double" || kind === "boolean";
}

/** Undefined if the text is no value of the type. SQLite would store NaN as NULL, so it is a text. */
export function cellValue(
  { kind }: DataType,
  bytes: Uint8Array,
  start: number,
  end: number,
): SQLInputValue | undefined {
  if (kind === "boolean") return booleanIn(bytes, start, end) ? 1n : 0n;
  if (numberIn(bytes, start, end)) return Number(textIn(bytes, start, end));
  const special = nonFiniteIn(bytes, start, end);
  return Number.isNaN(special) ? "NaN" : special;
}

export function statementRows(given: readonly Column[], table: Table): number {
  return keptColumns(given, table).length > 0
    ? 1
    : Math.ceil(sqliteStatementValues / given.length);
}

function deleteOf(key: readonly Column[], { name }: Table): string {
  const finds = namesOf(key).map((each) => `${each} = ?`);
  return `delete from ${name} where ${finds.join(" and ")}`;
}

export function insertOf(
  given: readonly Column[],
  table: Table,
  count: number,
): string {
  const kept = keptColumns(given, table);
  const finds = table.keyColumns.map((column) =>
    `${namesOf([column])} = ?${given.indexOf(column) + 1}`
  );
  const row = [
    ...given.map(() => "?"),
    ...namesOf(kept).map((name) =>
      `(select ${name} from ${table.name} where ${finds.join(" and ")})`
    ),
  ];
  return `insert into ${table.name} as target (${
    namesOf([...given, ...kept])
  }) values ${Array(count).fill(`(${row})`)} ${
    conflictClause(given, table, table.onConflict)
  }`;
}

/** The runtime would replace half of a surrogate pair. */
function wellFormed(text: string, { name }: Column): string {
  if (text.isWellFormed()) return text;
  throw new ConveyorError(
    Code.InvalidArgument,
    `The value for column ${
      quote(name)
    } must be Unicode text, found half of a surrogate pair`,
  );
}
