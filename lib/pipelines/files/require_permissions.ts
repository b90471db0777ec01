/** Checks the permissions of the client before they are used. */
import { Code, ConveyorError } from "../../base/errors.ts";
import {
  joinNeeds,
  missingPermissions,
  type Needs,
  processPermits,
  runtimeVariables,
} from "../../base/permissions.ts";

/** Throws PermissionDenied that names every missing permission, also for environment variables. */
export function requirePermissions(...needs: readonly Partial<Needs>[]): void {
  const missing = missingPermissions(
    "client",
    joinNeeds(...needs),
    ["CONVEYOR_*", ...runtimeVariables],
    processPermits,
  );
  if (missing !== undefined) {
    throw new ConveyorError(Code.PermissionDenied, missing);
  }
}
