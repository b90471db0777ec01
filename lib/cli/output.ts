/** Formats the results of commands. */
import type { Form } from "../../clients/forms/write_form.ts";

export const outputs = ["table", "json", "yaml"] as const;
export type Output = typeof outputs[number];

/** A result to print. */
export interface Findings {
  /** Texts that follow the table. */
  readonly below?: readonly string[];
  /** One item, or a list. */
  readonly forms: Form | readonly Form[];
  /** Column heads and cells. */
  readonly table: () => readonly (readonly string[])[];
}

/** Formats `found` for people. */
export function renderTable({ table, below = [] }: Findings): string {
  return tableOf(table()) + below.map((text) => `${text}\n`).join("");
}

/** The head of a column, with the path of its field or a function that makes its text. */
export type Column = readonly [
  head: string,
  content: string | ((form: Form) => Form | undefined),
];

/** Builds a table with one row for each item. */
export function rowsOf(
  columns: readonly Column[],
  forms: readonly Form[],
): string[][] {
  return [
    columns.map(([head]) => head),
    ...forms.map((form) =>
      columns.map(([, content]) =>
        cellOf(
          typeof content === "string" ? fieldAt(form, content) : content(form),
        )
      )
    ),
  ];
}

/** The value at this path: "identity.name". */
export function fieldAt(form: Form, path: string): Form | undefined {
  return path.split(".").reduce<Form | undefined>(
    (inner, name) =>
      typeof inner === "object"
        ? (inner as { readonly [name: string]: Form })[name]
        : undefined,
    form,
  );
}

function cellOf(value: Form | undefined): string {
  if (Array.isArray(value)) return cellOf(value.map(cellOf).join(","));
  if (typeof value === "boolean") return value ? "yes" : "no";
  const text = value === undefined ? "" : `${value}`;
  return text === "" ? "-" : text;
}

/** Aligns columns under their heads, two spaces apart. Each cell is one line. */
export function tableOf(rows: readonly (readonly string[])[]): string {
  const cells = rows.map((row) =>
    row.map((cell) => printable(cell).replaceAll("\n", " "))
  );
  const widths = (cells[0] ?? []).map((_, at) =>
    cells.reduce((most, row) => Math.max(most, widthOf(row[at]!)), 0)
  );
  const padded = (cell: string, at: number): string =>
    cell + " ".repeat(widths[at]! - widthOf(cell));
  return cells.map((row) => `${row.map(padded).join("  ").trimEnd()}\n`)
    .join("");
}

/** Removes control characters of terminals from `text`. Line ends stay. */
export function printable(text: string): string {
  // deno-lint-ignore no-control-regex -- it matches control characters
  return text.replace(/[\x00-\x09\x0b-\x1f\x7f-\x9f]+/g, " ");
}

/** Control characters that JSON and YAML leave as they are, in quotes. */
export function escaped(text: string): string {
  return text.replace(
    /[\x7f-\x9f]/g,
    (each) => `\\u00${each.charCodeAt(0).toString(16)}`,
  );
}

/** Width of `text` on a terminal: two columns for a wide character, one for a composed one. */
function widthOf(text: string): number {
  if (/^[ -~]*$/.test(text)) return text.length;
  graphemes ??= new Intl.Segmenter();
  return [...graphemes.segment(text)]
    .reduce((width, { segment }) => width + (wide.test(segment) ? 2 : 1), 0);
}

/** It takes 10 ms to make, and most commands do not need it. */
let graphemes: Intl.Segmenter | undefined;
const wide =
  /[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Hangul}\p{Emoji_Presentation}\uff01-\uff60]/u;
