/** Describes the pulls from services, which have a registration or an address. */
import { endpointUrl } from "../../base/address_forms.ts";
import {
  cursorsCapability,
  type PullAssignment,
} from "../cluster/state/pull_assignments.ts";
import type { PullChannels, PullTarget } from "./source_pull.ts";

/** A source that a stage names by its address. */
export interface AddressedSource extends Pick<PullTarget, "sourceId" | "url"> {
  /** Changes with the address. */
  readonly key: string;
  /** The number of partitions that the routers share. 0 if one router pulls all. */
  readonly partitions: number;
  /** New channels for one pull. */
  channels(partition: number): PullChannels;
}

export interface ServicePull {
  /** If it changes, a new pull starts. */
  readonly key: string;
  readonly target: Omit<PullTarget, "consumerId" | "inFlightMax">;
  /** Number of assignments of the source. */
  readonly of: number;
}

export function registeredPull(
  { sourceId, source, partition, of }: PullAssignment,
): ServicePull {
  const url = endpointUrl(source.endpoint!);
  const renumbers = source.identity.capabilities.includes(cursorsCapability);
  return {
    key: JSON.stringify([sourceId, partition, source.registrationId, url]),
    target: {
      sourceId,
      partition,
      url,
      registeredName: source.identity.name,
      renumbers,
      waitsAtLargeRecord: renumbers,
    },
    of,
  };
}

export function addressedPull(
  { key, sourceId, url, partitions, channels }: AddressedSource,
  assignment: number,
): ServicePull {
  const partition = partitions > 0 ? assignment : undefined;
  return {
    key: `${key}/${assignment}`,
    target: { sourceId, partition, url, channels: channels(assignment) },
    of: partitions || 1,
  };
}
