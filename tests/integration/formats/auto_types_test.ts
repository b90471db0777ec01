/**
 * Random tables, as people in several countries save them, reach the target as the clean table does.
 * `SEED` chooses other tables.
 */
import { DatabaseSync } from "node:sqlite";
import { assertEquals, assertMatch } from "@std/assert";
import type { Random } from "../../../lib/base/random.ts";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import { offersOf } from "../../fixtures/formats/typed_source.ts";
import { CopyFolder } from "../../fixtures/process/copy_folder.ts";
import { runInProcess } from "../../fixtures/process/in_process.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { until } from "../../fixtures/time/until.ts";
import { file, rowsIn, table } from "./sqlite_loads.ts";

const seed = Number(Deno.env.get("SEED") ?? 1);
const store = {
  connector: {
    sqlite: { path: "out.db", table: "t", create: true, replace: true },
  },
};

interface Row {
  readonly id: number;
  readonly people: number | null;
  readonly amount: number | null;
  readonly day: string | null;
  readonly code: string;
  readonly country: string;
}

/** The first row leaves one reading for the numbers and the dates. */
function tableOf(random: Random): Row[] {
  const below = (max: number): number => Math.floor(random() * max);
  const orNull = <T>(value: T): T | null => below(5) === 0 ? null : value;
  const first = { people: 12_500, amount: 0.25, day: "2024-01-31" };
  return Array.from({ length: 2 + below(40) }, (_, id) => ({
    id,
    people: orNull(below(10 ** below(8))),
    amount: orNull((below(10 ** below(9)) - 5_000) / 100),
    day: orNull(new Date(below(30_000) * 864e5).toISOString().slice(0, 10)),
    code: `0${below(1_000)}`,
    country: id === 0 ? "DE" : ["NA", "US", "FR"][below(3)]!,
    ...id === 0 && first,
  }));
}

function saved(rows: readonly Row[], locale: string, random: Random): string {
  const pick = <T>(...all: T[]): T => all[Math.floor(random() * all.length)]!;
  const number = (digits: number) =>
    new Intl.NumberFormat(locale, { minimumFractionDigits: digits });
  const people = number(0), amount = number(2);
  const month = pick("2-digit", "numeric") as "numeric";
  const form = { year: "numeric", month, day: month, timeZone: "UTC" } as const;
  const day = new Intl.DateTimeFormat(locale, form);
  const missing = pick("", "NA", "n/a", "-", "NULL", "#N/A");
  const delimiter = amount.format(0.5).includes(",") ? ";" : pick(",", "\t");
  return [
    Object.keys(rows[0]!),
    ...rows.map((row) => [
      `${row.id}`,
      row.people === null ? missing : people.format(row.people),
      row.amount === null ? missing : amount.format(row.amount),
      row.day === null ? missing : day.format(new Date(row.day)),
      row.code,
      row.country,
    ]),
  ].map((cells) =>
    cells.map((cell) => cell.includes(delimiter) ? `"${cell}"` : cell)
      .join(delimiter)
  ).join(pick("\n", "\r\n"));
}

Deno.test(`SEED=${seed}: tables of several locales arrive as typed, also in a second run`, async () => {
  const random = seededRandom(seed);
  const locales = ["en-US", "en-GB", "de-DE", "de-CH", "fr-FR", "sv-SE", "ja"];
  const sources = Object.fromEntries(
    locales.map((id) => [id, file({ path: `${id}.csv`, types: "auto" })]),
  );
  using folder = new OnceFolder().pipeline(
    { ...sources, store },
    { edges: locales.map((id) => `${id} -> store`) },
  );
  for (const run of ["first", "second"]) {
    const all = locales.flatMap((locale, k) => {
      const rows = tableOf(random)
        .map((row) => ({ ...row, id: 100 * k + row.id }));
      folder.write(`${locale}.csv`, saved(rows, locale, random));
      return rows;
    });
    const { warnings } = await folder.once();
    using database = new DatabaseSync(`${folder.path}/out.db`);
    const found = database.prepare("select * from t order by id").all();
    assertEquals([found.map((row) => ({ ...row })), warnings], [all, []], run);
  }
});

Deno.test("once and peek warn of an ambiguous column, and the line of the warning mends it", async () => {
  const load = (types?: unknown) =>
    folder.pipeline({ read: file({ path: "in.csv", types }), store }).once();
  using folder = new OnceFolder()
    .write("in.csv", "n,day\n9.9,01/02/2024\nNA,03/02/2024\n");
  const warnings = (await load()).warnings as string[];
  assertEquals(rowsIn(folder, "n, day")[1], "NULL,'03/02/2024'");
  assertEquals(warnings.length, 1);
  assertMatch(
    (await folder.run("peek p.yaml")).stderr,
    /Warning: Column "day"/,
  );
  const [dayFirst] = offersOf(warnings[0]!.replace(/ stage=.*/, ""));
  assertEquals((await load(dayFirst)).warnings, []);
  assertEquals(rowsIn(folder, "n, day"), [
    "9.9,'2024-02-01'",
    "NULL,'2024-02-03'",
  ]);
  assertEquals((await load({ ...Object(dayFirst), n: "text" })).warnings, [
    'Column got another type, because of "types" stage=p/store table=t column=n type=TEXT was=REAL',
  ]);
});

Deno.test("a pipe gets the first NA and the first thousands after its sample", async () => {
  const rows = `7;0,5;${"x".repeat(1_000)}\n`.repeat(600);
  using folder = new OnceFolder()
    .pipeline({ read: file({ path: "-", types: "auto" }), store })
    .write("in.csv", `n;share;note\n${rows}1.200;NA;NA\n`);
  const { stderr } = await folder.script("cat in.csv | conveyor once p.yaml");
  assertMatch(
    stderr,
    /"n" has .*"\." between thousands; column "share" .*"NA"/,
  );
  assertEquals(rowsIn(folder, "n, share, note")[0], "1200,NULL,'NA'");
});

Deno.test("a router that restarts inside a file reads its rest as it has read its start", async () => {
  using folder = new OnceFolder()
    .pipeline(
      { read: file({ path: "in.csv", types: "auto" }), store: table },
      { enabled: true },
    )
    .write("in.csv", "id;n;day\n1;9,5;31/01/2024\n");
  const serve = "serve --listen-addr 127.0.0.1:0 --http-addr off --data-dir d";
  for (const id of [1, 2]) {
    await using router = folder.start(serve);
    const url = await router.url();
    assertEquals((await folder.run(`apply -f p.yaml --router ${url}`)).code, 0);
    await until(() => hasRow(id));
    router.signal("SIGTERM");
    await router.ended();
    if (id === 1) folder.write("in.csv", "2;1.200;01/02/2024\n", true);
  }
  assertEquals(rowsIn(folder, "n, day"), [
    "1200.0,'2024-02-01'",
    "9.5,'2024-01-31'",
  ]);

  function hasRow(id: number): boolean {
    try {
      return rowsIn(folder, "id").includes(`${id}`);
    } catch {
      // The table is not there yet.
      return false;
    }
  }
});

Deno.test("a replay refuses a line that only the rest of its file could decide", async () => {
  const stages = (types: unknown) => (
    { read: file({ path: "in.csv", types }), store: table }
  );
  using folder = new OnceFolder().pipeline(stages("auto"))
    .write("in.csv", "id,day\n1,31/01/2024\n2,01/02/2024,x\n");
  await folder.run("once p.yaml");
  const letters = folder.names().find((name) => name.includes("refused"))!;
  folder.edit(letters, "2024,x", "2024");
  const { stderr } = await folder.run(`once p.yaml --replay ${letters}`);
  assertMatch(stderr, /needs a rule in "types" for "day"/);
  const day = { type: "date", format: "%d/%m/%Y" };
  await folder.pipeline(stages({ "*": "auto", day })).once(
    `--replay ${letters}`,
  );
  assertEquals(rowsIn(folder, "id, day"), ["1,'2024-01-31'", "2,'2024-02-01'"]);
});

Deno.test("a replayed line of JSON gets the dates of its file", async () => {
  const types = { "*": "auto", id: "integer" };
  const lines = [
    '1,"day":"31/01/2024"}',
    '"x","day":"01/02/2024"}',
    '3,"day":"30/01/2024"',
  ];
  using folder = new OnceFolder()
    .pipeline({ read: file({ path: "in.jsonl", types }), store: table })
    .write("in.jsonl", lines.map((line) => `{"id":${line}\n`).join(""));
  await folder.run("once p.yaml");
  const letters = folder.names().find((name) => name.includes("refused"))!;
  folder.edit(letters, '\\"x\\",', "2,");
  folder.edit(letters, '30/01/2024\\"', '30/01/2024\\"}');
  await folder.once(`--replay ${letters}`);
  assertEquals(rowsIn(folder, "id, day"), [
    "1,'2024-01-31'",
    "2,'2024-02-01'",
    "3,'2024-01-30'",
  ]);
});

Deno.test("copy judges the mixed columns of SQLite, in a table and in a query", async () => {
  using folder = new CopyFolder();
  const copy = (...words: string[]) =>
    runInProcess("conveyor", ["copy", ...words], { cwd: folder.path });
  folder.rows("in.db", "create table t (price real, day date, code text)");
  folder.rows(
    "in.db",
    "insert into t values (9.0, '31/01/2024', '7'), ('', '', 'NA')",
  );
  for (const rows of [[], ["--query", "select * from t"]]) {
    const words = ["in.db", "out.db", "--table", "t", "--replace", ...rows];
    await copy(...words);
    assertEquals(rowsIn(folder, "price, day, code"), [
      "'','','NA'",
      "9.0,'31/01/2024','7'",
    ]);
    const judged = await copy(...words, "--types", "auto");
    assertMatch(judged.stderr, /"price" has "" for NULL/);
    assertEquals(rowsIn(folder, "price, day, code"), [
      "9.0,'2024-01-31','7'",
      "NULL,NULL,'NA'",
    ]);
    const { stderr } = await copy(...words, "--types", "code: integer");
    assertMatch(stderr, /Row 2 does not fit "types": the column "code"/);
  }
  const rule = "code: { type: integer, nulls: [NA] }";
  await copy("in.db", "all.db", "--tables", "*", "--types", rule);
  assertEquals(folder.rows("all.db", "select code from t"), [[7], [null]]);
  await copy("in.db", "t.jsonl", "--table", "t");
  assertMatch(
    folder.lines("t.jsonl").join(),
    /"31\/01\/2024".*,\{"price":"","day":""/,
  );
  folder.write("n.jsonl", '{"a":{"n":1}}\n{"a":{"n":2}}\n{"a":{"n":"-"}}\n');
  const { stderr } = await copy("n.jsonl", "out.db", "--flatten");
  assertMatch(stderr, /column "a__n" has "-" for NULL/);
  assertEquals(folder.rows("out.db", "select max(a__n) from n"), [[2]]);

  folder.write("w.jsonl", '{"p":9.9}\n{"p":"soon"}\n{"p":55.9}\n');
  await copy("w.jsonl", "w.parquet");
  await copy("w.jsonl", "w.db");
  const mended = await copy(
    "w.jsonl",
    "w.parquet",
    "--replace",
    "--types",
    "p: { type: decimal, nulls: [soon] }",
  );
  assertMatch(mended.stderr, /^p +(double|numeric)/m);
  folder.write("w.jsonl", '{"p":9.9}\n{"p":55.9}\n');
  const corrected = await copy("w.jsonl", "w.db", "--replace");
  assertMatch(corrected.stderr, /Column stays text, although/);
});
