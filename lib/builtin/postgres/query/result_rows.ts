/** Turns the rows of a result into records, and says in which form the server must send their values. */
import type { DataType } from "../../../table/data_type.ts";
import type { RowWriter } from "../../../sql/query/dialect.ts";
import type { QueryOptions } from "../../../sql/query/options.ts";
import {
  type Column,
  columnOf,
  sqlNull,
  type Tuple,
} from "../wire/pgoutput.ts";
import { utcTimestamp, writeCell, writeRow } from "../changes/row_json.ts";
import type { ResultColumn } from "./result_stream.ts";

/** A record cannot tell a null of JSON from NULL, nor the padding of `character` from spaces. */
export type Change = "null" | "padding";

const typeId = { json: 114, character: 1042, timestamptz: 1184, numeric: 1700 };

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
  readonly #jsonColumns: readonly Column[];
  readonly #paddedColumns: readonly Column[];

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
    this.#jsonColumns = all.filter((_, n) => types[n]!.kind === "json");
    // A definition gives the target a column that ignores the padding.
    this.#paddedColumns = all.filter(({ type }) =>
      type === typeId.character && !definitions
    );
  }

  /** The select list. An array that does not begin at 1 stays text, because JSON would lose its bounds. */
  selected(sqlOf: (name: string) => string): readonly string[] {
    return this.#all.map(({ name, type }, n) => {
      const value = sqlOf(name);
      if (type === utcTimestamp) return `${value} at time zone 'UTC'`;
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
    out.end();
    for (const { index, name } of this.#jsonColumns) {
      const cell = tuple[index]!;
      // Of all JSON values, only null begins with "n".
      if (cell !== sqlNull && view.getUint8(cell + 4) === 0x6e) {
        this.#onChange(name, "null");
      }
    }
    for (const { index, name } of this.#paddedColumns) {
      const cell = tuple[index]!;
      if (
        cell !== sqlNull &&
        view.getUint8(cell + 3 + view.getInt32(cell)) === 0x20
      ) {
        this.#onChange(name, "padding");
      }
    }
  }
}

export function readRow(view: DataView, start: number, tuple: Tuple): Tuple {
  for (let n = 0, at = start + 2; n < tuple.length; n++) {
    const size = view.getInt32(at);
    tuple[n] = size < 0 ? sqlNull : at;
    at += size < 0 ? 4 : 4 + size;
  }
  return tuple;
}
