/** A nightly load by `once`, without a data directory. Each column has its own story, and all targets must follow it. */
import { assertEquals } from "@std/assert";
import type { OnceFolder } from "../../fixtures/process/once_folder.ts";
import type { Database } from "./databases.ts";

export interface NightlyTarget {
  /** The sink, without `replace`. */
  readonly connector: string;
  readonly options: object;
  /** Each row is the name of a column, a space, and its type. */
  types(): Promise<readonly string[]>;
}

/** A night is the column's cell, its type after the run, and a word of the one warning about it. `-` leaves the column out. */
const stories: Record<string, string> = {
  price: "2.50 real | 3 real | 4 real | 5 real | 6.5 real | 7 real",
  zip:
    "01067 text | 10115 text | 20095 text | 04109 text | 80331 text | 1 text",
  count: "1 int | lost text widened | lost text | 2 int longer | 3 int | 4 int",
  steps:
    "1 int | x text widened | 1.5 real longer | 2.5 real | 2 int longer | 3 int",
  huge:
    "0.5 real | 1 real | many text widened | 2 real longer | 3 real | 4 real",
  flag:
    "true bool | maybe text widened | false bool longer | true bool | 5 int widened | true bool longer",
  at:
    "2026-01-31T10:00:00 stamp | 2026-02-01 stamp | 2026-02-02 stamp | 2026-02-03 stamp | 2026-02-04 stamp | 2026-02-05 stamp",
  day:
    "2026-01-31 date | 2026-02-01T10:00:00 stamp widened | 2026-02-02 date longer | 2026-02-03 date | 2026-02-04 date | 2026-02-05 date",
  blank: "0.5 real |  real NULL | 1 real |  real NULL | 2 real | 3 real",
  code: "007 text |  text NULL | 8 text |  text NULL | 9 text | 10 text",
  gone: "0.5 real | - real NULL | - real | 1 real | - real NULL | 2 real",
  late: " null |  null | 0.5 real | 1 real | 2 real | 3 real",
  idle: "1 int |  int NULL |  real types |  real | 2 real | 3 real",
  clause:
    "4.8 real | 4.9 real | 4.10 text types | 4.11 text | 4.12 real types | 5 real",
  rain: "broken text | 9.9 text | 1 real types | 2 real | 3 real | 4 int types",
  fee: "free text | 1.5 text | 1.5 text | 2.5 text | 3.5 real types | 4 real",
};

/** The option `types` of each night. The last two are as `copy` has them. */
const edits = [
  undefined,
  undefined,
  { clause: "text", rain: "double", idle: "double", fee: "text" },
  { clause: "text", rain: "double", idle: "double", fee: "text" },
  { fee: "auto", clause: "auto" },
  { fee: "auto", clause: "auto", rain: "integer" },
];

const kinds = Object.entries({
  bool: /^(bool|tinyint)/i,
  int: /int|long$/i,
  real: /^(numeric|real|double)/i,
  stamp: /^(timestamp|datetime|local)/,
  date: /^date/,
  text: /text|string|^null$|^$/i,
});

const words = Object.entries({
  longer: /no longer widened/,
  widened: /was widened/,
  types: /because of \\?"types/,
  NULL: /now NULL/,
});

/** The warnings name their column as a field. */
function saidOf(column: string, warnings: readonly string[]): string[] {
  return warnings
    .filter((text) =>
      new RegExp(`columns?\\W+(\\w+, )*${column}\\b`).test(text)
    )
    .map((text) => words.find(([, form]) => form.test(text))?.[0] ?? text);
}

export async function runNights(
  folder: OnceFolder,
  { connector, options, types: typesOf }: NightlyTarget,
): Promise<void> {
  const out = { connector: { [connector]: { ...options, replace: true } } };
  const isFile = connector === "file" || connector === "s3";
  for (const [night, types] of edits.entries()) {
    const all = Object.entries(stories).map(([name, story]) => {
      const [cell, kind, word] = story.split(" | ")[night]!.split(" ");
      return { name, cell: cell!, kind: kind!, word };
    });
    const given = all.filter(({ cell }) => cell !== "-");
    folder.write(
      "in.csv",
      `${given.map((it) => it.name)}\n${given.map((it) => it.cell)}\n`,
    )
      .pipeline({
        read: { connector: { file: { path: "in.csv", types } } },
        out,
      });
    const { warnings } = await folder.once() as { warnings: unknown[] };
    const said = warnings.map((each) => JSON.stringify(each));
    const found = new Map((await typesOf()).map((row) => {
      const [name, type = ""] = row.split(/ (.*)/);
      return [name, kinds.find(([, form]) => form.test(type))?.[0] ?? type];
    }));
    // A file has only the columns of its run, and SQLite stores times as text.
    const shown = isFile ? given : all;
    assertEquals(
      shown.map(({ name }) =>
        [name, found.get(name), ...saidOf(name, said)].join(" ")
      ),
      shown.map(({ name, kind, word }) => {
        const isTime = connector === "sqlite" && /stamp|date/.test(kind);
        const isSaid = word && !isTime && !(isFile && word === "NULL");
        return [
          name,
          isTime || kind === "null" ? "text" : kind,
          ...isSaid ? [word] : [],
        ].join(" ");
      }),
      `night ${night + 1}`,
    );
  }
}

export function nightlyTable(db: Database): NightlyTarget {
  const query = db.connector === "sqlite"
    ? "select name, type from pragma_table_info('nights')"
    : "select column_name, data_type from information_schema.columns where table_name = 'nights'";
  return {
    connector: db.connector,
    options: { ...db.options, table: "nights", create: true },
    types: () => db.rows(query),
  };
}
