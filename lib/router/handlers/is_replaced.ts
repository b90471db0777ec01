/** Detects that a registration is outdated. The answer to its heartbeat reports this. */
import { Code, hasCode } from "../../base/errors.ts";

/** Whether the state refused a command because the id has another registration, or none. */
export function isReplaced(error: unknown): boolean {
  return hasCode(error, Code.FailedPrecondition, Code.NotFound);
}
