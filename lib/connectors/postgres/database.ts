/** Connects to PostgreSQL, and decides what its errors mean for a stage. */
import postgres from "postgres";
import { Code, ConveyorError, messageOf } from "../../base/errors.ts";
import { Pulse } from "../shared/connection/pulse.ts";
import { answerOf } from "../shared/connection/session_writer.ts";
import type { ServerOptions } from "./definition.ts";
import { postgresLockTimeoutMs, postgresSetupTimeoutMs } from "./limits.ts";
import { clientOf, disconnect } from "./login/client.ts";
import { type Login, nodeTransport, type Transport } from "./login/greeting.ts";
import { addressOf, loginPlanOf } from "./login/login_plan.ts";
import { unknownFault } from "../shared/sink/unknown_fault.ts";
import { valueRefusal } from "../shared/sql/narrow_columns.ts";
import { isOfColumn, isOfValues, isRaised } from "./value_errors.ts";

export { disconnect };

export type Sql = postgres.Sql;
/** A client, or one connection that it has reserved. */
export type Queries = postgres.ISql;
export type Settings = { readonly [name: string]: string };

/** Its name in the definitions of tables. */
export const postgresFamily = "postgres";

const textType = 25;
const textsType = 1009;
const same = (value: string): string => value;

/** With a declared type, the library needs no round trip to ask for it. */
export function textParameter(
  sql: Pick<Sql, "typed">,
  value: string | Uint8Array | null,
): postgres.Parameter {
  return sql.typed(value, textType);
}

/** `array` is the UTF-8 of an array of texts: `{"a",NULL}`. */
export function textsParameter(
  sql: Pick<Sql, "typed">,
  array: Uint8Array,
): postgres.Parameter {
  return sql.typed(array, textsType);
}

/** Begins a batch that reads the catalog. Without it, the server would keep a closed connection while a migration runs. */
export function lockTimeoutOf(
  sql: Pick<Sql, "unsafe">,
): ReturnType<Sql["unsafe"]> {
  return sql.unsafe(
    `select set_config('lock_timeout', '${postgresLockTimeoutMs}', true)`,
    [],
    { simple: false },
  );
}

/**
 * A client with one connection, which it opens at the first query. `settings` win over those of the URL,
 * and `defaults` do not. `closesIdle` is for a session without state.
 */
export function connect(
  { url, tls }: ServerOptions,
  settings: Settings = {},
  { transport = nodeTransport, defaults, closesIdle, isStuck, pulse }: {
    readonly transport?: Transport;
    readonly defaults?: Settings;
    readonly closesIdle?: boolean;
    readonly isStuck?: Login["isStuck"];
    readonly pulse?: Pulse;
  } = {},
): Sql {
  const plan = loginPlanOf(url, tls);
  // The server ignores the case of these names, and the last value wins.
  const given = Object.entries({ ...defaults, ...plan.settings })
    .filter(([name]) => !Object.hasOwn(settings, name));
  const all = { ...Object.fromEntries(given), ...settings };
  const login = {
    plan: { ...plan, settings: all },
    tls,
    transport,
    isStuck,
    pulse,
  };
  return clientOf(login, {
    ...closesIdle && { idle_timeout: plan.idleMs / 1_000 },
    // A text parameter can be UTF-8 already.
    types: {
      text: { to: textType, from: [], serialize: same, parse: same },
      texts: { to: textsType, from: [], serialize: same, parse: same },
    },
  });
}

/** Runs a few queries on a connection of their own, with a timeout. */
export async function withDatabase<T>(
  options: ServerOptions,
  work: (sql: Sql) => Promise<T>,
  settings?: Settings,
): Promise<T> {
  const pulse = new Pulse(), sql = connect(options, settings, { pulse });
  try {
    return await answerOf(
      serverOf(options),
      postgresSetupTimeoutMs,
      work(sql),
      Code.Unavailable,
      pulse,
    );
  } catch (error) {
    throw serverFault(options, error);
  } finally {
    await disconnect(sql);
  }
}

/** Tells one running database from all others, also from a physical copy of it. */
export async function databaseIdOf(sql: Queries): Promise<string> {
  const [row] = await sql`
    select extract(epoch from pg_postmaster_start_time()) || '/' || current_database() as id`;
  return row!.id;
}

export function serverOf({ url, tls }: ServerOptions): string {
  const { servers } = loginPlanOf(url, tls);
  return `PostgreSQL at ${servers.map(addressOf).join(", ")}`;
}

/** SQLSTATEs of temporary errors: connections, deadlocks, resources, shutdowns and locks. */
const temporary = /^(08|25|40|53|57|58|55006|55P03)/;
/** SQLSTATEs with which a trigger asks for a retry. */
const ofLock = /^(40001|40P01|55P03)/;
const missingGrant = "42501";
export const lockTimeout = "55P03";
/** SQLSTATEs that a value can cause, but also a broken trigger or server. */
const maybeOfValue = /^(0A000|4260[12]|XX000)/;
/** Codes of the library and the runtime for a failed login or TLS handshake. */
const ofHandshake = /CERT|SIGNATURE|^(SSL|SASL|AUTH|CHANNEL_BINDING)_/;

export function isTemporary({ code }: postgres.PostgresError): boolean {
  return temporary.test(code);
}

/** True if the server has refused a statement, and would do so again. */
export function isRefusal(error: unknown): error is postgres.PostgresError {
  return error instanceof postgres.PostgresError &&
    error.severity !== "FATAL" &&
    !isTemporary(error);
}

/** Converts an error for which no record is to blame. */
export function serverFault(
  options: ServerOptions,
  error: unknown,
): ConveyorError {
  if (error instanceof ConveyorError) return error;
  const { code = "" } = error as { readonly code?: string };
  const isPermanent = error instanceof postgres.PostgresError
    ? !temporary.test(code)
    : ofHandshake.test(code);
  return new ConveyorError(
    isPermanent ? Code.FailedPrecondition : Code.Unavailable,
    `Cannot use ${serverOf(options)}: ${wordsOf(error) || code}`,
    { cause: error },
  );
}

/**
 * The reason for a dead letter, if a row caused the error. Types such as tsvector report a bad value
 * as a syntax error or an internal error. So `convert` tries the values without the table.
 */
export async function rowFault(
  error: unknown,
  convert: () => Promise<unknown>,
): Promise<ConveyorError | undefined> {
  if (!(error instanceof postgres.PostgresError)) return undefined;
  const isOfRow = isOfValues(error) ||
    maybeOfValue.test(error.code) &&
      await convert().then(() => false, ({ code }) => code === error.code);
  return isOfRow
    ? valueRefusal(
      `PostgreSQL refused the row: ${wordsOf(error)}`,
      isOfColumn(error),
    )
    : undefined;
}

/**
 * Converts an error of a write that `rowFault` does not blame on a row. If the session was sound, a row
 * may still be the cause, so the stage searches for the first record that fails.
 */
export function writeFault(
  options: ServerOptions,
  error: unknown,
): ConveyorError {
  if (
    !(error instanceof postgres.PostgresError) || error.severity === "FATAL"
  ) {
    return serverFault(options, error);
  }
  const mustWait = isRaised(error)
    ? ofLock.test(error.code)
    : isTemporary(error) || error.code === missingGrant;
  if (mustWait) return serverFault(options, error);
  return new ConveyorError(
    unknownFault,
    `Cannot write to ${serverOf(options)}: ${wordsOf(error)}`,
    { cause: error },
  );
}

/** True if one statement would have updated a row twice, as with the keys 1 and "1". */
export function isRepeatedKey(error: unknown): boolean {
  return error instanceof postgres.PostgresError && error.code === "21000";
}

/** The error for a database that does not fit the options. */
export function misfit(message: string): ConveyorError {
  return new ConveyorError(Code.FailedPrecondition, message);
}

export function wordsOf(error: unknown): string {
  if (!(error instanceof postgres.PostgresError)) return messageOf(error);
  const { message, detail, code } = error;
  return `${message} (SQLSTATE ${code})${detail ? `. ${detail}` : ""}`;
}
