/**
 * Starts a router under the identity that it has in its cluster. With founders, a router whose
 * directory is shut out starts once more, and joins under a new id.
 */
import { Code, ConveyorError } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import { otherRouters } from "../../metadata/consensus/other_routers.ts";
import { type Membership, membershipOf } from "../membership.ts";
import { ownAddressOf, type ResolvedRouterOptions } from "../router_options.ts";
import type { StartedNode } from "../start_node.ts";
import { findCluster, isShutOut, seatOf } from "./find_cluster.ts";
import { keptBy } from "./kept.ts";
import { Presence, type PresenceParts } from "./presence.ts";

type Fail = (reason: Error) => void;

/** `start` closes its parts if it rejects. */
export async function startAsMember<T>(
  options: ResolvedRouterOptions,
  fail: Fail,
  signal: AbortSignal,
  start: (
    membership: Membership,
    fail: Fail,
    signal: AbortSignal,
  ) => Promise<T>,
): Promise<T> {
  if (options.founders.length === 0) {
    return await start(await membershipOf(options, signal), fail, signal);
  }
  for (let wasShutOut = false;; wasShutOut = true) {
    const membership = await findCluster(options, wasShutOut, signal);
    const shutOut = new AbortController();
    let runs = false;
    const onFail: Fail = (reason) => {
      if (!isShutOut(reason)) fail(reason);
      else if (runs) fail(mustRestart(reason));
      else shutOut.abort(reason);
    };
    try {
      const ended = AbortSignal.any([signal, shutOut.signal]);
      const started = await start(membership, onFail, ended);
      runs = true;
      if (shutOut.signal.aborted) onFail(shutOut.signal.reason);
      return started;
    } catch (error) {
      if (!shutOut.signal.aborted || signal.aborted) throw error;
      log.warn("The cluster refuses this node, so it joins under a new id", {
        node: membership.identity.nodeId,
      });
    }
  }
}

/** The options with the node id that the router has got. */
export function placedAs(
  options: ResolvedRouterOptions,
  { identity: { nodeId } }: Membership,
): ResolvedRouterOptions {
  if (nodeId === options.nodeId) return options;
  const members = [{ id: nodeId, address: ownAddressOf(options) }];
  return { ...options, nodeId, members };
}

/** Adds the presence to the node of a router that has founders. The caller starts and closes it. */
export function withPresence(
  node: StartedNode,
  { options, ...parts }:
    & Pick<PresenceParts, "letters" | "fail">
    & { readonly options: ResolvedRouterOptions },
): StartedNode {
  if (options.founders.length === 0) return node;
  const { metadata, state } = node.replicated;
  const presence = new Presence({
    ...parts,
    metadata,
    identity: node.store.identity,
    removeAfterMs: options.removeAfterMs,
    seatOf: (signal) => seatOf(options, signal),
    keptBy: (nodeId) => keptBy(node, nodeId),
    isNew: () => state.nodes.generation === 0,
  });
  const hasLeft = (id: number) =>
    id !== node.nodeId && !otherRouters(node).has(id) &&
    !metadata.status().voters.includes(id) && keptBy(node, id) === undefined;
  return { ...node, presence, hasLeft };
}

/** Unavailable, so that a supervisor starts the router again. */
function mustRestart(cause: ConveyorError): ConveyorError {
  return new ConveyorError(
    Code.Unavailable,
    "Cannot continue: the cluster no longer has this node; start the router again, and it joins under a new id",
    { cause },
  );
}
