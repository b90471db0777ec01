/**
 * Validates registrations of sidecars, and normalizes them.
 */
import { Code } from "../../../base/errors.ts";
import { sidecarServicesMax } from "../limits.ts";
import type { Sidecar } from "../../../../proto/messages/state.ts";
import { badId, refuse } from "./rules.ts";
import { badLease, badSize } from "./service_rules.ts";
import type { Refused } from "./types.ts";

/** Returns the normalized sidecar, or the reason to refuse it. */
export function checkedSidecar(
  sidecar: Sidecar | undefined,
  atMs: number,
): Readonly<Sidecar> | Refused {
  const { services } = sidecar ?? {};
  if (!sidecar || !services) {
    return refuse(Code.InvalidArgument, "sidecar", "must be set", "nothing");
  }
  if (services.length > sidecarServicesMax) {
    return refuse(
      Code.InvalidArgument,
      "local_services",
      `must name at most ${sidecarServicesMax} services`,
      services,
    );
  }
  // The traits do not count: a stored command that was accepted must be accepted in each replay.
  const counted = services.map(({ traits: _traits, ...rest }) => rest);
  const bad = badId("sidecar_id", sidecar.sidecarId) ??
    badId("registration_id", sidecar.registrationId) ??
    badId("sidecar_endpoint", sidecar.endpoint) ??
    badLease(sidecar.leaseTtlMs) ??
    badSize("local_services", { ...sidecar, services: counted }) ??
    services.map((each) =>
      badId("local_services.service_name", each.serviceName) ??
        badId("local_services.local_endpoint", each.localEndpoint)
    ).find((each) => each !== undefined);
  return bad ?? {
    ...sidecar,
    registeredAtMs: atMs,
    expired: false,
    draining: false,
    unhealthy: [],
    told: {},
    toldDraining: false,
  };
}
