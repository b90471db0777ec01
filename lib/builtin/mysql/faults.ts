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

/** Values, constraints, and the SIGNAL of a trigger. */
export const rowStates: RegExp = /^(21|22|23|45)/;
const rowNumbers = [1118, 1265, 1364, 1366, 1526, 3819];
const missingGrants = [1044, 1142, 1143];

/** False if a write that has this error must wait. */
export function mayBeOfRow(error: unknown): error is ServerError {
  return isServerError(error) && !isTemporary(error) &&
    !missingGrants.includes(error.errno);
}

/** With this error, the stage finds out by other records whether a row is the cause. */
export function unclearFault(
  options: ServerOptions,
  error: ServerError,
): ConveyorError {
  const message = `Cannot write to ${serverOf(options)}: ${wordsOf(error)}`;
  return new ConveyorError(Code.Aborted, message);
}

export function isOfRow({ errno, sqlState }: ServerError): boolean {
  return rowStates.test(sqlState) || rowNumbers.includes(errno);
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
