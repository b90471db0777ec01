// Pure
/** The changes that keep an object in place. All others drop it, and create it from the source's definition. */
import { typeNamed } from "../../../shared/column_types/postgres_types.ts";
import { groupsOf, lastName, topLevel } from "./sql_text.ts";
import type { Column, SchemaObject } from "./types.ts";

/** The statement that turns `found` into `wanted`. Undefined if there is none. */
export function alteration(
  found: SchemaObject,
  wanted: SchemaObject,
): string | undefined {
  const { kind, name, create } = wanted;
  switch (kind) {
    case "OWNER":
    case "COMMENT":
    case "DEFAULT":
    case "DATABASE PROPERTIES":
      return create;
    case "EXTENSION":
      return `ALTER EXTENSION ${name} SET SCHEMA ${
        groupsOf(create, / WITH SCHEMA (\S+)/d)[0]
      }`;
    case "FUNCTION":
    case "PROCEDURE": {
      // The first line has the arguments and the result.
      const [one, other] = [found, wanted].map((it) =>
        it.create.split("\n")[0]
      );
      if (one !== other) return undefined;
      return create.replace("CREATE", "CREATE OR REPLACE");
    }
    case "SEQUENCE": {
      if (found.host || wanted.host || found.create[7] !== create[7]) break;
      const clauses = create.slice(create.indexOf(name) + name.length);
      return `ALTER SEQUENCE ${name}${
        clauses.includes(" AS ") ? "" : " AS bigint"
      }${clauses} RESTART${clauses.includes("CYCLE") ? "" : " NO CYCLE"}`;
    }
    case "NOT NULL":
      return renaming(found, wanted);
  }
  return undefined;
}

/** Equal for two indexes or constraints that differ only in their names. Undefined for other objects. */
export function unnamed(object: SchemaObject): string | undefined {
  const { kind, name, text } = object;
  if (!/^(INDEX|(FK )?CONSTRAINT)$/.test(kind)) return undefined;
  const word = kind === "INDEX" ? "INDEX" : "CONSTRAINT";
  return text.replace(`${word} ${lastName(name)} `, `${word} `);
}

export function renaming(found: SchemaObject, wanted: SchemaObject): string {
  if (found.kind === "INDEX") {
    return `ALTER INDEX ${found.name} RENAME TO ${lastName(wanted.name)}`;
  }
  const [table] = groupsOf(wanted.create, /TABLE (?:ONLY )?(\S+)/d);
  return `ALTER TABLE ${table} RENAME CONSTRAINT ${found.name} TO ${wanted.name}`;
}

/** The columns that only `found` has. */
export function extraColumns(
  found: SchemaObject,
  wanted: SchemaObject,
): Column[] {
  const names = new Set(wanted.columns!.map(({ name }) => name));
  return found.columns!.filter(({ name }) => !names.has(name));
}

/** The columns to add at the end of a table, once its extra ones are gone. Undefined if that is not enough. */
export function addedColumns(
  found: SchemaObject,
  wanted: SchemaObject,
): Column[] | undefined {
  const extras = extraColumns(found, wanted);
  const kept = found.columns!.filter((column) => !extras.includes(column));
  const fits = found.frame === wanted.frame && !found.parent &&
    !wanted.parent && !topLevel(wanted.frame!).includes("INHERITS") &&
    kept.every(({ definition }, at) =>
      definition === wanted.columns![at]?.definition
    );
  const added = wanted.columns!.slice(kept.length);
  return fits && added.length + extras.length > 0 ? added : undefined;
}

/** A type of the user may have been replaced, so its values pass as text. The mirror has stored local times as UTC. */
function castSql(name: string, from: string, to: string): string {
  if (from === to && !to.includes(".")) return name;
  const isInstant = (sql: string) => {
    const type = typeNamed(sql);
    return type.kind === "time" && type.form === "instant";
  };
  const isTime = (type: string) => /^(date|timestamp.* zone)$/.test(type);
  if (isInstant(from) === isInstant(to) || !isTime(from) || !isTime(to)) {
    return `${name}::text::${to}`;
  }
  const value = isInstant(from) ? name : `${name}::timestamp`;
  return `(${value} AT TIME ZONE 'UTC')::${to}`;
}

/** Fills a new table from the old one. */
export function refill(
  found: SchemaObject,
  from: string,
  wanted: SchemaObject,
): string {
  const types = new Map(found.columns!.map(({ name, type }) => [name, type]));
  const columns = wanted.columns!.filter(({ name, isGenerated }) =>
    !isGenerated && types.has(name)
  );
  const values = columns.map(({ name, type }) =>
    castSql(name, types.get(name)!, type)
  );
  const names = columns.map(({ name }) => name).join(", ");
  return `INSERT INTO ${wanted.name}${names && ` (${names})`} SELECT ${
    values.join(", ")
  } FROM ${rowsOf(found, from)}`;
}

/** Follows FROM, and leaves out the tables that inherit. */
export function rowsOf({ frame }: SchemaObject, name: string): string {
  return topLevel(frame!).includes("PARTITION BY") ? name : `ONLY ${name}`;
}
