/** Converts changes of the replicated state to events for the watchers of services. */
import { EventType } from "../../../../proto/messages/registry.ts";
import {
  matchesQuery,
  type ServiceQuery,
} from "../../../core/cluster/state/services.ts";
import type {
  RegisteredService,
  StateEvent,
} from "../../../core/cluster/state/types.ts";

/** An event and its service. */
export interface ServiceChange {
  readonly eventType: EventType;
  readonly service: RegisteredService;
  /** The partitions of the event; undefined if it is not about partitions. */
  readonly partitions?: readonly number[];
}

/**
 * If a change makes a service match the query, the watcher gets Added. If it no longer matches, the
 * watcher gets Removed.
 */
export function serviceChange(
  event: StateEvent,
  query: ServiceQuery,
): ServiceChange | undefined {
  switch (event.kind) {
    case "serviceAdded":
      return matchesQuery(event.service, query)
        ? { eventType: EventType.Added, service: event.service }
        : undefined;
    case "serviceRemoved":
      return matchesQuery(event.service, query)
        ? { eventType: EventType.Removed, service: event.service }
        : undefined;
    case "serviceModified":
    case "serviceHealthChanged": {
      const before = matchesQuery(event.before, query);
      const after = matchesQuery(event.service, query);
      if (!before && !after) return undefined;
      const { service } = event;
      if (!before) return { eventType: EventType.Added, service };
      if (!after) {
        return { eventType: EventType.Removed, service: event.before };
      }
      const eventType = event.kind === "serviceModified"
        ? EventType.Modified
        : EventType.HealthChanged;
      return { eventType, service };
    }
    case "partitionsAssigned":
    case "partitionsRevoked": {
      const { service, partitions } = event;
      if (!matchesQuery(service, query)) return undefined;
      const eventType = event.kind === "partitionsAssigned"
        ? EventType.PartitionsAssigned
        : EventType.PartitionsRevoked;
      return { eventType, service, partitions };
    }
    default:
      return undefined;
  }
}
