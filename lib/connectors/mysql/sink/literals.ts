/**
 * Writes the JSON of a value as SQL for its column. Even in strict mode the server guesses and cuts some
 * values, so these are refused here.
 */
import { quote } from "../../../base/errors.ts";
import { valueRefusal } from "../../shared/sql/narrow_columns.ts";
import { utcMinute } from "../../shared/sql/times.ts";

export type Literal = (json: string) => string;

const time =
  /^(\d{4})-?(\d\d)-?(\d\d)(?:[T ](\d\d:\d\d)(:\d\d(?:\.\d+)?)? ?(Z|[+-]\d\d(?::?\d\d)?)?)?$/;
/** Each month has such a minute, so no `Date` must check it. */
const certainMinute =
  /-(0[1-9]|1[0-2])-(0[1-9]|1\d|2[0-8])T([01]\d|2[0-3]):[0-5]\d$/;

/** `type` is as SHOW COLUMNS has it. The result throws InvalidArgument. */
export function literalFor(name: string, type: string): Literal {
  const [, base, size = ""] = /^(\w+)(?:\((.*)\))?/s.exec(type)!;
  const checked =
    (rule: string, convert: (text: string) => string | false): Literal =>
    (json) => {
      const sql = convert(textOf(json));
      if (sql) return sql;
      throw valueRefusal(
        `The value for column ${quote(name)} (${type}) must be ${rule}, found ${
          json.slice(0, 40)
        }`,
        true,
      );
    };
  if (/^(tiny|small|medium|big)?int$|^bit$/.test(base!)) {
    return checked(
      base === "bit" ? "an integer of 0 or more" : "an integer",
      (text) =>
        /^(true|false)$/i.test(text) ? text : /^[+-]?\d+(\.0*)?$/.test(text) &&
          !(base === "bit" && +text < 0) && text,
    );
  }
  if (/^(decimal|float|double)$/.test(base!)) {
    const stored = base === "float" ? Math.fround : Number;
    return checked(
      "a number in its range",
      (text) =>
        /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(text) &&
        (stored(+text) !== 0 || !/^[^e]*[1-9]/i.test(text)) &&
        (base === "decimal" && !/e/i.test(text) ? text : `'${text}'`),
    );
  }
  if (/^(date|datetime|timestamp)$/.test(base!)) {
    return checked(
      'a time such as "2026-01-31T13:45:00Z"',
      (text) => timeOf(text, base !== "date"),
    );
  }
  if (base === "time") {
    return checked(
      'a time such as "13:45:00"',
      (text) => /^-?\d+:\d\d(:\d\d(\.\d+)?)?$/.test(text) && `'${text}'`,
    );
  }
  if (base === "year") {
    return checked(
      "a year of four digits",
      (text) => /^([12]\d{3}|0)$/.test(text) && text,
    );
  }
  if (base === "enum" || base === "set") {
    // The server takes any other number as the position of a label.
    return checked(
      "a label",
      (text) =>
        (!/^\s*[+-]?\d+\s*$/.test(text) || size.includes(`'${text}'`)) &&
        stringOf(text),
    );
  }
  if (base === "json") return stringOf;
  if (/blob|binary|geom|point|linestring|polygon/.test(base!)) {
    return checked(`${size} bytes`, (text) => {
      const isHex = /^\\x[\da-f]*$/i.test(text) && text.length % 2 === 0;
      const hex = isHex
        ? text.slice(2)
        : new TextEncoder().encode(text).toHex();
      return (base !== "binary" || hex.length === 2 * +size) && `x'${hex}'`;
    });
  }
  // The server cuts the white space at the end of a long text, and a CHAR keeps no space there.
  const isCut = (text: string): boolean =>
    base === "char" && text.endsWith(" ") ||
    /[ \t-\r]$/.test(text) &&
      (+size
        ? [...text].length > +size
        : new TextEncoder().encode(text).length >
          (textBytes[base!] ?? Infinity));
  const slow = checked(
    "a text that fits with the spaces at its end, and has no half of a surrogate pair",
    (text) =>
      text.isWellFormed() &&
      !isCut(text) &&
      stringOf(text),
  );
  // A JSON string without escapes is a string of SQL too.
  return (json) =>
    json[0] === '"' && json.at(-2) !== " " && !json.includes("\\")
      ? json
      : slow(json);
}

const textBytes: Record<string, number> = { tinytext: 255, text: 65_535 };

function textOf(json: string): string {
  if (json[0] !== '"') return json;
  return json.includes("\\") ? JSON.parse(json) : json.slice(1, -1);
}

/** It needs a session without NO_BACKSLASH_ESCAPES. */
export function stringOf(text: string): string {
  return `'${text.replace(/['\\]/g, "$&$&")}'`;
}

/** No column stores an offset, so a time with one becomes UTC. */
function timeOf(text: string, toUtc: boolean): string | false {
  const [, year, month, day, clock = "00:00", seconds = ":00", zone = "Z"] =
    time.exec(text) ?? [];
  if (!year) return false;
  const local = `${year}-${month}-${day}T${clock}`;
  const isUtc = zone === "Z" ||
    /^.[0:]+$/.test(zone) && certainMinute.test(local);
  if (isUtc || !toUtc) return `'${local}${seconds}'`;
  const utc = utcMinute(local, zone);
  return utc !== undefined && `'${utc}${seconds}'`;
}
