/** Finds the addresses at which the other routers of a cluster serve clients. */
import type { Member } from "./members.ts";
import type { ReplicatedState } from "./replicated_state.ts";

/** A router and its view of the cluster. */
export interface RouterPlace {
  readonly nodeId: number;
  readonly replicated: ReplicatedState;
  /** True if the routers serve with TLS. */
  readonly useTls: boolean;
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
