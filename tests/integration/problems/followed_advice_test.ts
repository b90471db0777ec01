/**
 * Goal: advice that names an option works. Method: provoke a problem, take the option from the report of `once` or
 * the flag from the text of `copy`, run again, and read the target.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { parse, stringify } from "yaml";
import type { OnceResult, Problem } from "../../../mod.ts";
import { ConveyorError, runOnce } from "../../../mod.ts";
import { rowsXml, workbookOf } from "../../fixtures/formats/zips.ts";
import { CopyFolder } from "../../fixtures/process/copy_folder.ts";
import { runInProcess } from "../../fixtures/process/in_process.ts";

interface Trial {
  readonly kind: Problem["kind"];
  readonly option: string;
  readonly files?: Record<string, string | Uint8Array>;
  /** Statements for `a.db`. */
  readonly sql?: readonly string[];
  readonly copy: string;
  /** Copies that prepare the target, and that read it afterwards. */
  readonly before?: string;
  readonly after?: string;
  /** The user's value, if the advice has none. */
  readonly chosen?: string;
  /** The start of the advised flag. */
  readonly flag: string;
  /** The lines of `out.jsonl` or `out.csv`, or the rows of the table `t` in `a.db`. */
  readonly arrived: readonly unknown[];
}

const sparkFile = "part-0-0a1b2c3d-0a1b-0a1b-0a1b-0a1b2c3d4e5f.csv";

const trials: readonly Trial[] = [{
  kind: "guess",
  option: "types",
  files: { "in.csv": "day\n01/02/2024\n" },
  copy: "in.csv out.jsonl",
  flag: "--types",
  arrived: ['{"day":"2024-02-01"}'],
}, {
  kind: "guess",
  option: "quote_escape",
  files: { [sparkFile]: 'a,b\n"x\\\\y",1\n' },
  copy: `${sparkFile} out.jsonl`,
  flag: "--read",
  arrived: ['{"a":"x\\\\\\\\y","b":1}'],
}, {
  kind: "guess",
  option: "records_at",
  files: { "in.json": '{"count":2,"data":{"towns":[{"n":1},{"n":2}]}}\n' },
  copy: "in.json out.jsonl",
  chosen: "data.towns",
  flag: "--records-at",
  arrived: ['{"n":1}', '{"n":2}'],
}, {
  kind: "guess",
  option: "skip_lines",
  files: {
    "in.xlsx": workbookOf({ a: rowsXml(["Sales"], ["a", "b"], ["x", "y"]) }),
  },
  copy: "in.xlsx out.jsonl",
  chosen: "1",
  flag: "--skip-lines",
  arrived: ['{"a":"x","b":"y"}'],
}, {
  kind: "changed_values",
  option: "rewrite",
  files: { "old.csv": "a\n1\n", "in.csv": "a,b\n1,2\n" },
  before: "old.csv lake/ --format parquet",
  copy: "in.csv lake/ --format parquet --append --write rewrite:\tfalse",
  after: "lake/ out.jsonl",
  flag: "--write",
  arrived: ['{"a":1,"b":null}', '{"a":1,"b":2}'],
}, {
  kind: "changed_values",
  option: "escape_formulas",
  files: { "in.csv": "n\n=1\n" },
  copy: "in.csv out.csv",
  flag: "--write",
  arrived: ["n", "=1"],
}, {
  kind: "changed_values",
  option: "columns",
  files: { "in.csv": "id,name\n1,Ada\n" },
  copy: "in.csv out.csv --write columns:\t[id,nmae]",
  chosen: "[id, name]",
  flag: "--write",
  arrived: ["id,name", "1,Ada"],
}, {
  kind: "has_rows",
  option: "require_empty",
  files: { "in.csv": "n\n2\n" },
  sql: ["create table t (n integer)", "insert into t values (1)"],
  copy: "in.csv a.db --table t",
  flag: "--append",
  arrived: [[1], [2]],
}, {
  kind: "has_rows",
  option: "replace",
  files: { "in.csv": "n\n2\n", "out.csv": "n\n1\n" },
  copy: "in.csv out.csv",
  flag: "--replace",
  arrived: ["n", "2"],
}, {
  kind: "needs_repair",
  option: "create",
  files: { "in.csv": "n\n2\n" },
  sql: ["create table other (n)"],
  copy: "in.csv a.db --table t --append --write create:\tfalse",
  flag: "--write",
  arrived: [[2]],
}];

function prepared({ files = {}, sql = [] }: Partial<Trial>): CopyFolder {
  const folder = new CopyFolder();
  for (const [name, data] of Object.entries(files)) {
    Deno.writeFileSync(`${folder.path}/${name}`, Buffer.from(data));
  }
  for (const each of sql) folder.rows("a.db", each);
  return folder;
}

/** A tab in `line` stands for a space inside a word. */
function copy({ path }: CopyFolder, line: string, ...more: string[]) {
  const words = line.split(" ").map((word) => word.replaceAll("\t", " "));
  return runInProcess("conveyor", ["copy", ...words, ...more], { cwd: path });
}

function arrived(folder: CopyFolder): unknown[] {
  const file = folder.names().find((name) => name.startsWith("out."));
  return file ? folder.lines(file) : folder.rows("a.db", "select * from t");
}

/** The problems of a pipeline's run, or of its refusal. */
async function problemsOf(
  { path }: CopyFolder,
  text: string,
): Promise<readonly Problem[]> {
  const home = Deno.cwd();
  Deno.chdir(path);
  try {
    return (await runOnce(text, { onWarning: () => {} })).problems ?? [];
  } catch (error) {
    assert(error instanceof ConveyorError && error.problem, `${error}`);
    return [error.problem];
  } finally {
    Deno.chdir(home);
  }
}

/** The pipeline of `--print`, with the advised values up to that of the trial. */
function advisedPipeline(
  printed: string,
  { stage, advice = [] }: Problem,
  trial: Trial,
): string {
  const pipeline = parse(printed);
  const { connector } = pipeline.stages.find(({ id }: { id: string }) =>
    id === stage
  );
  const [options] = Object.values<Record<string, unknown>>(connector);
  for (const { option, value } of advice) {
    options![option] = value ?? parse(trial.chosen!);
    if (option === trial.option) break;
  }
  return stringify(pipeline);
}

for (const trial of trials) {
  Deno.test(`the advice of "${trial.option}" works in a pipeline file and as a flag`, async () => {
    using first = prepared(trial),
      ofFile = prepared(trial),
      ofFlag = prepared(trial);
    for (const each of [first, ofFile, ofFlag]) {
      if (trial.before) await copy(each, trial.before);
    }
    const assertArrived = async (folder: CopyFolder) => {
      if (trial.after) await copy(folder, trial.after);
      assertEquals(arrived(folder).toSorted(), trial.arrived.toSorted());
    };
    const printed = (await copy(first, trial.copy, "--print")).stdout;
    const { stdout, stderr } = await copy(first, `${trial.copy} -o json`);
    // A run that cannot start has no report.
    const problems: readonly Problem[] = stdout
      ? JSON.parse(stdout).problems
      : await problemsOf(first, printed);
    const problem = problems?.find(({ advice }) =>
      advice?.some(({ option }) => option === trial.option)
    );
    assertEquals(problem?.kind, trial.kind, stderr);
    assertEquals(
      await problemsOf(ofFile, advisedPipeline(printed, problem!, trial)),
      [],
    );
    await assertArrived(ofFile);

    const [, flag, value] =
      new RegExp(`(${trial.flag})(?: '(.*?)')?`).exec(stderr) ?? [];
    assert(flag, stderr);
    const given = value?.replace("…", trial.chosen!) ?? trial.chosen;
    const again = await copy(ofFlag, trial.copy, flag, ...given ? [given] : []);
    assert(again.code === 0 && !again.stderr.includes("Warning"), again.stderr);
    await assertArrived(ofFlag);
  });
}

Deno.test('the advice of "format" works in a pipeline file, and as a flag of peek', async () => {
  const table = Buffer.from("\ufeffa\tb\n1\t2\n", "utf16le");
  using folder = prepared({ files: { "in.txt": table } });
  const load = (more = {}) =>
    folder.pipeline({
      read: { connector: { file: { path: "in.txt", ...more } } },
      write: {
        connector: { file: { path: "out.txt", format: "text", replace: true } },
      },
    });
  const peek = (...words: string[]) =>
    runInProcess("conveyor", ["peek", "p.yaml", ...words], {
      cwd: folder.path,
    });
  const { problems } = await load().once() as unknown as OnceResult;
  const [, given] = /--format (\w+)/.exec((await peek()).stderr)!;
  assertMatch((await peek("--format", given!)).stdout, /^a\sb\n1\s2\n/);
  const { option, value } = problems![0]!.advice![0]!;
  await load({ [option]: value }).once();
  assertEquals(arrived(folder), ["a\tb", "1\t2"]);
});

Deno.test('the advice of "dead_letter.max_records" works in the pipeline of --print', async () => {
  using folder = prepared({ files: { "in.jsonl": "a\nb\nc\n[1]\n" } });
  const { stdout } = await copy(folder, "in.jsonl out.jsonl --append --print");
  const pipeline = { ...parse(stdout), dead_letter: { max_records: 1 } };
  const { kind, advice } = (await problemsOf(folder, stringify(pipeline))).at(
    -1,
  )!;
  assertEquals([kind, advice![0]!.of], ["dead_letters_full", "pipeline"]);
  const [group, name] = advice![0]!.option.split(".");
  pipeline[group!][name!] = 3;
  const left = await problemsOf(folder, stringify(pipeline));
  assert(left.every(({ kind }) => kind !== "dead_letters_full"));
  assertEquals(arrived(folder).at(-1), "[1]");
});

Deno.test("short rows and titles are refused with one flag that loads them", async () => {
  const table = "id,n,v\n1,a,2\n2,b,3\n";
  const files = [
    [`${table}3,c\n`, `${table}3,c,`],
    [`Sales, all regions\n\n${table}`, table],
    [`Region,North,\n${table}3,c,4\n`, `${table}3,c,4`],
  ] as const;
  for (const [text, expected] of files) {
    using folder = prepared({ files: { "t.csv": text } });
    const { stderr } = await copy(folder, "t.csv a.db");
    const [, flag, value] = /set (--read|--skip-lines) '?(\d+|[^']+)/.exec(
      stderr,
    )!;
    const again = await copy(folder, "t.csv out.csv", flag!, value!);
    assertEquals(
      [again.code, arrived(folder).join("\n")],
      [0, expected.trim()],
      stderr,
    );
  }
});

Deno.test("an append turns no column into text, and each flag that it names works", async () => {
  const files = {
    "first.csv": "id;n\n1;1.234,50\n",
    "short.csv": "id,n\n2,1.234\n",
    "word.jsonl": '{"id":3,"n":"soon"}\n{"id":4,"n":2.5}\n',
  };
  for (const target of ["a.db --table t", "a.parquet"]) {
    using folder = prepared({ files });
    const append = (file: string, ...more: string[]) =>
      copy(folder, `${file} ${target} --append`, ...more);
    const values = async () => {
      await copy(folder, `${target} out.jsonl --replace`);
      return folder.lines("out.jsonl").map((line) => JSON.parse(line).n);
    };
    await append("first.csv");
    const short = await append("short.csv");
    const [, rule] = / or --types '(.*?)'/.exec(short.stderr)!;
    const [letters] = /copy-refused\S*jsonl/.exec(short.stderr)!;
    await append("short.csv", "--types", rule!, "--replay", letters);
    const word = await append("word.jsonl");
    assertEquals(await values(), [1234.5, 1234, 2.5], target);
    const [, given] = /--write '(.*?)'/.exec(word.stderr)!;
    await append("word.jsonl", "--write", given!);
    assertEquals((await values())![3], "soon");
  }
});

Deno.test("the reason of a refused record names a flag that works", async () => {
  using folder = prepared({
    files: { "in.jsonl": Buffer.from('{"n":"\xe9","more":1}\n', "latin1") },
    sql: ["create table t (n text)"],
  });
  const peek = await runInProcess("conveyor", [
    "peek",
    "in.jsonl",
    "--encoding=utf-8",
  ], {
    cwd: folder.path,
  });
  assertMatch(peek.stderr, /is not valid utf-8; set --encoding windows-1252/);
  const line =
    "in.jsonl a.db --table t --append --write create:\tfalse,unknown_fields:\tdead_letter";
  const wrong = await copy(folder, line, "--encoding=utf-8");
  assertMatch(wrong.stderr, /; set --encoding windows-1252/);
  const readable = `${line} --encoding windows-1252`;
  const [, given] = /or set --write '(.*?)'/.exec(
    (await copy(folder, readable)).stderr,
  )!;
  await copy(folder, readable, "--write", given!);
  assertEquals(arrived(folder), [["é"]]);
});

Deno.test("copy shows the placeholders that it advises, and the flag for the source", async () => {
  using folder = prepared({
    sql: [
      "create table a (n)",
      "create table b (n)",
      "insert into a values (1)",
      "insert into b values (2)",
    ],
  });
  const line = "a.db b.db --tables * --write table:\tt";
  const { stderr } = await copy(folder, line);
  assertMatch(
    stderr,
    /Put \{\{metadata.schema\}\} and \{\{metadata.table\}\} into its name.* --read 'exclude: …'/,
  );
  await copy(folder, line, "--read", "exclude: [b]");
  assertEquals(folder.rows("b.db", "select * from t"), [[1]]);
});

Deno.test("copy takes no name of a file or a column for advice", async () => {
  const column = "skip_lines: 2 stage=write";
  using folder = prepared({
    files: { "{{metadata.table}}.csv": `${column}\n1\ntwo\n` },
  });
  const types = stringify({ [column]: "integer" });
  const { stderr } = await copy(folder, "*.csv a.db --table t --types", types);
  assert(
    stderr.includes(column) && stderr.includes("{{metadata.table}}.csv"),
    stderr,
  );
  assert(!stderr.includes("--skip-lines 2"), stderr);
});

Deno.test("once -o json shows the kind, the stage and the advice of a warning", async () => {
  using folder = prepared({ files: { "in.csv": "n\n=1\n" } });
  folder.write("p.yaml", (await copy(folder, "in.csv out.csv --print")).stdout);
  const { problems, warnings } = await folder.once() as unknown as OnceResult;
  assertEquals(problems, [{
    message: warnings[0]!,
    kind: "changed_values",
    stage: "write",
    advice: [{
      intro: "If no spreadsheet opens them, set",
      of: "sink",
      option: "escape_formulas",
      value: false,
    }],
  }]);
  assertMatch(warnings[0]!, /opens them, set escape_formulas: false stage=/);
});

Deno.test('the advice of "tables" works, and --table only names the table in a database', async () => {
  using folder = prepared({
    files: {
      "a.csv": "n\n1\n",
      "b.csv": "m\nx\n",
      "a2.csv": "n\n2\n",
      "in.xlsx": workbookOf({ a: rowsXml(["n"], [1]), b: rowsXml(["m"], [2]) }),
    },
  });
  const rows = (file: string, table: string) =>
    folder.rows(file, `select * from ${table} order by 1`);
  const { stderr } = await copy(folder, "*.csv all.db --table t");
  await copy(
    folder,
    "*.csv set.db",
    .../(--tables) '(.*?)'/.exec(stderr)!.slice(1),
  );
  assertEquals([rows("set.db", "a"), rows("set.db", "b")], [[[1]], [["x"]]]);
  await copy(folder, "*.csv one.db --table a");
  assertEquals(rows("one.db", "a"), [[null, "x"], [1, null], [2, null]]);
  const book = await copy(folder, "in.xlsx book.db --table b");
  assertEquals(book.code, 1);
  assertMatch(book.stderr, /several sheets with data/);
  assertEquals(rows("book.db", "sqlite_schema"), []);
  const advised = /(--tables) (\w+) in its place/.exec(book.stderr)!.slice(1);
  await copy(folder, "in.xlsx named.db", ...advised);
  assertEquals(rows("named.db", "b"), [[2]]);
  // Each table of an append is read with the types of its own target.
  folder.write("a.csv", "n\nNA\n").write("b.csv", "m\nNA\n");
  await copy(folder, "*.csv set.db --tables a,b --append");
  assertEquals(
    [rows("set.db", "a"), rows("set.db", "b")],
    [[[null], [1]], [["NA"], ["x"]]],
  );
});
