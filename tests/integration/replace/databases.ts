/** The interface of a database whose tables `replace` can replace, and SQLite behind it. */
import { sqliteSink } from "../../../lib/connectors/sqlite/definition.ts";
import { advised, type Problem } from "../../../lib/base/problem.ts";
import { driver as sqliteDriver } from "../../../lib/connectors/sqlite/sink_driver.ts";
import type {
  SinkDriver,
  Writer,
} from "../../../lib/connectors/shared/contract/contract.ts";
import type { Spec } from "../../../lib/connectors/shared/contract/definition.ts";
import { batchOf } from "../../fixtures/drivers/batches.ts";
import {
  bytesOf,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { SqliteFile } from "../sqlite/file.ts";

export interface Database extends AsyncDisposable {
  readonly connector: "postgres" | "mysql" | "sqlite";
  /** The options that name the database. */
  readonly options: object;
  /** The definition of a column that numbers its rows. */
  readonly idColumn: string;
  run(statements: string): Promise<unknown>;
  /** Each row as its values with spaces between them. */
  rows(query: string): Promise<string[]>;
  drafts(): Promise<string[]>;
  /** Checks the options as `once` does, and opens a sink with `replace`. */
  open(options: object): Promise<Writer>;
}

export function startSqlite(): Promise<Database> {
  const file = new SqliteFile(), options = { path: file.path };
  file.exec("pragma journal_mode = wal");
  const rows = (query: string) =>
    Promise.resolve(file.values(query).map(rowText));
  return Promise.resolve({
    connector: "sqlite",
    options,
    idColumn: "id integer not null primary key autoincrement",
    run: (statements) => Promise.resolve(file.exec(statements)),
    rows,
    drafts: async () => [
      ...await rows(
        "select name from sqlite_schema where name glob '_conv*' and type = 'table'",
      ),
      ...Array.from(Deno.readDirSync(file.folder), ({ name }) => name)
        .filter((name) => name.includes("_conv")),
    ],
    open: (own) => open(sqliteSink, sqliteDriver, { ...options, ...own }),
    [Symbol.asyncDispose]: () => Promise.resolve(file[Symbol.dispose]()),
  });
}

export function rowText(values: readonly unknown[]): string {
  return values.map(String).join(" ");
}

/** The warnings of all sinks that `open` has opened. */
export const warnings: string[] = [];

export async function open<T>(
  spec: Spec<T>,
  driver: SinkDriver<T>,
  given: object,
): Promise<Writer> {
  const options = optionsOf(spec, { replace: true, ...given });
  await driver.check!(options, stageOf());
  const stage = stageOf();
  const warn = (text: string, fields?: object, problem?: Problem) =>
    void warnings.push(
      `${advised(text, problem?.advice)} ${Deno.inspect(fields)}`,
    );
  return await driver.open(options, { ...stage, log: { ...stage.log, warn } });
}

/** Returns the errors of the records that the sink refuses. */
export async function write(
  writer: Writer,
  records: readonly object[],
): Promise<string[]> {
  const failures = await writer.write(
    batchOf(
      records.map((each) => ({ payload: bytesOf(JSON.stringify(each)) })),
    ),
    {
      timeoutMs: 60_000,
      deadlineMs: performance.now() + 60_000,
      signal: new AbortController().signal,
    },
  );
  return failures.map(({ error }) => `${error?.message}`);
}

/** One run: fills the draft of each table, and swaps all. */
export async function replace(
  database: Database,
  tables: Readonly<Record<string, readonly object[]>>,
  options: object = {},
): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const writers = [], drafts = [];
  for (const [table, records] of Object.entries(tables)) {
    const writer = await database.open({ table, ...options });
    stack.defer(async () => await writer.close!());
    const [refusal] = await write(writer, records);
    if (refusal) throw new Error(`A dead letter: ${refusal}`);
    writers.push(writer);
    drafts.push(await writer.draft!(records.length));
  }
  if (!await writers[0]!.swap!(drafts)) throw new Error("A table is locked");
}
