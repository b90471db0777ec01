/**
 * Makes databases refuse all writes, also those of connected sessions, without SUPER. MySQL has an option for
 * that. In MariaDB a revoked right lasts until a session ends, so each table gets triggers that fail.
 */
import type { TableName } from "../../shared/contract/contract.ts";
import { digest } from "../../shared/contract/digest.ts";
import type { Freezing, Obstacle } from "../../shared/cutover/move.ts";
import { type Connection, quoted } from "../connection.ts";
import { isServerError, wordsOf } from "../faults.ts";
import { grantOf } from "./source_side.ts";

/** One part of a freeze. */
interface Bar {
  readonly close: string;
  readonly open: string;
  readonly isClosed: boolean;
  /** Its name in SQL, if the bar is a trigger. */
  readonly table?: string;
}

const object = "freeze of the source";
const prefix = "conveyor_freeze_";
const refusal =
  "SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'This database was frozen by conveyor cutover'";
const noTable = 1146, needsTrust = 1419, isReadOnly = 3989, lacksRight = 1044;

export async function freezingOf(
  db: Connection,
  schemas: readonly string[],
): Promise<Freezing> {
  if (/^8\.0\.(1?\d|2[01])\b/.test(db.version)) {
    const obstacles = [{ object, reason: "It needs MySQL 8.0.22" }];
    return { undo: "", isFrozen: false, obstacles, warnings: [] };
  }
  const bars = await barsOf(db, schemas);
  const obstacles = await Array.fromAsync(schemas, (it) => obstacleOf(db, it));
  return {
    undo: bars.map(({ open }) => `${open};`).join(" "),
    isFrozen: bars.some(({ isClosed }) => isClosed),
    obstacles: obstacles.filter((it) => it !== undefined),
    warnings: [],
  };
}

export async function setFrozen(
  db: Connection,
  schemas: readonly string[],
  isFrozen: boolean,
): Promise<void> {
  const bars = (await barsOf(db, schemas))
    .filter(({ isClosed }) => isClosed !== isFrozen);
  if (isFrozen) await lockTables(db, bars);
  for (const { close, open } of bars) await db.query(isFrozen ? close : open);
  await db.query("UNLOCK TABLES");
}

/**
 * A write that the first trigger refuses leaves its transaction open. Its locks would block the other triggers, and
 * also the way back. So no session may write until all triggers exist.
 */
async function lockTables(db: Connection, bars: readonly Bar[]): Promise<void> {
  const locks = new Set(
    bars.flatMap(({ table }) => table ? `${table} WRITE` : []),
  );
  if (locks.size === 0) return;
  await db.query(`LOCK TABLES ${[...locks].join(", ")}`).catch((error) => {
    if (!isServerError(error) || error.errno !== lacksRight) throw error;
  });
}

async function barsOf(
  db: Connection,
  schemas: readonly string[],
): Promise<Bar[]> {
  const read = (names: string, view: string, schema: string, rest = "") =>
    db.query<TableName>(
      `select ${schema} as \`schema\`, ${names} as name from information_schema.${view} where ${schema} in (?) ${rest}`,
      [["", ...schemas]],
    );
  if (!db.isMariaDb) {
    const found = await read("options", "schemata_extensions", "schema_name");
    return found.map(({ schema, name: options }) => ({
      close: `ALTER DATABASE ${quoted(schema)} READ ONLY = 1`,
      open: `ALTER DATABASE ${quoted(schema)} READ ONLY = 0`,
      isClosed: options.includes("READ ONLY=1"),
    }));
  }
  const triggers = await read("trigger_name", "triggers", "trigger_schema");
  const closed = new Set(triggers.map((it) => quoted(it.schema, it.name)));
  const kinds = "and table_type in ('BASE TABLE', 'SYSTEM VERSIONED')";
  const tables = await read("table_name", "tables", "table_schema", kinds);
  return tables.flatMap(({ schema, name }) =>
    ["INSERT", "UPDATE", "DELETE"].map((event) => {
      const trigger = quoted(
        schema,
        prefix + digest([name, event]).slice(0, 12),
      );
      return {
        close: creation(trigger, event, quoted(schema, name)),
        open: `DROP TRIGGER IF EXISTS ${trigger}`,
        isClosed: closed.has(trigger),
        table: quoted(schema, name),
      };
    })
  );
}

function creation(trigger: string, event: string, table: string): string {
  return `CREATE TRIGGER ${trigger} BEFORE ${event} ON ${table} FOR EACH ROW ${refusal}`;
}

/** The server checks the rights for a statement before it misses the table. */
async function obstacleOf(
  db: Connection,
  schema: string,
): Promise<Obstacle | undefined> {
  const missing = quoted(schema, `${prefix}trial`);
  const error = await db.query(
    db.isMariaDb
      ? creation(missing, "INSERT", missing)
      : `ALTER TABLE ${missing} COMMENT ''`,
  ).catch((error) => error);
  if (!isServerError(error)) throw error;
  if ([noTable, isReadOnly].includes(error.errno)) return undefined;
  const right = `${db.isMariaDb ? "TRIGGER" : "ALTER"} ON ${quoted(schema)}.*`;
  return {
    object,
    reason: error.errno === needsTrust
      ? "It needs triggers. Set log_bin_trust_function_creators = 1 among the parameters of the source"
      : `${wordsOf(error)}. Run at the source: ${await grantOf(db, right)}`,
  };
}
