/** Compares the heartbeat of a sidecar with the state. Nearly all heartbeats report no change. */
import type {
  KnownAssignments,
  SidecarHeartbeatRequest,
} from "../../../../proto/messages/sidecar.ts";
import {
  LeaseKind,
  type LeaseRef,
  type Sidecar,
} from "../../../../proto/messages/state.ts";
import type { HeldAssignment } from "../../../core/cluster/state/assignments.ts";

export function leaseOf(
  { sidecarId, registrationId }: Pick<Sidecar, "sidecarId" | "registrationId">,
): LeaseRef {
  return { kind: LeaseKind.Sidecar, id: sidecarId, registrationId };
}

/** The names of the unhealthy services, if they have changed. A sidecar that lists no service reports nothing. */
export function changedHealth(
  sidecar: Readonly<Sidecar> | undefined,
  { serviceHealth }: SidecarHeartbeatRequest,
): string[] | undefined {
  if (!sidecar || serviceHealth.length === 0) return undefined;
  const reported = serviceHealth.filter(({ healthy }) => !healthy);
  if (reported.length + sidecar.unhealthy.length === 0) return undefined;
  const names = new Set(sidecar.services.map((each) => each.serviceName));
  const unhealthy = new Set(
    reported.map((each) => each.serviceName).filter((name) => names.has(name)),
  );
  const changed = unhealthy.symmetricDifference(new Set(sidecar.unhealthy));
  return changed.size === 0 ? undefined : [...unhealthy];
}

/** True if the sidecar needs no command. */
export function knowsAll(
  sidecar: Readonly<Sidecar>,
  { versions, draining }: KnownAssignments,
  held: readonly HeldAssignment[],
): boolean {
  return draining === sidecar.draining &&
    Object.keys(versions).length === held.length &&
    held.every(({ assignment, version }) =>
      versions[assignment.pipelineId] === BigInt(version)
    );
}

export function asTold(
  { versions, draining }: KnownAssignments,
): Pick<Sidecar, "told" | "toldDraining"> {
  const told = Object.entries(versions).map(([id, version]) =>
    [id, Number(version)] as const
  );
  return { told: Object.fromEntries(told), toldDraining: draining };
}
