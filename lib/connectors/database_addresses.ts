/** The addresses of databases, and how each lists its columns. */
import { dirname } from "node:path";
import {
  type Address,
  type Database,
  type Surroundings,
  variablesText,
} from "./shared/contract/address.ts";
import { serverOf } from "./shared/contract/data_location.ts";
import { identifier } from "./shared/sql/clauses.ts";
import { databasesOf } from "./postgres/definition.ts";
import { withVariables } from "./postgres/login/variables.ts";
import { withSlashes } from "../base/systems.ts";

const postgresTables =
  `with of_extension as (select classid, objid from pg_depend where deptype = 'e')
  select nspname::text as schema, pg_table_is_visible(c.oid) as visible, relname::text as table
  from pg_class c join pg_namespace n on n.oid = relnamespace
  where relkind in ('r', 'p') and not relispartition`;
const isOfExtension =
  "((c.tableoid, c.oid) in (table of_extension) or (n.tableoid, n.oid) in (table of_extension))";

const postgres: Database = {
  schemas: "kept",
  hasConnections: true,
  foldsNames: true,
  quoted: identifier,
  tablesQuery: `select nspname || '.' || relname as table,
      (select count(*) from pg_attribute where attrelid = c.oid and attnum > 0 and not attisdropped) as columns
    from pg_class c join pg_namespace n on n.oid = relnamespace
    where relkind in ('r', 'p', 'v', 'm', 'f') and not relispartition and nspname !~ '^(pg_|information_schema$)'
    order by 1`,
  userTablesQuery: `${postgresTables} and not ${isOfExtension}`,
  dependentTablesQuery:
    `${postgresTables} and (${isOfExtension} or c.oid in (select inhrelid from pg_inherits))`,
  columnsQuery: (
    table,
  ) => `select nspname::text as schema, pg_table_is_visible(c.oid) as visible, relname::text as table,
      attname::text as column, format_type(atttypid, atttypmod) as type
    from pg_class c join pg_namespace n on n.oid = relnamespace join pg_attribute on attrelid = c.oid
    where attnum > 0 and not attisdropped and relkind in ('r', 'p', 'v', 'f')
      and nspname !~ '^(pg_|information_schema$)' ${
        only("relname", table, "::name")
      }
    order by 1, 3, attnum`,
};

const mysql: Database = {
  schemas: "named",
  quoted: (name) => `\`${name.replaceAll("`", "``")}\``,
  // A query source makes each a derived table, which keeps its order only with a limit.
  tablesQuery:
    `select concat(table_schema, '.', table_name) as \`table\`, count(*) as columns
    from information_schema.columns
    where table_schema not in ('mysql', 'sys', 'information_schema', 'performance_schema')
    group by table_schema, table_name order by 1 limit 1000000`,
  userTablesQuery:
    "select table_schema as `schema`, table_schema = database() as visible, table_name as `table` from information_schema.tables",
  columnsQuery: (
    table,
  ) => `select table_schema as \`schema\`, table_schema = database() as visible, table_name as \`table\`,
      column_name as \`column\`, cast(column_type as char) as type
    from information_schema.columns
    where true ${only("table_name", table?.replaceAll("\\", "\\\\"))}
    order by 1, 3, ordinal_position limit 1000000`,
};

const sqlite: Database = {
  schemas: "none",
  quoted: identifier,
  tablesQuery:
    `select name as "table", (select count(*) from pragma_table_info(t.name)) as columns
    from sqlite_schema t where type in ('table', 'view') and name not glob 'sqlite_*' order by 1`,
  userTablesQuery:
    `select 'main' as schema, 1 as visible, name as "table" from sqlite_schema where type = 'table'`,
  columnsQuery: (
    table,
  ) => `select 'main' as schema, 1 as visible, t.name as "table", c.name as "column", c.type
    from sqlite_schema t, pragma_table_info(t.name) c
    where t.type = 'table' ${only("t.name", table)}
    order by t.name, c.cid`,
};

function only(column: string, value: string | undefined, cast = ""): string {
  return value
    ? `and lower(${column}) = lower('${value.replaceAll("'", "''")}'${cast})`
    : "";
}

/** Undefined if the text names no database. */
export function databaseAt(
  text: string,
  { fileAt, variables, system = "unix" }: Surroundings,
): Address | undefined {
  const at = (
    connector: string,
    database: Database,
    place: string,
    options: object,
  ) => ({ connector, database, place, source: options, sink: options });
  if (/^(jdbc:)?postgres[\w+]*:\/\//.test(text)) {
    const { url, used } = withVariables(
      text,
      variables,
      (path) => !!fileAt(path).kind,
    );
    const address = at("postgres", postgres, databasesOf(url)[0]!, { url });
    return { ...address, variables: used, warning: redirectWarning(used) };
  }
  if (/^(jdbc:)?(mysql|mariadb)[\w+]*:\/\//.test(text)) {
    return at("mysql", mysql, serverOf(text, 3306), { url: text });
  }
  const { path, warning } = sqlitePath(text, fileAt);
  if (/:\/\/|\*|\/$/.test(withSlashes(path, system))) return undefined;
  const { real, kind, start } = fileAt(path);
  const isNamed = kind !== "folder" && /\.(db3?|sqlite3?)$/i.test(path);
  const place = withSlashes(real, system);
  return path !== text || isNamed || start.startsWith("SQLite format 3\0")
    ? {
      ...at("sqlite", sqlite, place, { path }),
      warning,
      hasLooseTypes: true,
      isMissing: !kind,
    }
    : undefined;
}

/** Names the variables that can lead to other tables than the URL alone. A URL without a host asks for its server. */
function redirectWarning(used: readonly string[]): string | undefined {
  const names = used.filter((name) =>
    name === "PGOPTIONS" ||
    !used.includes("PGHOST") && /^PG(HOSTADDR|PORT|DATABASE)$/.test(name)
  );
  return names.length > 0 ? variablesText(names) : undefined;
}

/** `sqlite:///shop.db` is relative for SQLAlchemy, and absolute for others. So the disk decides. */
function sqlitePath(
  text: string,
  fileAt: Surroundings["fileAt"],
): { path: string; warning?: string | undefined } {
  const path = text.replace(/^(jdbc:)?sqlite(\+\w+)?:(\/\/)?/, "");
  if (!/^sqlite[\w+]*:\/\/\/[^/]/.test(text)) return { path };
  const relative = path.slice(1), has = (path: string) => !!fileAt(path).kind;
  const hasFolder = dirname(path) !== "/" && has(dirname(path));
  const isRelative = !has(path) &&
    (has(relative) || !hasFolder && has(dirname(relative)));
  const [taken, other] = isRelative ? [relative, path] : [path, relative];
  const isClear = isRelative ? has(relative) && !hasFolder : !has(relative);
  const warning =
    `"${text}" is taken as the file "${taken}". For "${other}", write sqlite:${other}`;
  return { path: taken, warning: isClear ? undefined : warning };
}
