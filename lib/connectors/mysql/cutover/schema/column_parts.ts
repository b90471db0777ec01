/** Finds what a column has at the source: NOT NULL, a counter, a default, and the time of its row's last update. */
import { digest } from "../../../shared/contract/digest.ts";
import { identifier } from "../../../shared/sql/clauses.ts";
import { lateStep } from "../../../postgres/cutover/late_objects.ts";
import { ruleId } from "../../../postgres/mirror/cutover_rules.ts";
import {
  literal,
  shortName,
  sqlNameOf,
} from "../../../postgres/mirror/sql_names.ts";
import { nowSql } from "../../../postgres/default_sql.ts";
import { counterSql } from "../../../postgres/rule_sql.ts";
import { fittedDefault, valueIn } from "./defaults.ts";
import type { TargetColumn, TargetTable } from "./target_schema.ts";
import type { ColumnPair, Part, TablePair } from "./types.ts";

/** An id has the value, so a default that a user has set is never taken for a cutover's. */
export function defaultId(
  { id }: TargetTable,
  column: TargetColumn,
  sql: string,
): string {
  return ruleId(
    "default",
    id,
    `${column.number} ${digest([valueIn(sql, column)])}`,
  );
}

export function columnParts(
  table: TablePair,
  column: ColumnPair,
  zone: string,
): Part[] {
  const { source, planned, losses, target } = column;
  const name = `${table.label}.${source.name}`;
  if (losses.includes("generated")) {
    return target.isGenerated ? [] : [{
      object: `generated column ${name}`,
      reason: "Its values arrive, but the target does not compute new ones",
    }];
  }
  return [
    planned.isRequired && {
      object: `not null ${name}`,
      id: ruleId("not null", table.target.id, target.number),
      clause: target.isNotNull ? undefined : `ALTER ${target.sql} SET NOT NULL`,
    },
    planned.next &&
    { object: `counter ${name}`, ...counter(table, column) },
    (planned.default || losses.includes("default")) &&
    { object: `default ${name}`, ...plainDefault(table, column, zone) },
    source.hasUpdateTime && updateTime(table, column, `update time ${name}`),
  ].flatMap((part) => part || []);
}

function counter(table: TablePair, { target }: ColumnPair): Partial<Part> {
  if (target.isIdentity || target.defaultSql?.startsWith("nextval(")) return {};
  const sequence = sqlNameOf(helperOf(table, target, "seq"));
  return counterSql(
    table.target.sql,
    target,
    sequence,
    `START ${table.source.next}`,
  );
}

function plainDefault(
  { target: table }: TablePair,
  column: ColumnPair,
  zone: string,
): Partial<Part> {
  const { target } = column, sql = fittedDefault(column, zone);
  if (table.isAdopted && target.defaultSql !== null) return {};
  if (sql === undefined) {
    const reason =
      "It is an expression, or the source does not show its exact value";
    return target.defaultSql === null ? { reason } : {};
  }
  const isThere = target.defaultSql !== null &&
    valueIn(target.defaultSql, target) === valueIn(sql, target);
  return {
    id: defaultId(table, target, sql),
    clause: isThere ? undefined : `ALTER ${target.sql} SET DEFAULT ${sql}`,
  };
}

/** As in MySQL, the time moves only if the row changes, and a new time of the statement wins. */
function updateTime(
  table: TablePair,
  { planned, target }: ColumnPair,
  object: string,
): Part {
  const helper = helperOf(table, target, "on_update"), { sql } = target;
  if (table.target.triggers.includes(helper.name)) return { object };
  const name = sqlNameOf(helper);
  const body =
    `BEGIN IF NEW *<> OLD AND NEW.${sql} IS NOT DISTINCT FROM OLD.${sql} ` +
    `THEN NEW.${sql} := ${nowSql(planned)}; END IF; RETURN NEW; END`;
  const statements = [
    `CREATE OR REPLACE FUNCTION ${name}() RETURNS trigger LANGUAGE plpgsql AS ${
      literal(body)
    }`,
    `CREATE TRIGGER ${
      identifier(helper.name)
    } BEFORE UPDATE ON ${table.target.sql} FOR EACH ROW EXECUTE FUNCTION ${name}()`,
  ];
  return {
    object,
    late: lateStep(object, statements, [`DROP FUNCTION ${name}() CASCADE`]),
  };
}

function helperOf({ target }: TablePair, column: TargetColumn, suffix: string) {
  return {
    schema: target.schema,
    name: shortName(`${target.name}_${column.name}_${suffix}`),
  };
}
