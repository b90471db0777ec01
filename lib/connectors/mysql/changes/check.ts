/** Finds what `apply` must say about a source of changes. Each fault has the statement that mends it. */
import { listed } from "../../shared/mirror/name_list.ts";
import { tableLabel } from "../../shared/mirror/stops.ts";
import type { TableName } from "../../shared/contract/contract.ts";
import {
  hasWildcard,
  nameKey,
} from "../../shared/placeholders/table_patterns.ts";
import type { Connection } from "../connection.ts";
import { isServerError, isTemporary, misfit } from "../faults.ts";
import { oldTimeMark, oldTimesWords } from "../old_times.ts";
import type { SourceOptions } from "../source_definition.ts";
import { cascadeRule, cascadesOf, cascadeWords } from "./cascades.ts";
import { grantsOf } from "./grants.ts";
import { isOfServer, type Selection, selectionOf } from "./selection.ts";
import { binlogStatusOf } from "./server_log.ts";
import {
  adviceText,
  binlogAdvice,
  binlogWarnings,
  type Server,
  versionFault,
} from "./server_settings.ts";

const accessDenied = [1045, 1227];

/** Returns the warnings, or throws FailedPrecondition. Changes nothing. `hasRun` is true for an edit of a running pipeline. */
export async function checkSource(
  db: Connection,
  options: SourceOptions,
  hasRun = false,
): Promise<string[]> {
  const server = await checkServer(db);
  const tables = await tablesOf(db);
  const warnings: string[] = [];
  for (const name of options.tables) {
    if (
      tables.some(await selectionOf(db, { tables: [name], exclude: undefined }))
    ) continue;
    const words = `No table matches "${name}", or the user lacks SELECT on it`;
    if (!hasWildcard(name)) throw misfit(words);
    warnings.push(words);
  }
  const selected = tables.filter(await selectionOf(db, options));
  await requireLogged(db, selected);
  const oldTimes = await oldTimesFault(db, selected);
  if (oldTimes && !hasRun) throw misfit(oldTimes);
  if (oldTimes) warnings.push(oldTimes);
  const versioned = selected.filter(({ type }) => type !== "BASE TABLE");
  if (versioned.length > 0) {
    throw misfit(
      `Cannot read ${
        namesOf(versioned)
      }: with system versioning, the binlog has old rows as new ones. Name such a table in "exclude"`,
    );
  }
  const children: TableName[] = [];
  for (const table of await cascadeRule(db, options) ? [] : selected) {
    const cascades = await cascadesOf(db, table);
    if (!cascades) {
      throw misfit(
        `Cannot read ${
          tableLabel(table)
        }: the user needs SELECT on all its columns`,
      );
    }
    if (cascades.length > 0) children.push(table);
  }
  if (children.length > 0) {
    throw misfit(
      `A foreign key ${cascadeWords(namesOf(children), options.existing_rows)}`,
    );
  }
  return [...warnings, ...binlogWarnings(server)];
}

/** `apply` accepts a source that it cannot reach, so the first read checks the binlog too. */
export async function checkBinlog(
  db: Connection,
  selection: Selection,
): Promise<void> {
  await checkServer(db);
  await requireLogged(db, (await tablesOf(db)).filter(selection));
}

function tablesOf(db: Connection): Promise<(TableName & { type: string })[]> {
  return db.query(
    "select table_schema `schema`, table_name name, table_type type from information_schema.tables where table_type in ('BASE TABLE', 'SYSTEM VERSIONED')",
  );
}

async function oldTimesFault(
  db: Connection,
  selected: readonly TableName[],
): Promise<string | undefined> {
  if (!db.isMariaDb || selected.length === 0) return undefined;
  const names = new Set(selected.map(nameKey));
  const tables = (await db.query<TableName>(
    `select distinct table_schema \`schema\`, table_name name from information_schema.columns
    where table_schema in (?) and locate(?, column_type) order by 1, 2`,
    [[...new Set(selected.map(({ schema }) => schema))], oldTimeMark],
  )).filter((it) => names.has(nameKey(it)));
  return tables[0] &&
    `Cannot read the changes of ${namesOf(tables)}: ${oldTimesWords(tables)}`;
}

/** A server can be started with filters that keep databases out of its binlog. */
async function requireLogged(
  db: Connection,
  tables: readonly TableName[],
): Promise<void> {
  const [, , only, ignored] = await binlogStatusOf(db);
  const unlogged = tables.filter(({ schema }) =>
    only === ""
      ? ignored.split(",").includes(schema)
      : !only.split(",").includes(schema)
  );
  if (unlogged.length === 0) return;
  throw misfit(
    `The server does not log the changes of ${
      namesOf(unlogged)
    }: start it without ${
      only === "" ? "--binlog-ignore-db" : "--binlog-do-db"
    }`,
  );
}

/** Throws FailedPrecondition with all settings and rights that are missing. */
async function checkServer(db: Connection): Promise<Server> {
  const tooOld = versionFault(db.version);
  if (tooOld) throw misfit(tooOld);
  const variables = new Map(
    await db.lists<[string, string]>("show global variables"),
  );
  const grants = await grantsOf(db), { user } = grants;
  const hasLimitedAdmin = grants.has("CREATE USER") &&
    !grants.has("SUPER|BINLOG ADMIN|(?:.*,)?SYSTEM_VARIABLES_ADMIN");
  const server: Server = {
    ...{ isMariaDb: db.isMariaDb, variables, hasLimitedAdmin, user },
    rdsHours: await rdsHoursOf(db),
  };
  const advice = binlogAdvice(
    server,
    variables.get("gtid_mode") === "OFF" ? await untransactedOf(db) : "",
  );
  const faults = [...advice.faults], statements = [...advice.statements];
  const isRead = variables.get("log_bin") === "ON";
  if (!isRead) {
    faults.push(
      "the server must be started with --log-bin, which RDS does if automated backups are on",
    );
  }
  if (
    variables.get("log_slave_updates") === "OFF" &&
    (variables.get("read_only") === "ON" || variables.get("gtid_slave_pos"))
  ) {
    faults.push("a replica must be started with --log-slave-updates");
  }
  const mayList = !isRead ||
    await db.query("show binary logs").then(() => true, (error) => {
      if (isServerError(error) && accessDenied.includes(error.errno)) {
        return false;
      }
      throw error;
    });
  const rights = [
    !grants.has("REPLICATION (?:SLAVE|REPLICA)") && "REPLICATION SLAVE",
    !mayList && "REPLICATION CLIENT",
  ].filter(Boolean);
  if (rights.length > 0) {
    faults.push(`the user lacks ${rights.join(" and ")}`);
    statements.push(
      `GRANT ${rights.join(", ")} ON *.* TO ${user};`,
    );
  }
  if (faults.length === 0) return server;
  throw misfit(
    adviceText(`Cannot read the binlog: ${faults.join(", ")}`, {
      ...advice,
      statements,
    }),
  );
}

async function rdsHoursOf(db: Connection): Promise<Server["rdsHours"]> {
  const rows = await db.lists<[string | null]>(
    "select value from mysql.rds_configuration where name = 'binlog retention hours'",
  ).catch((error) => {
    if (!isServerError(error) || isTemporary(error)) throw error;
  });
  return rows?.[0]?.[0];
}

async function untransactedOf(db: Connection): Promise<string> {
  const tables = await db.query<TableName>(
    `select table_schema \`schema\`, table_name name from information_schema.tables
    join information_schema.engines using (engine) where transactions <> 'YES' order by 1, 2`,
  );
  return listed(tables.filter((it) => !isOfServer(it)).map(tableLabel));
}

function namesOf(tables: readonly TableName[]): string {
  return tables.map(tableLabel).join(", ");
}
