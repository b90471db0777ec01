/** Finds what `apply` must say about a source of changes. Each fault has the statement that mends it. */
import { tableLabel } from "../../../../mirror/stops.ts";
import type { TableName } from "../../../contract.ts";
import { hasWildcard } from "../../../names/table_patterns.ts";
import type { Connection } from "../connection.ts";
import { isServerError, misfit } from "../faults.ts";
import type { SourceOptions } from "../source_definition.ts";
import { cascadeRule, cascadesOf, cascadeWords } from "./cascades.ts";
import { grantsOf } from "./grants.ts";
import { type Selection, selectionOf } from "./selection.ts";
import { binlogStatusOf } from "./server_log.ts";

type Variables = ReadonlyMap<string, string>;

const binlogSettings = {
  binlog_format: "ROW",
  binlog_row_image: "FULL",
  binlog_row_metadata: "FULL",
  // Without it, a damaged value looks like any other.
  binlog_checksum: "CRC32",
};
/** MySQL goes through these one by one. */
const gtidModes = ["OFF", "OFF_PERMISSIVE", "ON_PERMISSIVE", "ON"];
const accessDenied = [1045, 1227];

/** Returns the warnings, or throws FailedPrecondition. Changes nothing. */
export async function checkSource(
  db: Connection,
  options: SourceOptions,
): Promise<string[]> {
  const variables = await checkServer(db);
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
  if (Number(variables.get("sync_binlog")) !== 1) {
    warnings.push(
      "After a crash of its machine, the server can have changes that its binlog lacks. To prevent that, run: SET GLOBAL sync_binlog = 1;",
    );
  }
  return warnings;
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
async function checkServer(db: Connection): Promise<Variables> {
  const variables = new Map(
    await db.lists<[string, string]>("show global variables"),
  );
  const set = db.isMariaDb ? "SET GLOBAL" : "SET PERSIST";
  const faults: string[] = [], statements: string[] = [];
  const isRead = variables.get("log_bin") === "ON";
  if (!isRead) faults.push("the server must be started with --log-bin");
  if (
    variables.get("log_slave_updates") === "OFF" &&
    (variables.get("read_only") === "ON" || variables.get("gtid_slave_pos"))
  ) {
    faults.push("a replica must be started with --log-slave-updates");
  }
  for (const [name, value] of Object.entries(binlogSettings)) {
    if (variables.get(name) === value) continue;
    faults.push(
      `${name} is ${variables.get(name) ?? "unknown to this version"}`,
    );
    statements.push(`${set} ${name} = ${value};`);
  }
  const mode = variables.get("gtid_mode") ?? "ON";
  if (mode !== "ON") {
    faults.push(`gtid_mode is ${mode}`);
    statements.push(
      `${set} enforce_gtid_consistency = ON;`,
      ...gtidModes.slice(gtidModes.indexOf(mode) + 1).map((next) =>
        `${set} gtid_mode = ${next};`
      ),
    );
  }
  const grants = await grantsOf(db);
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
      `GRANT ${rights.join(", ")} ON *.* TO ${grants.user};`,
    );
  }
  if (faults.length === 0) return variables;
  const mend = statements.length > 0 ? `. Run: ${statements.join(" ")}` : "";
  throw misfit(`Cannot read the binlog: ${faults.join(", ")}${mend}`);
}

function namesOf(tables: readonly TableName[]): string {
  return tables.map(tableLabel).join(", ");
}
