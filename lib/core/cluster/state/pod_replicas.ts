/** Reads the services of pods from the state, and finds the services that have also registered by themselves. */
import type { PodReplica } from "../../../../proto/messages/sidecar.ts";
import type { Sidecar } from "../../../../proto/messages/state.ts";
import { bareHost, endpointUrl } from "../../../base/address_forms.ts";
import { serviceToken } from "../../../base/service_token.ts";
import type { State } from "./state.ts";
import type { RegisteredService } from "./types.ts";
import { memoized } from "../../../base/memoized.ts";

export type PodState = Pick<State, "groups" | "services" | "sidecars">;

/** Capability of a sink that drops records whose idempotency_key it already has. */
export const exactlyOnceCapability = "exactly_once";

/**
 * The services with this name in all pods, in order of the sidecars' ids. An empty name matches all. A service that
 * has also registered gets the labels and groups of its registration.
 */
export function podReplicas(state: PodState, name = ""): PodReplica[] {
  const stated = statedReplicas(state, name);
  if (stated.length === 0) return [];
  const registrationOf = registrationsIn(state, name);
  return stated.map((replica) => {
    const service = replica.service!;
    const registered = registrationOf(replica);
    if (!registered || !service.traits) return replica;
    const traits = {
      ...service.traits,
      labels: { ...service.traits.labels, ...registered.metadata.labels },
      groupIds: [...service.traits.groupIds, ...groupIdsOf(state, registered)],
      exactlyOnce: service.traits.exactlyOnce ||
        registered.identity.capabilities.includes(exactlyOnceCapability),
    };
    const registeredUrl = endpointUrl(registered.endpoint!);
    return { ...replica, service: { ...service, traits }, registeredUrl };
  });
}

/** The services of pods that have not registered by themselves. */
export function unregisteredReplicas(state: PodState, name = ""): PodReplica[] {
  const stated = statedReplicas(state, name);
  if (stated.length === 0) return [];
  const registrationOf = registrationsIn(state, name);
  return stated.filter((each) => !registrationOf(each));
}

/** The group that a service has registered with, and the groups that it has joined. */
export function groupIdsOf(
  { groups }: Pick<State, "groups">,
  { identity: { serviceId, groupId } }: RegisteredService,
): string[] {
  return [groupId, ...groups.groupsOf(serviceId)].filter((id) => id !== "");
}

function statedReplicas({ sidecars }: PodState, name: string): PodReplica[] {
  return sidecars.list(name).flatMap(replicasIn)
    .filter(({ service }) => name === "" || service!.serviceName === name);
}

/** The state replaces the object of a sidecar at each change. */
const replicasIn = memoized((sidecar: Readonly<Sidecar>): PodReplica[] =>
  sidecar.services.map((service) => ({
    sidecarId: sidecar.sidecarId,
    sidecarEndpoint: sidecar.endpoint,
    service,
    isHealthy: !sidecar.expired && !service.traits?.isUnhealthy &&
      !sidecar.unhealthy.includes(service.serviceName),
    isDraining: sidecar.draining,
    ...sidecar.secret &&
      { token: serviceToken(sidecar.secret, service.serviceName) },
  }))
);

/** A registration means a service of a pod if it has the same name, and names the sidecar or has the same address. */
function registrationsIn(
  { services }: PodState,
  name: string,
): (replica: PodReplica) => RegisteredService | undefined {
  const byPlace = new Map<string, RegisteredService>();
  for (const service of services.list({ name, includeUnhealthy: true })) {
    const { identity, endpoint, sidecarId } = service;
    if (!endpoint) continue;
    const address = `${hostKey(endpoint.host)}:${endpoint.port}`;
    byPlace.set(`${identity.name} at ${address}`, service);
    if (sidecarId) byPlace.set(`${identity.name} in ${sidecarId}`, service);
  }
  return (replica) => {
    if (byPlace.size === 0) return undefined;
    const { serviceName } = replica.service!;
    return byPlace.get(`${serviceName} at ${outerAddress(replica)}`) ??
      byPlace.get(`${serviceName} in ${replica.sidecarId}`);
  };
}

/** Outside of its pod, a service on loopback has the host of its sidecar. */
function outerAddress({ service, sidecarEndpoint }: PodReplica): string {
  const local = URL.parse(service!.localEndpoint);
  if (!local) return "";
  const isLoopback = hostKey(local.hostname) === "localhost";
  const { hostname } = isLoopback ? URL.parse(sidecarEndpoint) ?? local : local;
  return `${hostKey(hostname)}:${portOf(local)}`;
}

export function portOf({ port, protocol }: URL): number {
  return Number(port) || (protocol === "https:" ? 443 : 80);
}

function hostKey(host: string): string {
  const bare = bareHost(host).toLowerCase();
  return bare === "127.0.0.1" || bare === "::1" ? "localhost" : bare;
}
