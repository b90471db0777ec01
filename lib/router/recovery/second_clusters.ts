/**
 * Finds and ends a second cluster. Two clusters that have removed each other's members never dial each
 * other. So a leader sends its Hello to the founders that are no members, and after a recovery to all
 * former members, unless it is a copy of their cluster. The gates do the rest.
 */
import { raftService } from "../../../proto/services.ts";
import { systemClock } from "../../base/clock.ts";
import { asConveyorError } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import { pause } from "../../base/pause.ts";
import { onBeat } from "../../base/scheduler.ts";
import { isRecovered } from "../../core/cluster/consensus/lineage.ts";
import { helloFrame } from "../../core/cluster/consensus/raft_frame.ts";
import type { Hello } from "../../core/cluster/consensus/transport.ts";
import {
  readFile,
  replaceFile,
} from "../../core/cluster/store/replace_file.ts";
import type { RaftStore } from "../../core/cluster/store/store.ts";
import { openChannel } from "../../core/net/late_channel.ts";
import { optionsFor } from "../../core/net/options_for.ts";
import type { ResolvedRouterOptions } from "../router_options.ts";
import type { StartedNode } from "../start/start_node.ts";
import { askStatus } from "./ask_status.ts";
import { FormerCluster } from "./former_cluster.ts";
import { memberAnswerMs, moveElections } from "./limits.ts";

/** Time between a leader's looks for a second cluster. */
const probeMs = 3_000;

/** Runs until `signal` aborts. */
export async function probeAddresses(
  { replicated: { metadata }, gate, histories }: StartedNode,
  { founders, dial, consensus }: ResolvedRouterOptions,
  signal: AbortSignal,
): Promise<void> {
  const formerCluster = new FormerCluster({
    ask: (address) => askStatus(address, dial, signal),
    isMember: ({ nodeId, storeId }) =>
      metadata.members.some(({ id, removed }) =>
        !removed && BigInt(id) === nodeId &&
        ["", gate.storeOf(id)].includes(storeId)
      ),
    alert: (what) => histories.note(what),
    patienceMs: moveElections * consensus.electionTicks * consensus.tickMs,
    clock: systemClock,
  });
  for (; !signal.aborted; await pause(probeMs, signal, onBeat())) {
    if (metadata.role.role !== "leader") continue;
    const { members } = metadata, hello = gate.answer();
    const former = isRecovered(hello.clusterId) ? members : [];
    const urls = new Set([...founders, ...former.map((it) => it.address)]);
    for (const { address, removed } of members) {
      if (!removed) urls.delete(address);
    }
    urls.delete("");
    const told = isRecovered(hello.clusterId)
      ? await formerCluster.toTell(hello.clusterId, [...urls])
      : [...urls];
    await Promise.all(told.map((url) =>
      // Any cluster may use the address of a former member now, so that Hello claims nothing.
      send(url, founders.includes(url) ? hello : { ...hello, address: "" })
        .catch((error) => gate.refusedBy(url, asConveyorError(error)))
    ));
  }

  async function send(url: string, hello: Hello): Promise<void> {
    const channel = await openChannel(url, optionsFor(url, dial));
    const frames = ReadableStream.from([helloFrame(hello)]);
    const options = { signal, timeoutMs: memberAnswerMs };
    const { exchange } = raftService.methods;
    await Array.fromAsync(channel.stream(exchange, frames, options))
      .finally(() => channel.close());
  }
}

/**
 * Notes in the data directory that a recovered cluster has replaced the node's own. Otherwise two such
 * nodes could elect a leader whenever that cluster is out of reach.
 */
export function noteReplaced(directory: string, store: RaftStore): void {
  log.error("The cluster was recovered without this node, so the node stops");
  try {
    replaceFile(`${directory}/replaced`, noteOf(store));
  } catch (error) {
    log.warn('Cannot write the file "replaced"', { error });
  }
}

/** A note does not count for a new store, nor after a recovery of this one. */
export async function wasReplaced(
  directory: string,
  store: RaftStore,
): Promise<boolean> {
  return await readFile(`${directory}/replaced`) === noteOf(store);
}

/** The text of a note that holds for this store in this cluster. */
export function noteOf({ identity, storeId }: RaftStore): string {
  return `${identity.clusterId} ${storeId}\n`;
}
