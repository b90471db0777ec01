/** Describes registered services and the services of pods in one form, so that one rule selects both. */
import {
  HealthStatus,
  ServiceType,
} from "../../../../proto/messages/common.ts";
import type { PodReplica } from "../../../../proto/messages/sidecar.ts";
import { endpointUrl } from "../../../base/address_forms.ts";
import {
  exactlyOnceCapability,
  groupIdsOf,
  type PodState,
  unregisteredReplicas,
} from "./pod_replicas.ts";
import type { RegisteredService } from "./types.ts";
import { memoized } from "../../../base/memoized.ts";

/** An instance of a service. */
export interface Listing {
  readonly id: string;
  readonly name: string;
  /** A service without a type can have any role. */
  readonly type: ServiceType;
  readonly labels: { readonly [name: string]: string };
  readonly groupIds: readonly string[];
  readonly isHealthy: boolean;
  readonly isDraining: boolean;
  /** The address to dial. For a service of another pod, it is that of the sidecar. */
  readonly url: string;
  readonly weight?: number;
  readonly stated: {
    readonly callsMax?: number;
    readonly recordTypes?: readonly string[];
    readonly exactlyOnce?: boolean;
  };
  readonly pod?: ListedPod;
}

export interface ListedPod {
  readonly sidecarId: string;
  readonly localEndpoint: string;
  /** "none": the sidecar has registered without traits, and passes no calls. */
  readonly reach: "own" | "sidecar" | "none";
  /** The token for calls through the sidecar. Absent if the sidecar takes a node token. */
  readonly token?: string;
}

/** An empty name or group matches all services. */
export interface ListingSelector {
  readonly serviceName: string;
  readonly groupId: string;
  readonly labels: Iterable<readonly [name: string, value: string]>;
}

/** The instances that a router knows. A service that is registered and in a pod counts once, as registered. */
export function routerListings(state: PodState, name = ""): Listing[] {
  return [
    ...state.services.list({ name, includeUnhealthy: true })
      .filter(({ endpoint }) => endpoint)
      .map((service) => registeredListing(state, service)),
    ...unregisteredReplicas(state, name).map(listingForRouter),
  ];
}

const listingForRouter = memoized(podListing);

/** `ownId` is the id of the sidecar that makes the calls, if a sidecar does. */
export function podListing(replica: PodReplica, ownId?: string): Listing {
  const { sidecarId, sidecarEndpoint, isHealthy, isDraining, token } = replica;
  const { serviceName, serviceType, localEndpoint, traits } = replica.service!;
  const reach = sidecarId === ownId ? "own" : traits ? "sidecar" : "none";
  return {
    id: `${sidecarId}/${serviceName}@${localEndpoint.replace(/^\w+:\/\//, "")}`,
    name: serviceName,
    // Both enums have the same numbers.
    type: traits?.isLookup ? ServiceType.Lookup : serviceType as number,
    labels: traits?.labels ?? {},
    groupIds: traits?.groupIds ?? [],
    isHealthy,
    isDraining,
    url: reach === "own" ? localEndpoint : sidecarEndpoint,
    stated: traits?.exactlyOnce ? { exactlyOnce: true } : {},
    pod: { sidecarId, localEndpoint, reach, ...token && { token } },
  };
}

export function isSelected(
  { serviceName, groupId, labels }: ListingSelector,
  listing: Pick<Listing, "name" | "groupIds" | "labels">,
): boolean {
  if (serviceName !== "" && serviceName !== listing.name) return false;
  if (groupId !== "" && !listing.groupIds.includes(groupId)) return false;
  for (const [name, value] of labels) {
    if (name.startsWith("conveyor/")) continue;
    if (listing.labels[name] !== value) return false;
  }
  return true;
}

/** What to do about a service of a pod that has the right name, but is not selected. */
export function lackOfPod({ groupId, labels }: ListingSelector): string {
  const parts = [...labels].filter(([name]) => !name.startsWith("conveyor/"))
    .map(([name, value]) => `+label:${name}=${value}`);
  if (groupId !== "") parts.push(`+group:${groupId}`);
  return `lacks the labels or the group that the stage selects: write ${
    parts.join("")
  } after its type in LOCAL_SERVICES, or change the selector`;
}

/** The instances that can have a role. A service without a type yields to a namesake in its pod that has this type. */
export function ofType(
  listings: readonly Listing[],
  type: ServiceType,
): Listing[] {
  const placeOf = ({ pod, name }: Listing) => `${pod?.sidecarId}/${name}`;
  const typed = new Set(
    listings.filter((each) => each.pod && each.type === type).map(placeOf),
  );
  return listings.filter((each) =>
    each.type ? each.type === type : !typed.has(placeOf(each))
  );
}

export function isCallable({ pod }: Listing): boolean {
  return pod?.reach !== "none";
}

export function takesCalls(listing: Listing): boolean {
  return listing.isHealthy && !listing.isDraining && isCallable(listing);
}

/** The health that a service reported, or unhealthy if its lease ran out. */
export function healthOf(service: RegisteredService): HealthStatus {
  return service.expired ? HealthStatus.Unhealthy : service.health.status;
}

function registeredListing(
  state: PodState,
  service: RegisteredService,
): Listing {
  const { identity, metadata } = service;
  return {
    id: identity.serviceId,
    name: identity.name,
    type: identity.serviceType,
    labels: metadata.labels,
    groupIds: groupIdsOf(state, service),
    isHealthy: healthOf(service) !== HealthStatus.Unhealthy,
    isDraining: service.draining,
    url: endpointUrl(service.endpoint!),
    weight: metadata.weight,
    stated: {
      callsMax: metadata.maxConcurrentRequests,
      recordTypes: metadata.recordTypesHandled,
      exactlyOnce: identity.capabilities.includes(exactlyOnceCapability),
    },
  };
}
