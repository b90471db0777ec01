/**
 * One user, one source, and a table that the user owns. Each night the source changes, and `once` runs, or is killed
 * after a write. The user takes the first step of each refusal, and replays dead letters a night later, when newer rows
 * have arrived. A failure without a known step fails the story.
 */
import { assertEquals, fail } from "@std/assert";
import { inTime } from "../../../lib/base/pause.ts";
import type { Random } from "../../../lib/base/random.ts";
import { runInProcess } from "../../fixtures/process/in_process.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import { until } from "../../fixtures/time/until.ts";
import type { Database } from "../replace/databases.ts";
import { Shop, type SourceKind } from "./shop.ts";

const nights = 5;
const changesMax = 7;
const killShare = 0.25;
/** Runs after the last night. Each can ask for one more step. */
const lastRunsMax = 20;
/** The exit code that advises another run. */
const temporaryFailure = 69;
const once = "once p.yaml --data-dir state --wait 2s";

export class Story implements AsyncDisposable {
  readonly diary: string[] = [];
  readonly steps: string[] = [];
  readonly #folder = new OnceFolder();
  readonly #random: Random;
  readonly #shop: Shop;
  readonly #target: Database;
  /** The columns that the user has added to the table. */
  readonly #added = new Set<string>();
  #dropsDeletes = false;

  constructor(
    seed: number,
    kind: SourceKind,
    source: Database,
    target: Database,
  ) {
    this.#random = seededRandom(seed);
    this.#shop = new Shop(source, kind, this.#random);
    this.#target = target;
  }

  async play(): Promise<void> {
    await this.#shop.create();
    await this.#target.run("drop table if exists report");
    await this.#target.run(
      "create table report (id int primary key, total int, changed int)",
    );
    this.#writePipeline();
    for (let night = 0; night <= nights; night++) {
      const changes = night === 0
        ? 0
        : 1 + Math.floor(this.#random() * changesMax);
      for (let n = 0; n < changes; n++) {
        this.diary.push(await this.#shop.change());
      }
      if (this.#shop.kind === "exports") await this.#export();
      const isKilled = this.#random() < killShare && night > 0;
      await (isKilled ? this.#kill() : this.#run());
    }
    for (let runs = 0; !await this.#run(); runs++) {
      if (runs === lastRunsMax) fail("The steps lead to no end");
    }
    await this.#compare();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#folder[Symbol.dispose]();
    const { db } = this.#shop;
    await until(async () => {
      await db.run(
        "select pg_drop_replication_slot(slot_name) from pg_replication_slots where not active",
      );
      return (await db.rows("select 1 from pg_replication_slots")).length === 0;
    });
  }

  #writePipeline(): void {
    const { kind, db } = this.#shop;
    const sources = {
      changes: {
        postgres: { ...db.options, tables: ["orders"], existing_rows: true },
      },
      query: {
        postgres: {
          ...db.options,
          query: "table orders",
          cursor: "changed",
          key: ["id"],
        },
      },
      exports: { file: { path: "orders.csv" } },
    };
    const drop = this.#dropsDeletes ? "!json.after ? null : " : "";
    const row = {
      function: `export default ({ json }) => ${drop}({ json: json.after })`,
    };
    const { connector, options } = this.#target;
    this.#folder.pipeline({
      read: { connector: sources[kind] },
      ...kind === "changes" && { row },
      save: {
        connector: {
          [connector]: { ...options, table: "report", on_conflict: "update" },
        },
      },
    });
  }

  /** An export overwrites the last one, or takes its place by a rename. */
  async #export(): Promise<void> {
    const name = this.#random() < 0.5 ? "orders.csv" : "new.tmp";
    const { path } = this.#folder.write(name, await this.#shop.csv());
    Deno.renameSync(`${path}/${name}`, `${path}/orders.csv`);
    this.diary.push(`export to ${name}`);
  }

  /** True if the run has left nothing to do. */
  async #run(): Promise<boolean> {
    const { code, printed } = await this.#command(once);
    if (code === 0) return true;
    if (code === temporaryFailure || await this.#takeStep(printed)) {
      return false;
    }
    const replay = /^To replay them.*?: conveyor (.*)/m.exec(printed)?.[1] ??
      fail(`The user finds no new step in:\n${printed}`);
    this.steps.push("replay");
    const ended = await this.#command(replay);
    if (ended.code !== 0) await this.#takeStep(ended.printed);
    return false;
  }

  /** False if the text has no step that the user has not taken. */
  async #takeStep(printed: string): Promise<boolean> {
    const column = printed.matchAll(
      /The field "(\w+)" has no column.*Add the column/g,
    )
      .map(([, name]) => name!).find((name) => !this.#added.has(name));
    if (column) {
      this.#added.add(column);
      this.steps.push(`add ${column}`);
      await this.#target.run(`alter table report add ${column} text`);
      return true;
    }
    if (this.#dropsDeletes || !printed.includes("Let the function drop it")) {
      return false;
    }
    this.#dropsDeletes = true;
    this.steps.push("drop deletes");
    this.#writePipeline();
    return true;
  }

  async #command(line: string): Promise<{ code: number; printed: string }> {
    const { code, stdout, stderr } = await runInProcess(
      "conveyor",
      line.split(" "),
      { cwd: this.#folder.path },
    );
    this.diary.push(`${line}: exit ${code}`, ...code === 0 ? [] : [stderr]);
    return { code, printed: stdout + stderr };
  }

  /** Kills a run as soon as the table changes, which is usually before its cursor is stored. The user reads nothing of it. */
  async #kill(): Promise<void> {
    const content = async () =>
      `${await this.#target.rows("select * from report order by id")}`;
    const before = await content();
    await using run = this.#folder.start(once);
    const ended = run.ended().then(() => true);
    while (!await inTime(20, ended) && await content() === before);
    this.diary.push("kill");
    this.steps.push("kill");
  }

  /** A column that the table lacks counts as NULL. */
  async #compare(): Promise<void> {
    const { db, columns, mayStay } = this.#shop;
    const own = columns.map((name) => this.#added.has(name) ? name : "null");
    const query = (table: string, more: readonly string[]) =>
      `select ${["id", "total", "changed", ...more]} from ${table} order by id`;
    const model = await db.rows(query("orders", columns));
    const idOf = (row: string) => row.split(" ")[0]!;
    const ids = model.map(idOf);
    const stored = (await this.#target.rows(query("report", own)))
      .filter((row) => ids.includes(idOf(row)) || !mayStay.has(idOf(row)));
    assertEquals(stored, model);
  }
}
