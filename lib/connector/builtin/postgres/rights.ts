/** Finds what the user of a sink may not do. Only some records may need it, so these are warnings. */
import { type Sql, textParameter } from "./database.ts";
import type { Table } from "./table.ts";

const lacksSql = `
  select format('%s (%I) ON %s', privilege, name, $1::text) as grant
  from json_to_recordset($2::json) as needed (privilege text, name text)
  where not has_column_privilege($1::text, name, privilege)
  union all
  select format('USAGE ON SEQUENCE %s', refobjid::regclass)
  from pg_attrdef d join pg_depend on classid = 'pg_attrdef'::regclass and objid = d.oid
    join pg_class s on refclassid = 'pg_class'::regclass and s.oid = refobjid
  where adrelid = to_regclass($1::text)
    and case s.relkind when 'S' then not has_sequence_privilege(s.oid, 'usage, update') end`;

export async function rightsWarnings(
  sql: Sql,
  { name, columns, key, onConflict, versionColumn }: Table,
): Promise<readonly string[]> {
  const needed = columns.flatMap((column) => {
    const isKey = key.includes(column.name);
    const isSet = onConflict === "update" && !isKey && !column.isAlwaysIdentity;
    // The server wants SELECT for each column of `excluded` that an update reads.
    return [
      "INSERT",
      ...isSet ? ["UPDATE"] : [],
      ...isSet || isKey || column === versionColumn ? ["SELECT"] : [],
    ].map((privilege) => ({ privilege, name: column.name }));
  });
  const lacks = await sql.unsafe(
    lacksSql,
    [name, JSON.stringify(needed)].map((text) => textParameter(sql, text)),
  );
  const [{ isReadOnly, lacksPolicy, isFixedView, unset } = {}] = await sql`
    select current_setting('transaction_read_only') = 'on' as "isReadOnly",
      row_security_active(c.oid) and not exists(
        select from pg_policy where polrelid = c.oid and polcmd in ('a', '*') and polpermissive
      ) as "lacksPolicy",
      relkind = 'v' and pg_relation_is_updatable(c.oid, true) & 8 = 0 as "isFixedView",
      (select string_agg(quote_ident(attname), ', ') from pg_attribute join pg_type t on t.oid = atttypid
        where attrelid = c.oid and attnum > 0 and attnotnull and not atthasdef and attidentity = ''
          and typtype <> 'd' and relkind = 'r' and not relhastriggers and not relhasrules
          and not ${
    JSON.stringify(columns.map(({ name }) => name))
  }::text::jsonb ? attname) as unset
    from pg_class c where c.oid = to_regclass(${name}::text)`;
  const obstacle = lacksPolicy
    ? "row security has no policy for INSERT. Create one"
    : isFixedView
    ? "it is a view that takes no INSERT. Name a table, or add an INSTEAD OF trigger"
    : unset &&
      `these columns are NOT NULL and get no value: ${unset}. Add them to "columns", or give them a default`;
  return [
    ...obstacle ? [`No record can be written to ${name}: ${obstacle}`] : [],
    ...isReadOnly
      ? [
        'The server is a standby or read-only for this user, so records will wait. Name the primary in "url"',
      ]
      : [],
    ...lacks.length > 0
      ? [
        `The user lacks privileges, and records that need them will wait. Grant ${
          lacks.map(({ grant }) => grant).join(", ")
        }`,
      ]
      : [],
  ];
}
