/** Decides what the errors of MySQL and of its library mean for a stage. */
import { Code, ConveyorError, messageOf } from "../../base/errors.ts";
import { addressOf, loginPlanOf } from "./login_plan.ts";
import type { ServerOptions } from "./server_options.ts";

/** An error that the server has sent. */
export interface ServerError extends Error {
  readonly errno: number;
  readonly sqlState: string;
}

export function isServerError(error: unknown): error is ServerError {
  return error instanceof Error && "sqlState" in error &&
    Object(error).errno > 0;
}

/** SQLSTATEs of connections, deadlocks, memory and statements that were ended. */
const temporaryStates = /^(08|25|40|70|HY001)/;
export const tooManyConnections: readonly number[] = [1040, 1203, 1226];
export const noSuchDatabase = 1049;
const temporaryNumbers = new Set([
  ...[1021, 1030, 1041, 1114, 1135], // No space, memory or thread
  ...tooManyConnections,
  ...[1180, 1205, 1206, 1412, 3572], // Commits and locks
  ...[1290, 1836, 1874], // The server is read-only, as during a failover.
  ...[1053, 1927, 3024, 3032, 4031], // Shutdowns and timeouts
]);
/** Codes of the library for a login that cannot succeed. */
const ofLogin = /^(HANDSHAKE_NO_SSL|AUTH_|MYSQL_CLEAR)|PUBLIC_KEY/;
/** The library's message for a user who logs in with ed25519, PAM or the like. It has no code of its own. */
const ofPlugin = /^Server requests authentication using unknown plugin (\w+).*/;
/** The library's message for a statement after a connection's end. It has no code. */
const ofLostConnection = /^Can't .* in closed state$/;

export function isTemporary({ errno, sqlState }: ServerError): boolean {
  return temporaryNumbers.has(errno) || temporaryStates.test(sqlState);
}

/** A CASE without a branch, data, constraints, views, and the usual SIGNAL of a trigger. */
export const rowStates: RegExp = /^(2[023]|4[45])/;
/** The classes that MySQL, MariaDB and ProxySQL use. Any other class comes from a SIGNAL. */
const serverStates =
  /^(0[0-278AKLPZ]|2[0-58F]|3[5DF]|4[024]|70|HY|OP|S[1RU]|XA|Y0)/;
/** The errors of a row whose SQLSTATE does not say so. */
const rowNumbers = new Set([
  ...[1118, 1301, 3751, 3905, 3906], // Too large for a row, a result or an index
  ...[1265, 1300, 1366, 1411, 1525, 1977, 3854, 3988], // Conversions
  ...[1364, 1423], // No value and no default
  ...[1369, 1526, 3819], // The checks of views, partitions and tables
  ...[1172, 1242, 1329, 1643], // A trigger finds several rows, or none.
  ...[3548, 3643], // The SRID of a geometry
  ...[4037, 4038, 4039, 4040], // MariaDB cannot parse a value as JSON.
]);
/** These errors have the SQLSTATE of a row, but every row would get them. */
const exhaustedCounter = 167;
const ambiguousColumn = 1052;
/** The number of a SIGNAL that sets no MYSQL_ERRNO. */
const signal = 1644;
const generalState = "HY000";
const missingGrants = [1044, 1142, 1143];

/** False if a write that has this error must wait. */
export function mayBeOfRow(error: unknown): error is ServerError {
  return isServerError(error) && !isTemporary(error) &&
    !missingGrants.includes(error.errno);
}

/** With this error, the stage searches for the first record that fails, and retries it. */
export function unclearFault(
  options: ServerOptions,
  error: ServerError,
): ConveyorError {
  const message = `Cannot write to ${serverOf(options)}: ${wordsOf(error)}`;
  return new ConveyorError(Code.Aborted, message);
}

/** True if the values of a row or a key have caused the error. A SIGNAL with a state of the server keeps its meaning. */
export function isOfRow({ errno, sqlState }: ServerError): boolean {
  if (errno === exhaustedCounter || errno === ambiguousColumn) return false;
  return rowStates.test(sqlState) || rowNumbers.has(errno) ||
    /^\w{5}$/.test(sqlState) && !serverStates.test(sqlState) ||
    errno === signal && sqlState === generalState;
}

/** For an error of a row: true if the type of a column or its NOT NULL is the reason. */
export function isOfColumn({ errno, sqlState }: ServerError): boolean {
  // 1690 is the sink's own sign for a second unique key.
  return sqlState.startsWith("22") && ![1690, signal].includes(errno) ||
    [1048, 1265, 1364, 1366].includes(errno);
}

export function serverOf({ url }: ServerOptions): string {
  return `MySQL at ${addressOf(loginPlanOf(url))}`;
}

/** Converts an error for which no record is to blame. */
export function serverFault(
  options: ServerOptions,
  error: unknown,
): ConveyorError {
  if (error instanceof ConveyorError) return error;
  const { code = "" } = Object(error), words = wordsOf(error);
  const isPermanent = isServerError(error)
    ? !isTemporary(error)
    : ofLogin.test(code) || ofPlugin.test(messageOf(error)) ||
      code === "HANDSHAKE_SSL_ERROR" && /cert|issuer/i.test(words);
  return new ConveyorError(
    isPermanent ? Code.FailedPrecondition : Code.Unavailable,
    `Cannot use ${serverOf(options)}: ${words || code}`,
    { cause: error },
  );
}

/** The error for a database that does not fit the options. */
export function misfit(message: string): ConveyorError {
  return new ConveyorError(Code.FailedPrecondition, message);
}

export function wordsOf(error: unknown): string {
  return isServerError(error)
    ? `${error.message} (error ${error.errno})`
    : messageOf(error).replace(ofLostConnection, "the connection was lost")
      .replace(
        ofPlugin,
        "the user logs in with the plugin $1, which is not supported. " +
          "Put a user into \"url\" that was made by CREATE USER … IDENTIFIED BY 'password'",
      );
}
