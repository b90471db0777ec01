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
import { Model, needsCopy } from "./model.ts";
import { type Row, Shop } from "./shop.ts";
import { type Setting, User } from "./user.ts";

const nights = 5;
const changesMax = 7;
const killShare = 0.25;
/** The share of the kills after which the table loses its rows. */
const lossShare = 0.3;
/** Steps of one story. A temporary failure is no step, because a busy machine causes many. */
const stepsMax = 60;
/** The exit code that advises another run. */
const temporaryFailure = 69;
const once = "once p.yaml --data-dir state --wait 2s";

export class Story implements AsyncDisposable {
  readonly diary: string[] = [];
  readonly #folder = new OnceFolder();
  readonly #setting: Setting;
  readonly #random: Random;
  readonly #shop: Shop;
  readonly #user: User;
  readonly #model: Model;
  /** The highest `changed` that the model has got. */
  #lastChange = -1;

  constructor(seed: number, source: Database, setting: Setting) {
    const { kind, appends } = this.#setting = setting;
    const random = this.#random = seededRandom(seed);
    this.#shop = new Shop(source, random, kind !== "changes" && !appends);
    const exportsAll = kind === "exports" && (!appends || random() < 0.5);
    this.#user = new User(setting, this.#shop, this.#folder, exportsAll);
    this.#model = new Model(appends);
  }

  get steps(): string[] {
    return this.#user.steps;
  }

  async play(): Promise<void> {
    await this.#shop.create();
    await this.#user.begin();
    for (let night = 0; night <= nights; night++) {
      const changes = night === 0 ? 0 : this.#random() * changesMax;
      await this.#passDay(changes, night === nights);
      await this.#passNight(night === 0);
    }
    await this.#finish();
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

  /** The last day ends with a NULL, which no later write can hide. */
  async #passDay(changes: number, isLast: boolean): Promise<void> {
    const { kind, appends } = this.#setting;
    const keepsAll = kind === "changes" && appends;
    if (keepsAll) this.#model.require(await this.#changedRows());
    const statements: string[] = [];
    for (let n = 0; n < changes; n++) {
      const isEnd = isLast && n + 1 >= changes;
      const statement = await this.#shop.change(isEnd ? "null" : undefined);
      statements.push(statement);
      this.diary.push(statement);
      if (kind === "query" && / (drop|type) /.test(statement)) {
        this.#model.mayRepeat = true;
      }
      if (keepsAll) this.#model.require(await this.#changedRows());
    }
    if (keepsAll && needsCopy(statements)) {
      this.#model.copy(await this.#shop.rows());
    }
    if (kind === "changes") return;
    const hasAll = this.#user.exportsAll || kind === "query";
    const rows = await (hasAll ? this.#shop.rows() : this.#changedRows());
    if (hasAll) this.#model.offer(rows);
    else this.#model.require(rows);
    if (kind === "exports") this.#export(rows);
  }

  async #passNight(isFirst: boolean): Promise<void> {
    const { kind, appends } = this.#setting;
    // Only a finished run has fixed where the changes begin.
    if (isFirst && kind === "changes") return await this.#finish();
    const hasNewRows = kind === "exports" && !this.#user.exportsAll;
    const isKilled = this.#random() < killShare;
    const isLost = isKilled && this.#random() < lossShare;
    if (isKilled) await this.#kill();
    if (isLost && kind !== "changes" && !hasNewRows) await this.#emptyTable();
    // The next export overwrites these rows. And it has newer values than a dead letter, which only the user knows.
    if (hasNewRows || kind === "exports" && !appends) await this.#finish();
    else if (!isKilled && await this.#run() && kind === "query") {
      this.#model.require(await this.#shop.rows());
    }
  }

  async #changedRows(): Promise<Row[]> {
    const rows = (await this.#shop.rows())
      .filter(({ changed }) => Number(changed) > this.#lastChange);
    const changes = rows.map(({ changed }) => Number(changed));
    this.#lastChange = Math.max(this.#lastChange, ...changes);
    return rows;
  }

  /** An export overwrites the last one, or takes its place by a rename. The last one can stay under another name. */
  #export(rows: readonly Row[]): void {
    const folder = this.#folder;
    const name = this.#shop.oneOf(["orders.csv", "new.tmp"])!;
    const move = (from: string, to: string) =>
      Deno.renameSync(`${folder.path}/${from}`, `${folder.path}/${to}`);
    const keepsLast = this.#random() < 0.3 &&
      folder.names().includes("orders.csv");
    if (keepsLast) move("orders.csv", "orders.csv.old");
    folder.write(name, this.#shop.csv(rows));
    move(name, "orders.csv");
    this.diary.push(`export to ${name}${keepsLast ? ", after a rename" : ""}`);
  }

  async #finish(): Promise<void> {
    while (!await this.#run()) {
      if (this.steps.length > stepsMax) fail("The steps lead to no end");
    }
  }

  /** True if the run has left nothing to do. */
  async #run(): Promise<boolean> {
    const { code, printed } = await this.#command(once);
    if (code === 0) return true;
    if (code === temporaryFailure || await this.#takeStep(printed)) {
      return false;
    }
    const line = /lacks the earlier.*conveyor (offsets .*--data-dir state)/
      .exec(printed)?.[1] ??
      /^To replay them.*?: conveyor (.*)/m.exec(printed)?.[1] ??
      fail(`The user finds no new step in:\n${printed}`);
    this.steps.push(line.startsWith("offsets") ? "reset" : "replay");
    const ended = await this.#command(line);
    if (ended.code !== 0) await this.#takeStep(ended.printed);
    return false;
  }

  async #takeStep(printed: string): Promise<boolean> {
    if (!await this.#user.takeStep(printed)) return false;
    const step = this.steps.at(-1)!;
    this.diary.push(`step: ${step}`);
    if (step.endsWith("deletes")) {
      const { code } = await this.#command(
        "letters discard --pipeline p --search delete --data-dir state --yes",
      );
      assertEquals(code, 0);
    }
    return true;
  }

  async #command(line: string): Promise<{ code: number; printed: string }> {
    const { code, stdout, stderr } = await runInProcess(
      "conveyor",
      line.split(" "),
      { cwd: this.#folder.path },
    );
    this.diary.push(`${line}: exit ${code}`, ...code === 0 ? [] : [stderr]);
    // A run that fails can have written rows after its last cursor.
    if (code === temporaryFailure) this.#model.mayRepeat = true;
    return { code, printed: stdout + stderr };
  }

  /** Kills a run as soon as the table changes, which is usually before its cursor is stored. The user reads nothing of it. */
  async #kill(): Promise<void> {
    const content = async () =>
      `${await this.#setting.target.rows("select * from report order by id")}`;
    const before = await content();
    await using run = this.#folder.start(once);
    const ended = run.ended().then(() => true);
    while (!await inTime(50, ended) && await content() === before);
    this.#model.mayRepeat = true;
    this.diary.push("kill");
    this.steps.push("kill");
  }

  async #emptyTable(): Promise<void> {
    await this.#setting.target.run("delete from report");
    this.#model.lose();
    this.diary.push("the table is emptied");
  }

  /** A column that the table lacks counts as NULL. */
  async #compare(): Promise<void> {
    const { kind, appends, target } = this.#setting;
    const { added, options, exportsAll } = this.#user;
    const { names, columns } = this.#shop;
    if (options.replace) this.#model.forget();
    if (!appends || kind === "query" || exportsAll) {
      this.#model.require(await this.#shop.rows());
    }
    const own = names.map((name) =>
      columns.includes(name) && !added.includes(name) ? "null" : name
    );
    this.#model.compare(await target.rows(`select ${own} from report`), names);
  }
}
