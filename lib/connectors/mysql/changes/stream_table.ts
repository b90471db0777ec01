/** A table of the binlog, with the bytes that its records repeat and a writer for each column. */
import { sharedFields } from "../../../core/records/batch_builder.ts";
import { constant, viewOf } from "../../../core/records/byte_writer.ts";
import type { DataType } from "../../shared/column_types/data_type.ts";
import { typeNamed } from "../../shared/column_types/postgres_types.ts";
import { joined } from "../../shared/column_types/widening.ts";
import type { TableName } from "../../shared/contract/contract.ts";
import { UnknownInBinlog } from "../binlog/bytes.ts";
import {
  type Charset,
  charsetByRule,
  charsetByTable,
} from "../binlog/charsets.ts";
import type { RowOperation } from "../binlog/rows.ts";
import { type MapColumn, type TableMap, Type } from "../binlog/table_map.ts";
import { type ValueForm, valueFormOf } from "../binlog/values.ts";
import { type Connection, withConnection } from "../connection.ts";
import type { ServerOptions } from "../server_options.ts";
import type { DeclaredTypes } from "./declared_types.ts";

export interface StreamColumn extends ValueForm {
  readonly index: number;
  readonly name: string;
  /** The characters of a `char` or `varchar`, or the digits of a second. */
  readonly size: number | undefined;
  /** `,"name":` */
  readonly label: DataView;
  /** True for a column of MariaDB that may have bytes, a UUID or an address. */
  readonly isAmbiguous: boolean;
}

export interface StreamTable extends TableName {
  readonly columns: readonly StreamColumn[];
  /** The primary key, in the order of its index and in that of the table. */
  readonly key: readonly string[];
  readonly keyColumns: readonly StreamColumn[];
  readonly heads: Record<RowOperation, RecordHead>;
}

export interface RecordHead {
  /** The serialized type of the record. */
  readonly type: DataView;
  /** The payload, up to the value of `before`. */
  readonly payload: DataView;
}

/** The columns that a server adds for an index on an expression, or on a long text. */
const hiddenColumn = /^(!hidden!|DB_ROW_HASH_\d+$)/;

export function headOf(
  { schema, name }: TableName,
  op: RowOperation | "truncate" | "notice",
): RecordHead {
  const table = `${schema}.${name}`;
  return {
    type: viewOf(sharedFields({ recordType: `${table}.${op}` })),
    payload: constant(
      `{"op":"${op}","table":${JSON.stringify(table)},"before":`,
    ),
  };
}

/** The columns are also at the top, because a function often passes on only the new row. */
export function payloadType({ schema, name, columns }: StreamTable): DataType {
  const fields = columns.map(({ name, type }) =>
    [name, typeNamed(type === "interval" ? "text" : type)] as const
  );
  const row: DataType = { kind: "object", name: `${schema}.${name}`, fields };
  return joined({
    kind: "object",
    fields: Object.entries({ before: row, after: row }),
  }, row);
}

/** Asks the server for what a table map lacks: the characters of charsets, and MariaDB's own types. */
export class TableDescriber {
  readonly #charsets = new Map<number, { charset: Charset; width: number }>();

  /** Only MariaDB needs `declared`. */
  constructor(
    readonly options: ServerOptions,
    readonly declared: DeclaredTypes | undefined,
  ) {}

  async describe(map: TableMap): Promise<StreamTable> {
    const { schema, name } = map;

    for (const { collation: id } of map.columns) {
      if (id === undefined || this.#charsets.has(id)) continue;
      this.#charsets.set(
        id,
        await withConnection(this.options, (db) => charsetOf(db, id)),
      );
    }
    const charsetAt = (id = 0): Charset =>
      this.#charsets.get(id)?.charset ?? "binary";
    const { declared } = this;
    if (
      declared &&
      map.columns.some((it) => hidesType(it, charsetAt(it.collation)))
    ) {
      await withConnection(
        this.options,
        (db) => declared.read(db, schema, name),
      );
    }
    return streamTableOf(
      map,
      charsetAt,
      declared,
      (id) => this.#charsets.get(id!)?.width ?? 1,
    );
  }
}

function hidesType({ type, length }: MapColumn, charset: Charset): boolean {
  return type === Type.Char && charset === "binary" &&
    (length === 4 || length === 16);
}

export function streamTableOf(
  map: TableMap,
  charsetAt: (collation?: number) => Charset,
  declared?: DeclaredTypes,
  widthAt: (collation?: number) => number = () => 1,
): StreamTable {
  const { schema, name } = map;
  if (map.fault) throw new UnknownInBinlog(map.fault);
  const columns = map.columns.map((column, index) => {
    const { name, collation } = column, own = declared?.of(map, name);
    const { type, write } = valueFormOf(
      column,
      charsetAt(collation),
      own,
    );
    return {
      index,
      name,
      size: [Type.Char, Type.Varchar, Type.Datetime].includes(column.type)
        ? column.length / widthAt(collation)
        : undefined,
      label: constant(`,${JSON.stringify(name)}:`),
      type,
      write,
      isAmbiguous: declared !== undefined && !own &&
        hidesType(column, charsetAt(collation)),
    };
  }).filter(({ name }) => !hiddenColumn.test(name));
  return {
    schema,
    name,
    columns,
    key: map.key.map((n) => map.columns[n]!.name),
    keyColumns: columns.filter(({ index }) => map.key.includes(index)),
    heads: {
      insert: headOf(map, "insert"),
      update: headOf(map, "update"),
      delete: headOf(map, "delete"),
    },
  };
}

/** `width` is the most bytes of a character. */
async function charsetOf(
  db: Connection,
  collation: number,
): Promise<{ charset: Charset; width: number }> {
  // Since MariaDB 10.10, one collation can serve several charsets.
  const list = db.isMariaDb && collation >= 2048
    ? "collation_character_set_applicability"
    : "collations";
  const [[name, bytesMax] = []] = await db.lists<[string, string]>(
    `select character_set_name, maxlen from information_schema.${list}
    join information_schema.character_sets using (character_set_name) where id = ?`,
    [collation],
  );
  if (!name || !/^\w+$/.test(name)) {
    throw new UnknownInBinlog(
      `a column has the unknown collation ${collation}`,
    );
  }
  const width = Number(bytesMax);
  const charset = charsetByRule(name) ??
    charsetByTable(await codesOf(db, name, width), width);
  return { charset, width };
}

/** Lets the server convert each sequence of bytes that can be a character. */
async function codesOf(
  db: Connection,
  charset: string,
  bytesMax: number,
): Promise<Map<number, number>> {
  const digit = [48, 57], all = [0, 255], high = [128, 255];
  const shapes = [
    [all],
    ...bytesMax > 1 ? [[high, all]] : [],
    ...bytesMax === 3 ? [[[0x8f, 0x8f], high, high]] : [],
    ...bytesMax === 4 ? [[[0x81, 0x84], digit, high, digit]] : [],
  ];
  const bytes = Array.from({ length: 256 }, (_, n) => `select ${n} n`).join(
    " union all ",
  );
  const codes = new Map<number, number>();
  for (const shape of shapes) {
    const text = `convert(char(${
      shape.map((_, i) => `b${i}.n`)
    }) using ${charset})`;
    const rows = await db.lists<[string, string]>(
      `with b as (${bytes}) select hex(${text}), hex(convert(${text} using utf32))
      from ${
        shape.map(([from, to], i) =>
          `(select n from b where n between ${from} and ${to}) b${i}`
        )
      }
      where char_length(${text}) = 1`,
    );
    for (const [from, to] of rows) {
      const code = parseInt(to, 16);
      // A first byte of a longer character is none by itself.
      const isFirst = bytesMax > 1 && shape.length === 1 && code === 63 &&
        from !== "3F";
      if (from?.length === 2 * shape.length && to?.length === 8 && !isFirst) {
        codes.set(parseInt(from, 16), code);
      }
    }
  }
  return codes;
}
