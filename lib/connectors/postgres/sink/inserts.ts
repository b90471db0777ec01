/**
 * Makes the text of INSERT statements. The values of each column are one parameter, which the server
 * splits and converts. That costs it much less than rows in JSON. No text of a record becomes SQL.
 */
import {
  conflictClause,
  identifier,
  keptColumns,
  namesOf,
} from "../../shared/sql/clauses.ts";
import { moveStatements } from "../../shared/sql/row_moves.ts";
import type { Column, Table } from "./table.ts";

/** The values of one column in one statement. */
export interface Parameter {
  readonly column: Column;
  readonly input: Column["input"];
  readonly count: number;
  /** True if the values are the keys of rows to delete. */
  readonly isDelete: boolean;
  /** True if the value is of the old key of a row that moves. */
  readonly isOldKey?: boolean;
  readonly bytes: Uint8Array;
}

/** In a parameter, the byte between two values, and the byte for NULL. */
export const separator = 1;
export const nullMark = 2;

/** Each statement takes all the parameters. */
export function statementsOf(
  parameters: readonly Parameter[],
  table: Table,
  onConflict: Table["onConflict"],
): string[] {
  return parameters[0]!.isOldKey
    ? moveStatementsOf(parameters, table)
    : [insertOf(parameters, table, onConflict)];
}

function moveStatementsOf(
  parameters: readonly Parameter[],
  table: Table,
): string[] {
  if (parameters[0]!.count === 1) {
    return moveStatements(table, singleValues(parameters));
  }
  const names = parameters.map((_, k) => identifier(`conveyor:${k}`));
  const source = `(${selectOf(parameters)}) as "conveyor:moves" (${names})`;
  const { length } = table.keyColumns;
  // Keys with different texts can be equal, as by the collation that the first part brings. Then the subquery has
  // several rows. That is the error of a repeated key, after which the sink writes one row at a time.
  const key = namesOf(table.keyColumns);
  const refuseEqualKeys = `select (select 1 from (
    select count(*) over (partition by ${key}) as uses from (
      select ${key} from ${table.name} where false
      union all select ${names.slice(0, length)} from ${source}
      union all select ${names.slice(length, 2 * length)} from ${source}
    ) as keys) as counted where uses > 1)`;
  return [refuseEqualKeys, ...moveStatements(table, names, identifier, source)];
}

export function insertOf(
  parameters: readonly Parameter[],
  table: Table,
  onConflict: Table["onConflict"],
): string {
  const { name, key } = table;
  const given = parameters.map(({ column }) => column);
  if (parameters[0]!.isDelete) {
    const names = namesOf(given);
    return `delete from ${name} as target using (${
      selectOf(parameters)
    }) as given (${names}) where ${
      names.map((each) => `target.${each} = given.${each}`).join(" and ")
    }`;
  }
  const kept = keptColumns(given, table);
  const select = kept.length === 0
    ? selectOf(parameters)
    : `select given.*, ${namesOf(kept).map((name) => `stored.${name}`)}
      from (${selectOf(parameters)}) as given (${namesOf(given)})
      left join ${name} as stored using (${key.map(identifier)})`;
  return `insert into ${name} as target (${
    namesOf([...given, ...kept])
  }) overriding system value ${select} ${
    conflictClause(given, table, onConflict)
  }`;
}

/** A query that converts the values, and does not use the table. */
export function conversionOf(parameters: readonly Parameter[]): string {
  return `select count(converted.*) from (${
    selectOf(parameters)
  }) as converted`;
}

/** What to send for a parameter. A single value is not split, so its NULL needs no mark. */
export function argumentOf({ count, bytes }: Parameter): Uint8Array | null {
  return count === 1 && bytes[0] === nullMark ? null : bytes;
}

function selectOf(parameters: readonly Parameter[]): string {
  if (parameters[0]!.count === 1) return `select ${singleValues(parameters)}`;
  const texts = parameters.map((_, k) =>
    `unnest(string_to_array($${
      k + 1
    }, e'\\${separator}', e'\\${nullMark}')) as c${k}`
  );
  const values = parameters.map((each, k) => typed(each, `c${k}`));
  return `select ${values} from (select ${texts}) as texts`;
}

function singleValues(parameters: readonly Parameter[]): string[] {
  return parameters.map((each, k) => typed(each, `$${k + 1}`));
}

/** A cast to `varchar(2)` would cut a value. With the bare type, the INSERT refuses the value. */
function typed({ column, input }: Parameter, text: string): string {
  return input === "member"
    ? `(select v from json_to_record(('{"v":' || coalesce(${text}, 'null') || '}')::json) as r(v ${column.type}))`
    : `${text}::${column.bareType}`;
}
