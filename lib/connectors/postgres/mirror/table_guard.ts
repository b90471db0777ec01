/**
 * Lets a transaction fail if one of its tables has changed since the mirror read it. A narrower type would round
 * values without an error, and a new trigger would act on the copy.
 */
import type { Statement } from "./table_statements.ts";
import { firesSql, typeSumSql } from "./target_table.ts";

const changedWords = "a table of the target has changed since it was read";

/** One statement for all tables. It follows their writes, whose locks keep the tables as they are. */
export function guardOf(statements: readonly Statement[]): Statement[] {
  const pairs = statements.flatMap(({ pair }) => pair ?? []);
  if (pairs.length === 0) return [];
  const sums = new Map(pairs.map(({ target }) => [target.id, target.typeSum]));
  const ids = [...sums.keys()];
  const tests = [
    `${typeSumSql} = ${sums.values().reduce((a, b) => a + b)}`,
    ...pairs[0]!.isReplica ? [] : [
      `not exists(select from pg_trigger where tgrelid in (${ids}) and ${firesSql})`,
    ],
  ];
  return [{
    text: `select case when ${
      tests.join(" and ")
    } then '1' else '${changedWords}' end::int
      from pg_attribute where attrelid in (${ids}) and attnum > 0`,
  }];
}

export function isOfGuard({ message }: Error): boolean {
  return message.includes(changedWords);
}
