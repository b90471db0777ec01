/**
 * Finds the statements that make the target fit a table of the source. They create, add and widen, and
 * never drop. Names and labels are quoted, and a type must have the form that the server prints.
 */
import type { SourceTable, SourceType } from "../../../../data/table_change.ts";
import { mirrorStop, tableStop } from "../../../../mirror/stops.ts";
import { columnChanges } from "../../../../table/column_changes.ts";
import { isInteger } from "../../../../table/data_type.ts";
import { isTypeName, typeNamed } from "../../../../table/postgres_types.ts";
import type { TableName } from "../../../contract.ts";
import { identifier } from "../../../sql/clauses.ts";
import type { Sql } from "../database.ts";
import {
  keyIndexOf,
  sqlNameOf,
  type TargetTable,
  type UniqueKey,
} from "./target_table.ts";

export interface Wanted {
  readonly source: SourceTable;
  readonly target: TableName;
  readonly types: readonly SourceType[];
  /** The columns that have a sequence. */
  readonly serials: readonly string[];
  /** True if the target has seen later changes, so it may rightly differ. */
  readonly isOld: boolean;
}

/** The labels of an enum, or the fields of a composite type. Null if the type does not exist. */
type Members = readonly string[] | null;

/** `found` is the table as it is. Throws with the statement for a change that needs a decision. */
export async function migrationsFor(
  sql: Sql,
  wanted: Wanted,
  found: TargetTable | undefined,
): Promise<string[]> {
  const { types, target } = wanted;
  const names = JSON.stringify(types.map(({ schema, name }) => [schema, name]));
  const [schemas, members] = await sql.batch([
    sql<{ nspname: string }[]>`select nspname from pg_namespace`,
    sql<{ members: Members }[]>`
      select case when t.oid is not null then to_json(
        array(select enumlabel from pg_enum where enumtypid = t.oid) ||
        array(select attname from pg_attribute where attrelid = typrelid and not attisdropped)
      ) end as members
      from json_array_elements(${names}::text::json) with ordinality wanted(type, place)
      left join pg_namespace n on nspname = type->>0
      left join pg_type t on typnamespace = n.oid and typname = type->>1
      order by place`,
  ]);
  const missing = new Set([...types, target].map(({ schema }) => schema))
    .difference(new Set(schemas.map(({ nspname }) => nspname)));
  return [
    ...Array.from(missing, (schema) => `create schema ${identifier(schema)}`),
    ...types.flatMap((type, at) => typeStatements(type, members[at]!.members)),
    ...found ? alterations(wanted, found) : [creation(wanted)],
  ];
}

function typeStatements(type: SourceType, members: Members): string[] {
  const name = sqlNameOf(type);
  switch (type.kind) {
    case "enum": {
      const { labels } = type;
      if (!members) {
        return [`create type ${name} as enum (${labels.map(literal)})`];
      }
      const known = new Set(members);
      return labels.flatMap((label, at) => {
        if (known.has(label)) return [];
        const next = labels.slice(at).find((each) => known.has(each));
        return `alter type ${name} add value ${literal(label)}` +
          (next === undefined ? "" : ` before ${literal(next)}`);
      });
    }
    case "composite": {
      const fields = type.fields.filter(([name]) => !members?.includes(name))
        .map(([name, type]) => `${identifier(name)} ${typeSql(type)}`);
      return members
        ? fields.map((field) => `alter type ${name} add attribute ${field}`)
        : [`create type ${name} as (${fields})`];
    }
    case "domain":
      return members ? [] : [`create domain ${name} as ${typeSql(type.base)}`];
    case "range":
      return members ? [] : [
        `create type ${name} as range (subtype = ${typeSql(type.subtype)})`,
      ];
    case "extension":
      return members ? [] : [
        `create extension if not exists ${identifier(type.extension)} schema ${
          identifier(type.schema)
        } cascade`,
      ];
    default:
      return type satisfies never;
  }
}

function creation(wanted: Wanted): string {
  const { source: { columns, key }, target } = wanted;
  const list = columns.map(([name, type]) => columnSql(wanted, name, type));
  return `create table ${sqlNameOf(target)} (${list.join(", ")}, primary key (${
    key.map(identifier)
  }))`;
}

function alterations(wanted: Wanted, found: TargetTable): string[] {
  const { source, isOld } = wanted;
  const alter = `alter table ${found.sqlName}`;
  const types = new Map(found.columns.map(({ name, type }) => [name, type]));
  const mends: string[] = [];
  const reasons: string[] = [];
  const statements = columnChanges(source.columns, types).flatMap((change) => {
    const { name } = change;
    if (change.kind === "add") {
      return `${alter} add ${columnSql(wanted, name, change.type)}`;
    }
    const column = identifier(name), type = typeSql(change.type);
    const retype = `${alter} alter ${column} type ${type}`;
    if (change.kind === "widen") return retype;
    reasons.push(
      `column ${column} is ${type} at the source and ${change.found} at the target`,
    );
    mends.push(`${retype} using ${column}::text::${type}`);
    return [];
  });
  for (const { name, isAlwaysIdentity } of found.columns) {
    const isSet = source.columns.some(([each]) => each === name);
    if (!isAlwaysIdentity || !isSet || source.key.includes(name)) continue;
    reasons.push(`no update can set column ${identifier(name)}`);
    mends.push(`${alter} alter ${identifier(name)} set generated by default`);
  }
  if (reasons.length === 0 || isOld) return statements;
  throw tableStop(
    source,
    `${reasons.join(", and ")}. Run at the target: ${mends.join("; ")}`,
  );
}

/** Throws unless the target has an index that finds a row by the source's key. */
export function requireKeyIndex(
  source: SourceTable,
  found: TargetTable,
): UniqueKey {
  const index = keyIndexOf(found, source.key);
  if (index) return index;
  const key = source.key.map(identifier).join(", ");
  throw tableStop(
    source,
    `the target has no unique key on (${key}) that is not deferrable. ` +
      `Run there: ${keyChange(source, found)}`,
  );
}

/** The old key would refuse rows of the source. The copy that follows brings the deleted rows back. */
function keyChange(
  { key }: SourceTable,
  { sqlName, columns, uniqueKeys }: TargetTable,
): string {
  const old = uniqueKeys.find(({ primaryName }) => primaryName !== null);
  const isOld = (name: string) =>
    old?.parts.some(({ column }) => column === name);
  const nulls = key.filter((name) => !isOld(name)).map((name) =>
    `${identifier(name)} is null`
  );
  const changes = [
    ...old ? [`drop constraint ${identifier(old.primaryName!)}`] : [],
    ...columns.filter(({ name, isIdentity }) =>
      isOld(name) && !isIdentity && !key.includes(name)
    )
      .map(({ name }) => `alter ${identifier(name)} drop not null`),
    `add primary key (${key.map(identifier).join(", ")})`,
  ];
  return [
    ...nulls.length > 0
      ? [`delete from ${sqlName} where ${nulls.join(" or ")}`]
      : [],
    `alter table ${sqlName} ${changes.join(", ")}`,
  ].join("; ");
}

function columnSql({ serials }: Wanted, name: string, type: string): string {
  const isSerial = serials.includes(name) && isInteger(typeNamed(type));
  return `${identifier(name)} ${typeSql(type)}` +
    (isSerial ? " generated by default as identity" : "");
}

export function typeSql(type: string): string {
  if (isTypeName(type)) return type;
  throw mirrorStop(
    `The mirror stops at the type ${
      JSON.stringify(type)
    }, which is no name of a type. Create the table or the column at the target`,
  );
}

/** With `E`, the text does not depend on standard_conforming_strings. */
function literal(text: string): string {
  return `E'${text.replace(/['\\]/g, "$&$&")}'`;
}
