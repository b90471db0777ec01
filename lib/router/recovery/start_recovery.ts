/**
 * The part of a running router in a recovery. A survivor installs the recovered state like a snapshot of
 * a leader, so nothing restarts. A former member stops.
 */
import { log } from "../../base/log.ts";
import type { KvStore } from "../../core/cluster/store/kv_store.ts";
import type { ResolvedRouterOptions } from "../router_options.ts";
import type { StartedNode } from "../start/start_node.ts";
import { serveOrders } from "./orders.ts";
import { cannotRecover, hasLeader, type Step, takeStep } from "./recovery.ts";
import {
  noteReplaced,
  probeAddresses,
  wasReplaced,
} from "./second_clusters.ts";

export async function startRecovery(
  options: ResolvedRouterOptions,
  store: KvStore,
  node: StartedNode,
): Promise<{ close(): Promise<void> }> {
  const { dataDir, dial } = options;
  const { replicated: { metadata }, peer, gate } = node;
  gate.onReplaced = () => {
    gate.onReplaced = undefined;
    noteReplaced(dataDir, store);
    peer.shutOut();
  };
  if (await wasReplaced(dataDir, store)) gate.onReplaced?.();
  const take = async (step: Step): Promise<string> => {
    if (metadata.role.lead !== 0) throw hasLeader(metadata.role.lead);
    return await takeStep(step, {
      store,
      storeOf: (nodeId) => gate.storeOf(nodeId),
      dial: () => dial,
      install: async (snapshot, lastIndex) => {
        if (!await peer.recover(snapshot, lastIndex)) {
          throw cannotRecover("a leader has appeared, or the router stops");
        }
        const { clusterId } = store.identity;
        log.warn("Recovered: this node is the only member", { clusterId });
      },
    });
  };
  const closing = new AbortController(), { signal } = closing;
  const running = Promise.all([
    serveOrders(dataDir, take, signal),
    probeAddresses(node, options, signal),
  ]);
  return {
    close: async () => {
      closing.abort();
      await running;
    },
  };
}
