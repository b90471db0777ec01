/** Finds the addresses at which the other routers of a cluster serve clients. */
import type { Sidecar } from "../../../proto/messages/state.ts";
import type { Callee } from "../../net/channel_pool.ts";
import { proofIdsMax } from "../limits.ts";
import type { Member } from "./members.ts";
import type { ReplicatedState } from "./replicated_state.ts";

/** A router and its view of the cluster. */
export interface RouterPlace {
  readonly nodeId: number;
  readonly replicated: ReplicatedState;
  /** True if the routers serve with TLS. */
  readonly useTls: boolean;
  /** True if this router has neither tokens nor a token of its own. */
  readonly isTokenless?: boolean;
  /** True for a member that only waits for its removal, as after a scale-down. Its silence is no fault. */
  readonly hasLeft?: (nodeId: number) => boolean;
}

/** The members that should answer, with this router. */
export function expectedMembers(
  { replicated, hasLeft }: RouterPlace,
): readonly Member[] {
  return replicated.metadata.members
    .filter(({ id, removed }) => !removed && !hasLeft?.(id));
}

/** URLs of the other live routers, by node id. */
export function otherRouters(
  { nodeId, replicated, useTls }: RouterPlace,
  { includeExpired = false } = {},
): ReadonlyMap<number, string> {
  const scheme = useTls ? "https" : "http";
  return new Map(
    replicated.state.nodes.list()
      .filter((node) =>
        (includeExpired || !node.expired) && node.nodeId !== nodeId
      )
      .map((node) => [node.nodeId, `${scheme}://${node.address}`]),
  );
}

/**
 * Another router, for a call that shows records. Routers may be unable to read each other's files. So a router
 * without tokens proves that it has the state: it sends the random ids of the routers' leases. It sends several,
 * because the callee's state can be a little older or newer.
 */
export function routerCallee(place: RouterPlace, url: string): Callee {
  const ids = place.isTokenless ? leaseIds(place).slice(0, proofIdsMax) : [];
  return { endpoint: url, secret: ids.join() || undefined };
}

export function isRouterProof(place: RouterPlace, token: string): boolean {
  const sent = token.split(",");
  return leaseIds(place).some((id) => id !== "" && sent.includes(id));
}

/** As `routerCallee`. A sidecar knows the id of its own lease. */
export function sidecarCallee(
  { isTokenless }: RouterPlace,
  sidecar: Readonly<Sidecar>,
): Callee {
  const { endpoint, secret, registrationId } = sidecar;
  return isTokenless ? { endpoint, secret: secret ?? registrationId } : sidecar;
}

function leaseIds({ replicated }: RouterPlace): string[] {
  return replicated.state.nodes.list().map((node) => node.registrationId);
}
