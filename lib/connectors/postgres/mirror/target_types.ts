/** Gives the target the types that a table of the source uses. It compares their definitions. */
import type { SourceType } from "../../../core/records/table_change.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import { type Queries, textParameter } from "../database.ts";
import type { Alteration } from "./alteration.ts";
import { type Destination, schemaCreation } from "./destination.ts";
import { sqlNameOf } from "./sql_names.ts";
import type { PostgresTarget } from "./target.ts";
import { readCatalog } from "./target_table.ts";
import {
  type FoundType,
  planType,
  typeCreation,
  type TypeGoal,
} from "./type_plan.ts";

/**
 * True if a type has changed. That takes a transaction of its own, so that later ones can use new labels.
 * With `mayShare`, new types of the table's schema join the open transaction.
 */
export async function provideTypes(
  target: PostgresTarget,
  destination: Destination,
  types: readonly SourceType[],
  goal: TypeGoal,
  mayShare = false,
): Promise<boolean> {
  const missing = await target.known.missingTypes(types, goal);
  if (missing?.length === 0) return false;
  const isPlain = ({ kind, schema }: SourceType): boolean =>
    kind !== "extension" && schema === destination.name.schema;
  if (mayShare && missing?.every(isPlain)) {
    const texts = [
      ...schemaCreation(destination),
      ...missing.map(typeCreation),
    ];
    await target.transactions!.addNotice(texts);
    return false;
  }
  await target.alter(destination, "", (it) => fitTypes(it, types, goal));
  target.forgetTables();
  return true;
}

/** The types that the target lacks. Undefined if an existing type must change. */
export async function missingTypes(
  sql: Queries,
  types: readonly SourceType[],
  goal: TypeGoal,
): Promise<SourceType[] | undefined> {
  if (types.length === 0) return [];
  const found = await readTypes(sql, types);
  const othersFit = types.every((type, at) => {
    const plan = found[at] ? planType(type, found[at], goal) : [];
    return plan !== "replace" && plan.length === 0;
  });
  return othersFit ? types.filter((_, at) => !found[at]) : undefined;
}

/** No statement of the same transaction can use a new label. */
async function fitTypes(
  alteration: Alteration,
  types: readonly SourceType[],
  goal: TypeGoal,
): Promise<void> {
  for (const type of types) {
    // A replaced type changes the definitions that name it, so each is read in its turn.
    const [found] = await readTypes(alteration.sql, [type]);
    if (!found) await alteration.requireSchema(type.schema);
    const plan = planType(type, found, goal);
    if (plan === "replace") await replaceType(alteration, type);
    else for (const text of plan) await alteration.run(text);
  }
}

async function replaceType(
  alteration: Alteration,
  type: SourceType,
): Promise<void> {
  const name = await alteration.freeName(type);
  await alteration.run(
    `alter type ${sqlNameOf(type)} rename to ${identifier(name)}`,
  );
  await alteration.run(typeCreation(type));
  await alteration.setAside({
    kind: "type",
    name: sqlNameOf({ ...type, name }),
    reason: `the source has another definition of ${sqlNameOf(type)}`,
  });
}

/** Drops the replaced types that nothing uses any more. */
export async function dropUnusedTypes(alteration: Alteration): Promise<void> {
  const { sql } = alteration;
  const types = await sql<{ id: number; name: string }[]>`
    select id, name from conveyor.set_aside where kind = 'type' order by id desc`;
  for (const { id, name } of types) {
    if (await alteration.attempt(`drop type if exists ${name}`)) continue;
    await sql`delete from conveyor.set_aside where id = ${id}`;
  }
}

async function readTypes(
  sql: Queries,
  types: readonly SourceType[],
): Promise<(FoundType | undefined)[]> {
  const names = JSON.stringify(types.map(({ schema, name }) => [schema, name]));
  const rows = await readCatalog(
    sql,
    sql<(FoundType & { exists: boolean })[]>`
      select t.oid is not null as exists,
        case
          when exists(
            select from pg_depend where classid = 'pg_type'::regclass and objid = t.oid and deptype = 'e'
          ) then 'other'
          when typtype = 'e' then 'enum' when typtype = 'd' then 'domain' when typtype = 'r' then 'range'
          when (select relkind from pg_class where oid = typrelid) = 'c' then 'composite' else 'other'
        end as kind,
        to_json(
          array(select enumlabel from pg_enum where enumtypid = t.oid order by enumsortorder) || fields.names
        ) as names,
        to_json(
          fields.types || array(select format_type(typbasetype, typtypmod) where typtype = 'd') ||
          array(select format_type(rngsubtype, null) from pg_range where rngtypid = t.oid)
        ) as parts
      from json_array_elements(${
        textParameter(sql, names)
      }::json) with ordinality wanted(type, place)
      left join pg_namespace n on nspname = type->>0
      left join pg_type t on typnamespace = n.oid and typname = type->>1,
      lateral (
        select array_agg(attname order by attnum) as names,
          array_agg(format_type(atttypid, atttypmod) order by attnum) as types
        from pg_attribute where attrelid = typrelid and attnum > 0 and not attisdropped
      ) fields
      order by place`,
  );
  return rows.map((row) => row.exists ? row : undefined);
}
