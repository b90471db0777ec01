/** Finds each extension that the target cannot create, or has in another form. */
import postgres from "postgres";
import { isTemporary, type Sql } from "../database.ts";
import type { Catalog } from "./catalog.ts";
import type { ExtensionMember } from "./extension_uses.ts";
import { quotedName } from "./schema/sql_text.ts";

/** Each provider has its own rules, so this creates the extension, and takes it back. */
export function mayCreateExtension(sql: Sql, name: string): Promise<boolean> {
  return sql.unsafe(`create extension ${quotedName(name)} cascade; rollback`)
    .simple().then(() => true, (error) => {
      const isRefusal = error instanceof postgres.PostgresError &&
        !isTemporary(error);
      if (isRefusal) return false;
      throw error;
    });
}

type SourceMember = Omit<ExtensionMember, "atTarget">;

/** All that the body of a routine can name. */
const namedSql = `(
  select tableoid as class, oid as id, 'function' as kind, proname as name, pronamespace as space from pg_proc
  union all select tableoid, oid, 'relation', relname, relnamespace from pg_class
  union all select tableoid, oid, 'type', typname, typnamespace from pg_type
  union all select tableoid, oid, 'operator', oprname, oprnamespace from pg_operator
) named join pg_namespace n on n.oid = space`;

export function extensionMembers(source: Sql): Promise<SourceMember[]> {
  return source.unsafe<SourceMember[]>(`
    select distinct 'extension ' || extname as extension, kind, nspname as schema, name from ${namedSql}
    join pg_depend on (classid, objid) = (class, id) and deptype = 'e' join pg_extension e on e.oid = refobjid`);
}

/** The target can have a name from elsewhere: `gen_random_uuid` of pgcrypto is also built in. */
export function withTargetSchemas(
  target: Sql,
  members: readonly SourceMember[],
): Promise<ExtensionMember[]> {
  return target.unsafe<ExtensionMember[]>(
    `select given.*, to_json(array(
      select nspname from ${namedSql} where named.kind = given.kind and named.name = given.name
    )) as "atTarget"
    from json_to_recordset($1::text::json) as given (extension text, kind text, schema text, name name)`,
    [JSON.stringify(members)],
  );
}

/** A missing extension gets the server's default version, and the target's user as its owner. */
export function extensionWarnings(
  names: readonly string[],
  source: Catalog,
  target: Catalog,
): string[] {
  return names.flatMap((name) => {
    const from = source.extensions.get(name)!, to = target.extensions.get(name);
    if (!to) return [];
    const found = to.owner
      ? to
      : { ...from, version: to.version, owner: target.user };
    return (["version", "owner", "schema"] as const)
      .filter((fact) => from[fact] !== found[fact])
      .map((fact) =>
        `The extension ${name} has the ${fact} ${
          from[fact]
        } at the source, and ${found[fact]} at the target`
      );
  });
}
