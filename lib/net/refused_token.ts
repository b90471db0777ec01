// Pure: no I/O, no clock, no randomness.
/**
 * A service of the kit refuses a wrong token before it reads a record, and says so in a trailer. The stage then knows
 * that no record is at fault. The status alone does not prove that, because a function can throw it for one record.
 */
import { Code, hasCode } from "../base/errors.ts";

/** The trailer of such a refusal. Its value is "missing", "wrong" or "unchecked". */
export const refusedTokenTrailer = "conveyor-refused-token";

/** True if a service has refused the token of a call, and has read no record. */
export function isRefusedToken(error: unknown): boolean {
  return hasCode(error, Code.Unauthenticated) &&
    refusedTokenTrailer in error.metadata;
}
