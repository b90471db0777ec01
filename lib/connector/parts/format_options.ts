/** The options of connectors that read or write JSON lines, CSV and text. */
import {
  formats,
  isEncoding,
  type WriteOptions,
} from "../../formats/format.ts";
import { choice, flag, integer, list, optional, text } from "../option.ts";

const delimiter = text(
  "must be one character other than a quote or a line end",
  (text) => /^[^"\r\n]$/.test(text),
);

export const readFields = {
  format: optional(choice(...formats), "The format of the files.", {
    unset: "by the name",
  }),
  encoding: optional(
    text(
      'must be an encoding such as "utf-8", "utf-16le", "windows-1252" or "shift_jis"',
      isEncoding,
    ),
    "Such as `windows-1252`, `shift_jis` or `gb18030`. UTF-16 and byte order marks are detected.",
    { unset: "`utf-8`" },
  ),
  skip_lines: optional(
    integer(0, 1_000),
    "Lines to skip at the start, such as a title above the header.",
    { default: 0 },
  ),
  delimiter: optional(
    delimiter,
    "Comma, semicolon, tab, bar and Excel's `sep=` are detected. With `columns` the default is a comma.",
    { unset: "by the header" },
  ),
  columns: optional(list(text()), "The names, for CSV without a header.", {
    unset: "the header",
  }),
  record_type: optional(text(), "The type of all records.", {
    unset: "empty",
    readAs: "",
  }),
};

export const writeFields = {
  encoding: optional(
    choice("utf-8", "utf-8-bom"),
    "`utf-8-bom` adds the byte order mark that Excel needs.",
    { default: "utf-8" },
  ),
  delimiter: optional(delimiter, "The character between CSV fields.", {
    default: ",",
  }),
  columns: optional(
    list(text()),
    "Required for `csv`: the fields of the payload, such as `[id, customer.name]`.",
  ),
  escape_formulas: optional(
    flag,
    "Puts `'` before a CSV field that a spreadsheet would run as a formula.",
    { default: true },
  ),
};

export function columnsConflict(
  { format, columns }: WriteOptions & { readonly format: string },
): string | undefined {
  if ((format === "csv") === (columns !== undefined)) return undefined;
  return format === "csv"
    ? 'needs "columns" for the format csv'
    : `has "columns", which need the format csv, found "${format}"`;
}
