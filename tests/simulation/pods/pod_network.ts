/** The network between pods. A message goes to an address, and finds whichever router runs there now. */
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import type { LeaderPort } from "../../../lib/core/cluster/consensus/metadata.ts";
import type { FoundingPort } from "../../../lib/router/members/greeting.ts";
import type { MessageInit } from "../../../proto/codec.ts";
import {
  type ClusterNode,
  type GreetRequest,
  type GreetResponse,
  type JoinRequest,
  type JoinResponse,
  NodeSuffrage,
} from "../../../proto/messages/cluster.ts";
import type { Process } from "../process.ts";
import type { Site } from "./site.ts";

/** What answers on the Raft port of a pod. */
export interface Listener {
  readonly process: Process;
  greet(request: GreetRequest): GreetResponse;
  join?(request: JoinRequest, signal: AbortSignal): Promise<JoinResponse>;
}

/** The latest time at which the copy of a request to join arrives. */
const lateJoinMsMax = 20_000;

export function addressOf(pod: number): string {
  return `http://pod-${pod}:1`;
}

export function podAt(address = ""): number {
  return Number(/pod-(\d+)/.exec(address)?.[1] ?? 0);
}

export function clusterNodeOf(
  { nodeId = 0n, address = "" }: MessageInit<ClusterNode>,
): ClusterNode {
  return { nodeId, address, suffrage: NodeSuffrage.Unspecified, storeId: "" };
}

export function foundingPort(site: Site, process: Process): FoundingPort {
  const call = <T>(
    url: string,
    work: (listener: Listener, signal: AbortSignal) => Promise<T>,
  ): Promise<T> =>
    site.network.call(
      process,
      podAt(url),
      () => site.pod(podAt(url))?.listener,
      work,
    );
  return {
    greet: (url, request) =>
      call(url, (listener) => Promise.resolve(listener.greet(request))),
    join(url, { address = "", run = "", level = 0, nodeId = 0n }) {
      const join = (listener: Listener | undefined, signal: AbortSignal) =>
        listener?.join?.({ address, run, level, nodeId }, signal) ??
          Promise.reject(new ConveyorError(Code.Unimplemented, "no member"));
      // A proxy delivers the request once more, much later.
      site.world.after(site.chance.between(0, lateJoinMsMax), 0, () => {
        const { listener } = site.pod(podAt(url))!;
        listener?.process.enter(() =>
          void join(listener, new AbortController().signal).catch(() => {})
        );
      });
      return call(url, join);
    },
  };
}

export function podLeader(site: Site, process: Process): LeaderPort {
  return {
    propose: (leader, requestId, command, _signal, levels) =>
      site.network.call(
        process,
        podAt(leader.address),
        () => site.pod(podAt(leader.address))?.up,
        (up, signal) => up.propose(leader, requestId, command, signal, levels),
      ),
  };
}
