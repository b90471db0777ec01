/** Turns the rows of a result into records, and says in which form the server must send their values. */
import type { TypedColumn } from "../../shared/column_types/block_types.ts";
import type { DataType } from "../../shared/column_types/data_type.ts";
import type { LineWriter, RowWriter } from "../../shared/sql/query/dialect.ts";
import type { QueryOptions } from "../../shared/sql/query/options.ts";
import {
  type Column,
  columnOf,
  sqlNull,
  type Tuple,
} from "../wire/pgoutput.ts";
import {
  cellFormOf,
  utcTimestamp,
  writeCell,
  writeRow,
} from "../changes/row_json.ts";
import type { ResultColumn } from "./result_stream.ts";

/** A file cannot tell a null of JSON from NULL, nor a record the padding of `character` from spaces. */
export type Change = "null" | "padding";

const typeId = { json: 114, character: 1042, timestamptz: 1184, numeric: 1700 };

const char = { tab: 9, space: 32, backslash: 92, n: 110 };

/** The statement for the names of the columns' types, as a JSON array. Only a decimal keeps its size. */
export function typeNamesOf(columns: readonly ResultColumn[]): string {
  const rows = columns.map(({ type, modifier }, n) =>
    `(${n}, ${type}::oid, ${modifier})`
  );
  return `select json_agg(
      format_type(base, case base when ${typeId.numeric} then modifier end) ||
        case when item.oid is null then '' else '[]' end order by n)
    from (values ${rows}) as c (n, id, modifier)
    left join pg_type as item on typarray = id,
    coalesce(nullif(typbasetype, 0), item.oid, id) as base`;
}

export class ResultRows {
  readonly type: DataType;
  readonly #types: readonly DataType[];
  readonly #all: readonly Column[];
  readonly #key: readonly Column[] | undefined;
  readonly #cursor: Column | undefined;
  readonly #tuple: Tuple;
  readonly #onChange: (column: string, change: Change) => void;
  /** For each cell of a row, the change that it may have. It ends with the last such cell. */
  readonly #watched: (Change | undefined)[] = [];

  /** `onChange` gets a column whose value a sink would store in another way. */
  constructor(
    columns: readonly ResultColumn[],
    types: readonly DataType[],
    { key, cursor, definitions }: QueryOptions & {
      definitions?: boolean | undefined;
    },
    onChange: (column: string, change: Change) => void,
  ) {
    const all = columns.map(({ name, type, modifier }, index) =>
      columnOf(index, {
        name,
        type: types[index]!.kind === "list"
          ? typeId.json
          : type === typeId.timestamptz
          ? utcTimestamp
          : type,
        modifier,
      })
    );
    const named = (name?: string) => all.find((each) => each.name === name);
    const fields = all.map(({ name }, n) => [name, types[n]!] as const);
    this.type = { kind: "object", name: "query", fields };
    this.#types = types;
    this.#all = all;
    this.#key = key?.map((name) => named(name)!);
    this.#cursor = named(cursor);
    this.#tuple = new Int32Array(all.length);
    this.#onChange = onChange;
    for (const { index, type } of all) {
      if (types[index]!.kind === "json") this.#watched[index] = "null";
      // A definition gives the target a column that ignores the padding.
      if (type === typeId.character && !definitions) {
        this.#watched[index] = "padding";
      }
    }
  }

  /** An array is JSON in a line too. */
  get lineColumns(): readonly TypedColumn[] {
    return this.#all.map(({ name, type: id }, n) => {
      const type = this.#types[n]!;
      const form = id === utcTimestamp ? "timestamp" : cellFormOf(id);
      return { name, form, type: form === "json" ? { kind: "json" } : type };
    });
  }

  /**
   * The select list. An array that does not begin at 1 stays text, because JSON would lose its bounds. In a line, a
   * time must end with the zone +00. The session keeps its zone, because a view or an array can depend on it.
   */
  selected(
    sqlOf: (name: string) => string,
    lines?: { readonly isUtc: boolean },
  ): readonly string[] {
    return this.#all.map(({ name, type }, n) => {
      const value = sqlOf(name);
      if (type === utcTimestamp) {
        const utc = `${value} at time zone 'UTC'`;
        if (!lines) return utc;
        return lines.isUtc
          ? value
          : `case when ${value} >= '0001-01-01 00:00+00' and isfinite(${value})
          then (${utc})::text || '+00' else replace((${utc})::text, ' BC', '+00 BC') end`;
      }
      return this.#types[n]!.kind !== "list"
        ? value
        : `case when array_dims(${value}) ~ '[[](?!1:)' then to_json(${value}::text) else to_json(${value}) end`;
    });
  }

  write(out: RowWriter, view: DataView, at: number): void {
    const tuple = readRow(view, at, this.#tuple), cursor = this.#cursor;
    writeRow(out.batch.payload, view, this.#all, tuple);
    if (this.#key) writeRow(out.batch.key, view, this.#key, tuple);
    if (cursor) writeCell(out.cursors, cursor.type, view, tuple[cursor.index]!);
    for (let n = 0; n < this.#watched.length; n++) {
      const cell = tuple[n]!;
      if (cell === sqlNull || !this.#watched[n]) continue;
      this.#hasChange(out, n, view, cell + 4, cell + 4 + view.getInt32(cell));
    }
    out.end();
  }

  /** A null of JSON becomes NULL, which gives the same payload. With white space around it, it cannot. */
  writeLine(out: LineWriter, view: DataView, start: number, end: number): void {
    const watched = this.#watched, { lines } = out;
    let copied = start;
    for (let n = 0, at = start; n < watched.length; n++, at++) {
      const cell = at;
      while (at < end - 1 && view.getUint8(at) !== char.tab) at++;
      if (!watched[n]) continue;
      const hasChange = this.#hasChange(out, n, view, cell, at);
      if (!hasChange || watched[n] !== "null") continue;
      if (at - cell === 4) {
        lines.range(view, copied, cell).text("\\N");
        copied = at;
      } else out.isDoubtful = true;
    }
    lines.range(view, copied, end);
    out.end();
  }

  /** Reports the change of a watched cell. */
  #hasChange(
    { jsonNulls }: RowWriter | LineWriter,
    n: number,
    view: DataView,
    start: number,
    end: number,
  ): boolean {
    const change = this.#watched[n]!, { name } = this.#all[n]!;
    const hasChange = change === "null"
      ? isJsonNull(view, start, end)
      : end > start && view.getUint8(end - 1) === char.space;
    const isKept = hasChange && change === "null" && jsonNulls.add(name);
    if (hasChange && !isKept) this.#onChange(name, change);
    return hasChange;
  }
}

/** Of all JSON values, only null begins with "n". Skips white space, and its escapes in a line. */
function isJsonNull(view: DataView, start: number, end: number): boolean {
  for (let at = start; at < end; at++) {
    const byte = view.getUint8(at);
    if (byte === char.backslash) at++;
    else if (byte > char.space) return byte === char.n;
  }
  return false;
}

export function readRow(view: DataView, start: number, tuple: Tuple): Tuple {
  for (let n = 0, at = start + 2; n < tuple.length; n++) {
    const size = view.getInt32(at);
    tuple[n] = size < 0 ? sqlNull : at;
    at += size < 0 ? 4 : 4 + size;
  }
  return tuple;
}
