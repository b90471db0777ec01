/** Tells which services an event has changed, so that a view of the state renews only these. */
import type { RegisteredService, StateEvent } from "./types.ts";

/** The registration as it is after the event, and as it was before. */
export function changedRegistrations(event: StateEvent): RegisteredService[] {
  switch (event.kind) {
    case "serviceAdded":
    case "serviceRemoved":
    case "groupMembersChanged":
      return [event.service];
    case "serviceModified":
    case "serviceHealthChanged":
      return [event.service, event.before];
    default:
      return [];
  }
}

/** The names whose instances have changed, in the registry or in a pod. A name can repeat. */
export function changedServiceNames(event: StateEvent): string[] {
  if (event.kind !== "sidecarChanged") {
    return changedRegistrations(event).map(({ identity }) => identity.name);
  }
  return [...event.sidecar.services, ...event.before?.services ?? []]
    .map(({ serviceName }) => serviceName);
}
