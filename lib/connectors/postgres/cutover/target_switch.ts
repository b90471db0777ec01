/** Runs the steps of a move at the target, for any source: early ones, the seal, its rehearsal, and the validation. */
import postgres from "postgres";
import { Code, ConveyorError } from "../../../base/errors.ts";
import { listed } from "../../shared/mirror/name_list.ts";
import type { Look } from "./fitness/application.ts";
import type { Obstacle, Snapshot } from "../../shared/cutover/move.ts";
import { misfit, wordsOf } from "../database.ts";
import { literal } from "../mirror/sql_names.ts";
import type { Step } from "./schema/types.ts";
import type { SequenceValue } from "../counters.ts";
import { differenceOf, runStep } from "./steps.ts";
import { plainSql, type TargetSide } from "./target_side.ts";
import {
  briefSql,
  failures,
  takenBack,
  type Trial,
  viewTrial,
} from "./trials.ts";

export interface Rehearsal {
  readonly steps: readonly Step[];
  readonly sequences: readonly SequenceValue[];
  readonly look: Look;
  /** They stand for the copies of the switch. */
  readonly copies?: readonly Trial[];
  /** The names in SQL of the materialized views that the switch fills. */
  readonly views?: readonly string[];
}

const givenSql = `json_to_recordset($1::text::json)
  as given (name text, value bigint, "isCalled" boolean)`;
/** SQLSTATEs that say that someone has dropped a key, or has added it. */
const settled = /^(42704|42710)$/;

export class TargetSwitch {
  readonly #target: TargetSide;

  constructor(target: TargetSide) {
    this.#target = target;
  }

  mend(step: Step): Promise<readonly string[]> {
    const target = this.#target;
    const hasCasts = step.statements.some((it) => it.includes("::text::"));
    const use = hasCasts ? "casts" : "rows";
    return target.answer(
      target.change((sql) => runStep(target, sql, step), use).catch((error) => {
        throw isRefusal(error)
          ? new ConveyorError(Code.Aborted, wordsOf(error))
          : error;
      }),
    );
  }

  /** No rollback takes `setval` back, so the catalog must tell about the sequences. */
  rehearse(
    { steps, sequences, look, copies = [], views = [] }: Rehearsal,
  ): Promise<readonly Obstacle[]> {
    const target = this.#target;
    const trials = [
      ...copies,
      ...views.map((name) => viewTrial(name, target)),
      ...steps.map(trialOf),
    ];
    return target.answer(
      takenBack((work) => target.change(work), async (sql) => {
        await sql.unsafe(briefSql).simple();
        const failed = await failures(sql, trials);
        await sql.unsafe(`${plainSql}; ${briefSql}`).simple();
        await target.seal(sql, {});
        const unfit = await sql.unsafe<Obstacle[]>(
          `select * from (select 'sequence ' || name as object, case
          when seqrelid is null then 'The target lacks it'
          when not has_sequence_privilege(seqrelid, 'update') then format('The switch must set it, so %s needs UPDATE on it', user)
          when value not between seqmin and seqmax then format('It cannot take the value %s of the source', value)
        end as reason, case when not has_sequence_privilege(seqrelid, 'update')
          then format('GRANT UPDATE ON SEQUENCE %s TO %I;', name, user) else '' end as statement
        from ${givenSql} left join pg_sequence on seqrelid = to_regclass(name)) s where reason is not null`,
          [JSON.stringify(sequences)],
        );
        // A step that has failed can bring a sequence.
        return failed.length > 0
          ? failed
          : [...unfit, ...await look(sql, sequences)];
      }),
    );
  }

  seal(
    steps: readonly Step[],
    sequences: readonly SequenceValue[],
    snapshot: Snapshot,
    look: Look,
  ): Promise<void> {
    const target = this.#target, { mirror } = target;
    const rows = steps.map(({ key, undo, validation }, place) => ({
      ...{ mirror, place, key },
      undo: undo?.join(";\n"),
      validation: validation?.join(";\n"),
    }));
    const keys = steps.flatMap(({ creates }) => creates);
    return target.answer(target.change(async (sql) => {
      const [failed] = await failures(sql, steps.map(trialOf));
      if (failed) {
        throw misfit(
          `Cannot create the ${failed.object}. ${failed.reason}. The mirror goes on. ` +
            "To list what must be mended, run this command with --check",
        );
      }
      await sql.unsafe(plainSql).simple();
      const [unfit] = await look(sql, sequences);
      if (unfit) {
        throw misfit(
          `The target no longer fits the application: ${unfit.object}. The mirror goes on. ` +
            "To list what must be mended, run this command with --check",
        );
      }
      await target.remember(sql, keys.map((key) => ({ key })));
      await sql.unsafe(
        `with old as (delete from conveyor.cutover_late where mirror = $1)
        insert into conveyor.cutover_late
        select * from json_populate_recordset(null::conveyor.cutover_late, $2::text::json)`,
        [mirror, JSON.stringify(rows)],
      );
      await sql.unsafe(
        `select setval(name, value, "isCalled") from ${givenSql}`,
        [JSON.stringify(sequences)],
      );
      await target.seal(sql, snapshot);
    }));
  }

  /** The mirror cannot write while the late objects exist. */
  unseal(): Promise<void> {
    const target = this.#target;
    return target.answer(target.change(async (sql) => {
      const [row] = await sql`
        with old as (delete from conveyor.cutover_late where mirror = ${target.mirror} returning *)
        select string_agg(undo, ';' order by place desc) as script from old`;
      if (row!.script) await sql.unsafe(row!.script).simple();
      await target.unseal(sql);
    }));
  }

  async unvalidated(): Promise<readonly string[]> {
    const target = this.#target;
    if (!await target.answer(target.has("cutover_late"))) return [];
    const rows = await target.answer(target.sql`
      select key from conveyor.cutover_late
      where mirror = ${target.mirror} and validation is not null order by place`);
    return rows.map(({ key }) => key);
  }

  /** Without its pipeline, no command finishes the validation. */
  async shortfalls(): Promise<string[]> {
    const keys = await this.unvalidated();
    return keys.length === 0 ? [] : [
      `The cutover has not validated ${listed(keys)}. ` +
      'Run at the target what conveyor.cutover_late has in the column "validation"',
    ];
  }

  async validate(key: string): Promise<Obstacle | undefined> {
    const target = this.#target;
    const run = (script: string) => target.sql.unsafe(script).simple();
    const row = `mirror = ${literal(target.mirror)} and key = ${literal(key)}`;
    const done =
      `update conveyor.cutover_late set validation = null where ${row}`;
    const [found] = await target.answer(
      run(`select validation from conveyor.cutover_late where ${row}`),
    );
    const { validation } = found!;
    return await target.answer(
      run(`${target.settingsSql()}; ${briefSql}; ${validation}; ${done}`).then(
        () => undefined,
        async (error) => {
          if (!isRefusal(error)) throw error;
          if (settled.test(error.code)) return void await run(done);
          return { object: key, reason: wordsOf(error) };
        },
      ),
    );
  }
}

/** An operator cannot create early what would disturb the mirror. */
function trialOf(step: Step): Trial {
  const { key: object, statements, undo } = step;
  const script = statements.join(";\n");
  return undo?.length === 0
    ? { object, script, statement: differenceOf(step).statement }
    : { object, script };
}

function isRefusal(error: unknown): error is postgres.PostgresError {
  return error instanceof postgres.PostgresError && error.severity !== "FATAL";
}
