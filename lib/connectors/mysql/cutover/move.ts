/** Moves an application from MySQL or MariaDB to the PostgreSQL of its mirror, for `cutover`. */
import { isLeftOut, leaveOutFlags } from "../../shared/cutover/leave_out.ts";
import type { Look } from "../../postgres/cutover/fitness/application.ts";
import type { Draw } from "../../postgres/cutover/fitness/sequences.ts";
import type { Filled } from "../../postgres/cutover/fitness/types.ts";
import { changedNames } from "../../shared/cutover/names.ts";
import { listed } from "../../shared/mirror/name_list.ts";
import type { TableName } from "../../shared/contract/contract.ts";
import type {
  Activity,
  Comparison,
  Freezing,
  MirroredTable,
  Move,
  MoveEnd,
  MoveSettings,
  Obstacle,
  OpenMove,
  Seal,
  Snapshot,
} from "../../shared/cutover/move.ts";
import type { Step } from "../../postgres/cutover/schema/types.ts";
import { differenceOf, removal } from "../../postgres/cutover/steps.ts";
import { TargetMove } from "../../postgres/cutover/target_move.ts";
import { sealedSuffix } from "../../postgres/cutover/target_side.ts";
import { disconnect } from "../../postgres/database.ts";
import type { SinkOptions } from "../../postgres/definition.ts";
import { liftedAdvice, liftedKeys } from "../../postgres/mirror/lifted_keys.ts";
import { folded } from "../../postgres/mirror/fitting.ts";
import {
  isShortened,
  sqlNameOf,
  targetOf,
} from "../../postgres/mirror/sql_names.ts";
import { usableName } from "../../postgres/mirror/usable_names.ts";
import { numberColumn } from "../backfill/keyless.ts";
import { misfit } from "../faults.ts";
import type { SourceOptions } from "../source_definition.ts";
import { type Sequence, sequencesOf } from "../../postgres/counters.ts";
import { coverageOf } from "./coverage.ts";
import { freezingOf, setFrozen } from "./freeze.ts";
import { SchemaComparer } from "./schema/compare.ts";
import { grantOf, SourceSide } from "./source_side.ts";

export const openMove: OpenMove<SourceOptions, SinkOptions> = (...parts) =>
  new MySqlMove(...parts);

class MySqlMove extends TargetMove implements Move {
  readonly #settings: MoveSettings;
  readonly #source: SourceSide;
  readonly #schema: SchemaComparer;
  /** Those of the last comparison. */
  #steps: readonly Step[] = [];
  #filled: readonly Filled[] = [];
  #draws: readonly Draw[] = [];

  constructor(
    source: MoveEnd<SourceOptions>,
    target: MoveEnd<SinkOptions>,
    settings: MoveSettings,
  ) {
    super(target, settings);
    this.#settings = settings;
    this.#source = new SourceSide(source);
    this.#schema = new SchemaComparer(this.#source, this.target, settings);
  }

  async sealed(): Promise<Seal | undefined> {
    const seal = await this.target.answer(this.target.sealed());
    if (seal) this.#source.written.countAs(seal.snapshot);
    return seal;
  }

  survey(): Promise<void> {
    return this.#schema.survey();
  }

  async compare(
    tables: readonly MirroredTable[],
  ): Promise<Comparison | undefined> {
    if (tables.length === 0) {
      throw misfit("Cannot cut over: the mirror has no table");
    }
    const found = await this.#source.tables();
    const coverage = coverageOf(found, tables, this.#settings.hasFunctions);
    const { options } = this.target;
    this.#filled = tables.map((it) => ({
      ...targetOf(options, it),
      fullName: isShortened(targetOf(options, it).name)
        ? folded(it.name, options)
        : targetOf(options, it).name,
      columns: it.columns.map(([name]) => usableName(name, options)),
      key: it.key.map((name) => usableName(name, options)),
    }));
    const { draws, drawn, obstacles } = await this.application
      .draws(this.#filled);
    this.#draws = draws;
    const plan = await this.#schema.plan(tables, drawn);
    if (!plan) return undefined;
    this.#steps = plan.steps;
    return {
      differences: this.#steps.map(differenceOf),
      obstacles: [...coverage.obstacles, ...obstacles],
      lateObstacles: plan.lateObstacles,
      omissions: coverage.omissions
        .filter(({ object }) => !isLeftOut(this.#settings.leaveOut, object)),
      copies: [],
      views: [],
      warnings: [...plan.warnings, ...await this.#warnings()],
    };
  }

  mend(index: number): Promise<readonly string[]> {
    return this.switch.mend(this.#steps[index]!);
  }

  async rehearse(): Promise<readonly Obstacle[]> {
    const steps = [...this.#steps, ...await this.#unnumbering()];
    const sequences = await this.#sequences();
    const look = await this.#look();
    const failed = await this.switch.rehearse({ steps, sequences, look });
    // A migration can have renamed what a lifted key names.
    return failed.map((it) => {
      const step = this.#steps.find(({ key }) => key === it.object);
      if (!step) return it;
      const reason = `${it.reason}\n${differenceOf(step).statement}\n` +
        `Make it at the target under its name, or go on without it: ${
          leaveOutFlags([it.object])
        }`;
      return { ...it, reason };
    });
  }

  async foresee(): Promise<readonly Obstacle[]> {
    const sequences = await this.#sequences(), look = await this.#look();
    return await this.switch.rehearse({ steps: [], sequences, look });
  }

  async activity(): Promise<Activity> {
    // A transaction that ends between the two looks is in the counts.
    const sessions = await this.#source.sessions();
    const counts = await this.#source.writes();
    return { writers: [], users: [], ...sessions, counts };
  }

  async snapshot(): Promise<Snapshot> {
    const { sum } = await this.#schema.read();
    return { ...await this.#source.writes(), "the schema": sum };
  }

  async mark(): Promise<string> {
    return JSON.stringify(await this.#source.writes());
  }

  async writtenSince(mark: string): Promise<readonly string[]> {
    const before: Snapshot = JSON.parse(mark);
    this.#source.written.countAs(before);
    return changedNames(before, await this.#source.writes());
  }

  freezing(): Promise<Freezing> {
    const source = this.#source;
    return source.ask((db) => freezingOf(db, [...source.schemas]));
  }

  /** The usual connection can be busy. */
  async setFrozen(isFrozen: boolean): Promise<void> {
    using source = new SourceSide(this.#source.end);
    await source.ask((db) => setFrozen(db, [...source.schemas], isFrozen));
  }

  /** No comparison has copies or views. */
  sizes(): Promise<readonly number[]> {
    return Promise.resolve([]);
  }

  copy(name: string): Promise<never> {
    return Promise.reject(misfit(`Cannot fill ${name} from MySQL`));
  }

  refresh(name: string): Promise<never> {
    return this.copy(name);
  }

  async seal(snapshot: Snapshot): Promise<number> {
    const target = this.target, values = await this.#sequences();
    // A mirror that has started again can have lifted a key since the comparison.
    const lifted = await target.answer(liftedKeys(target.sql, target.mirror));
    const more = this.#schema.returnOf(lifted).back
      .filter(({ key }) => !this.#steps.some((it) => it.key === key));
    await this.switch.seal(
      [...this.#steps, ...more],
      values,
      snapshot,
      await this.#look(true),
    );
    return values.length;
  }

  /** No mirror can go on without the numbers of rows, so they stay until the seal is final. */
  override async finish(): Promise<void> {
    await super.finish();
    for (const step of await this.#unnumbering()) await this.switch.mend(step);
  }

  async shortfalls(): Promise<readonly string[]> {
    const target = this.target, claims = await target.claims();
    if (!claims.some(({ mirror }) => mirror === target.mirror)) {
      return await this.switch.shortfalls();
    }
    const keys = await liftedKeys(target.sql, target.mirror);
    const behind = (await this.#sequences()).filter((it) => it.isBehind);
    return liftedAdvice(keys).concat(
      behind.length === 0 ? [] : [
        "If an application is to move to the target, set these sequences to the source's counters: " +
        listed(behind.map(({ name }) => name)),
      ],
    );
  }

  async close(): Promise<void> {
    this.#source[Symbol.dispose]();
    await disconnect(this.target.sql);
  }

  async #warnings(): Promise<string[]> {
    const source = this.#source;
    return await source.sessions() ? [] : [
      "The switch cannot see a transaction that is still open. Run at the source: " +
      await source.ask((db) => grantOf(db, "PROCESS ON *.*")),
    ];
  }

  #look(isSeal = false): Promise<Look> {
    return this.application.lookFor({ filled: this.#filled }, isSeal);
  }

  async #sequences(): Promise<readonly Sequence[]> {
    const target = this.target, found = await this.#source.tables();
    const nameOf = (it: TableName) => sqlNameOf(targetOf(target.options, it));
    const tables = found.filter((it) => it.isSelected).map((it) => ({
      target: nameOf(it),
      column: it.counter && usableName(it.counter[0], target.options),
      next: it.counter?.[1],
    }));
    const own = (await this.#source.sequences())
      .map((it) => ({ target: nameOf(it), next: it.next }));
    const named = this.#draws.map(({ sequence, table, column }) => ({
      ...{ target: sqlNameOf(table), column, next: undefined },
      sequence: sqlNameOf(sequence),
    }));
    return await target.answer(
      sequencesOf(target.sql, [...tables, ...own, ...named]),
    );
  }

  /** The application does not know the column that numbers the rows of a table without a key. */
  async #unnumbering(): Promise<Step[]> {
    const target = this.target, { name } = numberColumn;
    const rows = await target.answer(target.sql`
      select target from conveyor.mirror_tables join pg_attribute on attrelid = to_regclass(target)
      where attname = ${name} and mirror in (${target.mirror}, ${
        target.mirror + sealedSuffix
      })`);
    return rows.map(({ target }) =>
      removal(`column ${target}.${name}`, [
        `ALTER TABLE ${target} DROP ${name}`,
      ])
    );
  }
}
