/** Tries what the switch will do, and names each object for which a server refuses it. */
import postgres from "postgres";
import { identifier } from "../../shared/sql/clauses.ts";
import type { Obstacle } from "../../shared/cutover/move.ts";
import { isTemporary, wordsOf } from "../database.ts";
import { postgresLockTimeoutMs } from "../limits.ts";
import { literal } from "../mirror/sql_names.ts";
import type { SourceRelation } from "./source_side.ts";
import type { TargetSide, Transaction } from "./target_side.ts";

/** Who waits for a lock makes the mirror or the application wait too. */
export const briefSql = `set local lock_timeout = ${postgresLockTimeoutMs}`;

export interface Trial {
  readonly object: string;
  readonly script: string;
  /** What an operator with more rights can run in its place. */
  readonly statement?: string;
}

/** Runs the trials in one round trip. After a refusal it goes on in halves, and keeps the work of all others. */
export async function failures(
  sql: Transaction,
  trials: readonly Trial[],
  side = "target",
): Promise<Obstacle[]> {
  if (trials.length === 0) return [];
  const scripts = trials.map(({ script }) => script).join(";\n");
  try {
    await sql.unsafe(`savepoint trial; ${scripts}; release trial`).simple();
    return [];
  } catch (error) {
    if (!(error instanceof postgres.PostgresError) || isTemporary(error)) {
      throw error;
    }
    await sql.unsafe("rollback to trial; release trial").simple();
    const half = trials.length >> 1;
    if (half > 0) {
      const first = await failures(sql, trials.slice(0, half), side);
      return [...first, ...await failures(sql, trials.slice(half), side)];
    }
    const { object, statement } = trials[0]!;
    const reason = `The ${side} refuses the switch: ${wordsOf(error)}`;
    return statement
      ? [{ object, statement, reason: `${reason}. Run this with more rights` }]
      : [{ object, reason }];
  }
}

/** Runs the work in a transaction of `begin`, and rolls it back. */
export async function takenBack<T>(
  begin: (work: (sql: Transaction) => Promise<never>) => Promise<unknown>,
  work: (sql: Transaction) => Promise<T>,
): Promise<T> {
  const end = new Error();
  let result!: T;
  await begin(async (sql) => {
    result = await work(sql);
    throw end;
  }).catch((error) => {
    if (error !== end) throw error;
  });
  return result;
}

/** It needs the rights of a copy, and fires no trigger. */
export function copyTrial({ sqlName, from, columns }: SourceRelation): Trial {
  const list = columns.map(identifier).join(", ");
  return {
    object: `rows of ${sqlName}`,
    script: `explain delete from ${from}; explain insert into ${sqlName} ${
      list && `(${list})`
    } overriding system value select ${list} from ${from}`,
  };
}

/** A view is filled with the rights of its owner, and with the application's settings. This trial reads no row. */
export function viewTrial(name: string, target: TargetSide): Trial {
  const body = `declare view regclass = ${
    literal(name)
  }; own pg_catalog.text = user; begin
    execute pg_catalog.format('set local role %s; explain %s set local role %I',
      (select relowner::regrole from pg_class where oid = view), pg_get_viewdef(view), own);
  end`;
  return {
    object: `materialized view ${name}`,
    script: `${target.settingsSql("views")}; ${briefSql};
      refresh materialized view ${name} with no data; do ${literal(body)};
      ${target.settingsSql()}; ${briefSql}`,
  };
}

export function refreshSql(name: string, target: TargetSide): string {
  return `${target.settingsSql("views")}; refresh materialized view ${name}`;
}
