/** Finds the addresses at which the other routers of a cluster serve clients. */
import type { Sidecar } from "../../../../proto/messages/state.ts";
import type { Callee } from "../../net/channel_pool.ts";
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
  /** As in router_secret.ts. Undefined if a token or a certificate says who this router is. */
  readonly secret?: string | undefined;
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

/** Another router, with the proof that this router is a member. */
export function routerCallee({ secret }: RouterPlace, url: string): Callee {
  return secret === undefined ? url : { endpoint: url, secret };
}

/** As `routerCallee`. Any user can register a sidecar, so it gets only the id of its own lease. */
export function sidecarCallee(
  { isTokenless }: Pick<RouterPlace, "isTokenless">,
  sidecar: Readonly<Sidecar>,
): Readonly<Sidecar> {
  const secret = sidecar.secret ?? sidecar.registrationId;
  return isTokenless ? { ...sidecar, secret } : sidecar;
}
