/** Turns keys into conditions. Only the server orders and compares them. */
import { doubleText, floatText, isRealDate } from "../binlog/value_text.ts";
import { zeroSign } from "../changed_values.ts";
import { type CatalogColumn, selected } from "./columns.ts";

/** A column of a key, with its name as SQL. */
export type KeyPart = readonly [column: CatalogColumn, sql: string];

/** Selects a value in a form that keeps its place in the order. A record can lack that, as for a zero date. */
export function boundOf([column, sql]: KeyPart): string {
  return /^(text|bytes)$/.test(column.form)
    ? `hex(${sql})`
    : /^(enum|set)$/.test(column.form)
    ? `cast(${sql} as unsigned)`
    : selected(column, sql);
}

/** The rows behind these `bounds`. For `(a, b) > (x, y)` the server would read the table from its start. */
export function behind(
  key: readonly KeyPart[],
  bounds: readonly string[],
): string {
  return key.reduceRight((rest, [column, sql], n) => {
    const { form, definition, charset, collation } = column, bound = bounds[n]!;
    const value = form === "text"
      ? `_${charset} x'${bound}' collate ${collation}`
      : form === "enum" || form === "set"
      ? bound
      : literalOf(column, bound);
    // An index finds the labels of an enum only by a list.
    const greater = form === "enum"
      ? `${sql} in (${
        [...definition.split("','").keys()].flatMap((n) =>
          n < +bound ? [] : n + 1
        ).join() || "null"
      })`
      : `${sql} > ${value}`;
    return rest ? `${greater} or ${sql} = ${value} and (${rest})` : greater;
  }, "");
}

/** The row with these texts of `recordText`. By its collation, the server can also find a similar key. */
export function equalTo(
  key: readonly KeyPart[],
  texts: readonly string[],
): string {
  return key.map(([column, sql], n) => {
    const { form, charset, collation } = column, text = texts[n]!;
    if (/^(text|enum|set)$/.test(form)) {
      const values = [...new Set([text, text.replaceAll(zeroSign, "\0")])].map((
        it,
      ) => new TextEncoder().encode(it).toHex())
        .map((hex) =>
          `convert(_utf8mb4 x'${hex}' using ${charset}) collate ${collation}`
        );
      return `${sql} in (${values})`;
    }
    const plain = form === "float"
      ? `${Math.fround(+text)}`
      : text.replace(/^\\x|Z$/g, "");
    return `${sql} = ${literalOf(column, plain)}`;
  }).join(" and ");
}

/** The text has only digits, letters and the signs of its type. */
function literalOf({ form }: CatalogColumn, text: string): string {
  if (form === "float" || form === "double") {
    return Number(text).toExponential();
  }
  return form === "number" ? text : `${form === "bytes" ? "x" : ""}'${text}'`;
}

const moment =
  /^(\d{4})-(\d\d)-(\d\d)(?:[T ]((?:[01]\d|2[0-3])(?::[0-5]\d){2})(?:\.(\d{1,6}?)0*)?(?:Z|\+00(?::00)?)?)?$/;

/** The text that records have for a value that a target has printed. Undefined if the column has no such value. */
export function recordText(
  { form, definition }: CatalogColumn,
  text: string,
): string | undefined {
  const digits = Number(
    /^decimal\(\d+,(\d+)/.exec(definition)?.[1] ?? 0,
  );
  const fraction = (given = ""): string =>
    digits > 0 ? `.${given.padEnd(digits, "0")}` : "";
  switch (form) {
    case "number": {
      const [, whole, rest = ""] =
        /^(-?(?:0|[1-9]\d{0,64}))(?:\.(\d*?)0*)?$/.exec(text) ?? [];
      return whole && rest.length <= digits
        ? whole + fraction(rest)
        : undefined;
    }
    case "float":
    case "double": {
      const value = form === "float" ? Math.fround(+text) : +text;
      if (text === "" || !Number.isFinite(value)) return undefined;
      return (form === "float" ? floatText : doubleText)(value);
    }
    case "date":
    case "datetime":
    case "timestamp": {
      const [, year, month, day, clock, rest] = moment.exec(text) ?? [];
      if (!isRealDate(+year!, +month!, +day!) || !clock !== (form === "date")) {
        return undefined;
      }
      const time = clock ? `T${clock}${Number(rest) ? `.${rest}` : ""}` : "";
      return `${year}-${month}-${day}${time}${form === "timestamp" ? "Z" : ""}`;
    }
    case "time":
      return /^-?\d{2,3}(:[0-5]\d){2}(\.\d{1,6})?$/.exec(text)?.[0];
    case "bytes":
      return /^\\x([\da-f]{2})*$/.exec(text)?.[0];
    case "uuid":
      return /^[\da-f]{8}(-[\da-f]{4}){4}[\da-f]{8}$/.exec(text)?.[0];
    case "inet":
      return /^([\da-f:.]+)(\/(32|128))?$/.exec(text)?.[1];
    default:
      return text;
  }
}
