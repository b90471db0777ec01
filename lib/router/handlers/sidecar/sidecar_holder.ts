/** Finds out which sidecar holds an id, for a registration that may have lost it. */
import type { SidecarHeartbeatRequest } from "../../../../proto/messages/sidecar.ts";
import type { Sidecar } from "../../../../proto/messages/state.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";
import { msOf } from "../../../base/wire_time.ts";
import type { CallContext } from "../../../core/net/rpc/handler.ts";

/**
 * The holder, if it has replaced the registration of a heartbeat. A holder whose lease has expired
 * does not count, nor does an older one, which a restored snapshot may contain.
 */
export function newerThan(
  { registrationId, registeredAt }: Pick<
    SidecarHeartbeatRequest,
    "registrationId" | "registeredAt"
  >,
  holder: Readonly<Sidecar> | undefined,
): Readonly<Sidecar> | undefined {
  if (!holder || holder.expired) return undefined;
  if (["", holder.registrationId].includes(registrationId)) return undefined;
  return holder.registeredAtMs >= (msOf(registeredAt) ?? 0)
    ? holder
    : undefined;
}

/**
 * NotFound if the id has no holder, FailedPrecondition if it is another registration. An empty
 * registration matches any.
 */
export function requireHeld(
  holder: Readonly<Sidecar> | undefined,
  sidecarId: string,
  registrationId: string,
): void {
  const action = `watch the assignments of sidecar "${sidecarId}"`;
  if (!holder) {
    throw new ConveyorError(
      Code.NotFound,
      `Cannot ${action}: it is not registered`,
    );
  }
  if (["", holder.registrationId].includes(registrationId)) return;
  throw new ConveyorError(
    Code.FailedPrecondition,
    `Cannot ${action}: "${holder.endpoint}" has registered under the same id`,
  );
}

/** True if the caller's token has other limits than the registration. The sidecar must then register again. */
export function hasOtherLimits(
  holder: Readonly<Sidecar> | undefined,
  { caller, reach }: Pick<CallContext, "caller" | "reach">,
): boolean {
  if (holder === undefined || caller === undefined) return false;
  return holder.only !== reach?.patterns.toString();
}
