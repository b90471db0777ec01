/** Turns the values of a result into JSON. Numbers keep their digits, and times their microseconds. */
import type { Buffer } from "node:buffer";
import type { FieldPacket } from "mysql2";
import {
  type DataType,
  decimalType,
} from "../../shared/column_types/data_type.ts";
import { requireDistinct } from "../../shared/sql/lookup_options.ts";
import { floatText, isRealDate } from "../binlog/value_text.ts";
import { type Connection, quoted } from "../connection.ts";
import { misfit } from "../faults.ts";

export type RawRow = readonly (Buffer | null)[];

export interface ResultColumn {
  readonly name: string;
  readonly type: DataType;
  /** Its entry in a select list. The server would print a float with six digits. */
  readonly sql: string;
  /** False if the server sorts the values in one way, and compares them in another. */
  readonly canBeCursor: boolean;
  json(value: Buffer): string;
}

/** A user's query runs in the server's modes, but may compare a zero date. */
export const queryMode =
  "regexp_replace(@@global.sql_mode, 'TRADITIONAL|NO_ZERO_(IN_)?DATE', '')";

/** The options for rows of bytes. */
export const raw = { rowsAsArray: true, typeCast: false };

/** Describes the result of a query in brackets. It reads no row. */
export async function columnsOf(
  connection: Connection,
  query: string,
): Promise<readonly ResultColumn[]> {
  const fields = await connection.call<FieldPacket[]>((done) =>
    connection.client.query(
      `select * from ${query} as q limit 0`,
      (error, _, fields) => done(error, fields),
    )
  ).catch((error) => {
    const [, name] = /^Duplicate column name '(.*)'$/s.exec(error.message) ??
      [];
    if (name !== undefined) requireDistinct([name, name]);
    throw error.errno === 1792 ? misfit("The query must not write") : error;
  });
  return fields.map(columnOf);
}

export function isZeroDate({ type }: ResultColumn, json: string): boolean {
  if (type.kind !== "time" || json[0] !== '"') return false;
  return !isRealDate(+json.slice(1, 5), +json.slice(6, 8), +json.slice(9, 11));
}

const flag = { unsigned: 32, enumOrSet: 256 | 2048 };
const binary = 63;

function columnOf(field: FieldPacket): ResultColumn {
  const { name, columnType: id, decimals, columnLength = 0 } = field,
    flags = field.flags as number;
  const own = quoted("q", name), isUnsigned = (flags & flag.unsigned) > 0;
  const column = (
    type: DataType,
    json: (text: string) => string,
    sql = own,
  ): ResultColumn => ({
    ...{ name, type, sql },
    canBeCursor: sql === own && type.kind !== "json" &&
      !(flags & flag.enumOrSet),
    json: (value) => json(value.toString()),
  });
  switch (id) {
    case 1: // tinyint
    case 2: // smallint
    case 9: // mediumint
    case 13: // year
      return column({ kind: "int" }, number);
    case 3:
      return column({ kind: isUnsigned ? "uint" : "int" }, number);
    case 8:
      return column({ kind: isUnsigned ? "ulong" : "long" }, number);
    case 16: // bit
      return column({ kind: "ulong" }, number, `cast(${own} as unsigned)`);
    case 4:
      return column(
        { kind: "float" },
        (text) => floatText(+text),
        `${own} + 0e0`,
      );
    case 5:
      return column({ kind: "double" }, number);
    case 246:
      return column(
        decimalType(
          columnLength - Number(decimals > 0) - Number(!isUnsigned),
          decimals,
        ),
        number,
      );
    case 10:
      return column({ kind: "time", form: "date", digits: 0 }, JSON.stringify);
    case 7: // timestamp
      return column(
        { kind: "time", form: "instant", digits: 6 },
        (text) => `"${isoOf(text)}Z"`,
      );
    case 12: // datetime
      return column(
        { kind: "time", form: "local", digits: 6 },
        (text) => `"${isoOf(text)}"`,
      );
    case 11: // A TIME can be negative, or longer than a day.
      return column({ kind: "other", name: "time" }, JSON.stringify);
    case 245:
      return column({ kind: "json" }, (text) => text);
  }
  return field.characterSet !== binary
    ? column({ kind: "string" }, JSON.stringify)
    : {
      ...column({ kind: "bytes", isHex: true }, String),
      canBeCursor: false,
      json: (value) => `"\\\\x${value.toString("hex")}"`,
    };
}

/** ZEROFILL puts zeros before a number. */
function number(text: string): string {
  return text[0] === "0" ? text.replace(/^0+(?=\d)/, "") : text;
}

function isoOf(text: string): string {
  return text.replace(" ", "T").replace(/(\.\d*[1-9])0*$|\.0*$/, "$1");
}

/** A text as SQL in each `sql_mode`. It takes the collation of the column that it is compared with. */
export function textLiteral(text: string): string {
  return text === ""
    ? "''"
    : `_utf8mb4 0x${new TextEncoder().encode(text).toHex()}`;
}
