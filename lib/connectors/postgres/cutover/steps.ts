/** Shows and runs the steps that change the target's schema. */
import { Code, ConveyorError } from "../../../base/errors.ts";
import type { Difference } from "../../shared/cutover/move.ts";
import { textParameter } from "../database.ts";
import { literal } from "../mirror/sql_names.ts";
import { plainName } from "./schema/sql_text.ts";
import type { Step } from "./schema/types.ts";
import {
  overtakeSql,
  type TargetSide,
  type Transaction,
} from "./target_side.ts";

/** A step for something of the target that no dump shows. */
export function removal(
  key: string,
  statements: readonly string[],
  keeps: readonly string[] = [],
): Step {
  const effects = { creates: [], discards: [], alters: [], keeps };
  return { key, state: "extra", statements, isLate: false, ...effects };
}

/** Sets what the application's sessions begin with. `database` is SQL. */
export function settingStep(
  database: string,
  name: string,
  value: string,
): Step {
  const statement = `ALTER DATABASE ${database} SET ${name} TO ${
    literal(value)
  }`;
  return {
    ...removal(`setting ${name} of the database`, [statement]),
    state: "different",
  };
}

/** An operator can run its statement as it is, also while the mirror writes. */
export function differenceOf(step: Step): Difference {
  const { key, state, isLate, statements, alters, creates } = step;
  const all = [
    // The body of a function can name a table that comes later.
    ...creates.some((each) => /^(function|procedure) /.test(each))
      ? ["SET LOCAL check_function_bodies = off"]
      : [],
    ...alters.length > 0 ? [overtakeSql] : [],
    ...statements,
  ];
  const isOne = all.length === 1 && !all[0]!.startsWith("SET LOCAL");
  const script = isOne ? all : ["BEGIN", ...all, "COMMIT"];
  const statement = shown(key, `${script.join(";\n")};`);
  return { object: key, state, isLate, statement };
}

/** Applications keep secrets in settings of their own, such as "app.jwt_secret". The gap is a syntax error. */
export function shown(key: string, statement: string): string {
  return /^setting \S+\.\S*(secret|pass|key|token|url|uri|dsn)/i.test(key)
    ? statement.replace(/ TO .*/s, " TO <the source's value>;")
    : statement;
}

/** Returns warnings. Fails if the mirror has migrated one of the tables since the comparison. */
export async function runStep(
  target: TargetSide,
  sql: Transaction,
  { statements, alters, creates, discards, keeps }: Step,
): Promise<string[]> {
  for (const { name, columns } of alters) {
    const now = await sql`
      select attname from pg_attribute where attrelid = to_regclass(${
        textParameter(sql, name)
      }) and attnum > 0 and not attisdropped`;
    const names = new Set(columns!.map((column) => plainName(column.name)));
    if (now.length === names.size && now.every((it) => names.has(it.attname))) {
      continue;
    }
    throw new ConveyorError(
      Code.Aborted,
      `Table ${name} has changed meanwhile`,
    );
  }
  await Promise.all([
    sql.unsafe(statements.join(";\n")).simple().execute(),
    target.remember(sql, creates.map((key) => ({ key }))),
  ]);
  for (const { key, create } of discards) {
    await sql`insert into conveyor.cutover_dropped values (${key}, ${create})`;
  }
  return keeps.map(keptWarning);
}

export function keptWarning(table: string): string {
  return `Data that only the target had is now in the table ${table}`;
}
