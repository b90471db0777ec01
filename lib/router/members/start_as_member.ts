/**
 * Starts a router under the identity that it has in its cluster. With founders, a router whose
 * directory is shut out starts once more, and joins under a new id. A router whose history has lost
 * starts once more with an empty log, and keeps its id.
 */
import { Code, ConveyorError } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import { otherRouters } from "../../core/cluster/consensus/other_routers.ts";
import { OtherHistoryError } from "../../core/cluster/consensus/refusal.ts";
import { giveUpHistory } from "../recovery/aside.ts";
import { type Membership, membershipOf } from "./membership.ts";
import { ownAddressOf, type ResolvedRouterOptions } from "../router_options.ts";
import type { StartedNode } from "../start/start_node.ts";
import { reportOf } from "../dead_letters/letter_reports.ts";
import { findCluster, isShutOut, seatOf } from "./find_cluster.ts";
import { keptBy } from "./kept.ts";
import { requireRoomForMember } from "./local_buffers.ts";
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
  const hasFounders = options.founders.length > 0;
  for (let wasShutOut = false;;) {
    const membership = hasFounders
      ? await findCluster(options, wasShutOut, signal)
      : await membershipOf(options, signal);
    const shutOut = new AbortController();
    let runs = false;
    const onFail: Fail = (reason) => {
      if (reason instanceof OtherHistoryError && !runs) shutOut.abort(reason);
      else if (!hasFounders || !isShutOut(reason)) fail(reason);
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
    }
    const node = membership.identity.nodeId;
    wasShutOut = isShutOut(shutOut.signal.reason);
    if (wasShutOut) {
      log.warn("The cluster refuses this node, so it joins under a new id", {
        node,
      });
    } else {
      log.info("The cluster has another history, so this node joins it again", {
        node,
      });
      await giveUpHistory(options.dataDir);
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
    requireRoom: () => requireRoomForMember(node.replicated),
    isNew: () => state.nodes.generation === 0,
  });
  // Until the removal of a router, no other one lists its dead letters.
  const hasLetters = (id: number) =>
    !!reportOf(state, node.store.identity.clusterId, id)?.count;
  const hasLeft = (id: number) =>
    id !== node.nodeId && !otherRouters(node).has(id) &&
    !metadata.status().voters.includes(id) && !hasLetters(id) &&
    keptBy(node, id) === undefined;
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
