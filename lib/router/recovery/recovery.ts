/**
 * The two steps of `conveyor recover`, for a running router and for a stopped one. Each step first asks
 * the other members, because a recovery would shut out a cluster that still works.
 */
import {
  NodeSuffrage,
  type StatusResponse,
} from "../../../proto/messages/cluster.ts";
import { asConveyorError, Code, ConveyorError } from "../../base/errors.ts";
import { withTimeout } from "../../base/pause.ts";
import { LeaderClient } from "../../core/cluster/consensus/leader_client.ts";
import { replaces } from "../../core/cluster/consensus/lineage.ts";
import type { Member } from "../../core/cluster/consensus/members.ts";
import type { KvStore } from "../../core/cluster/store/kv_store.ts";
import type { SnapshotManifest } from "../../core/cluster/store/store.ts";
import type { ConnectOptions } from "../../core/net/channel_options.ts";
import { memberAnswerMs } from "./limits.ts";
import { type Remains, remainsOf, stageRecovery } from "./remains.ts";

/** "look" changes nothing. */
export type Step = "look" | "recover";

/** The node that is left. */
export interface Survivor {
  readonly store: KvStore;
  /** The id of the store with which a member was first met. Empty if it is not known. */
  readonly storeOf: (nodeId: number) => string;
  readonly dial: (address: string) => ConnectOptions;
  /** `lastIndex` is the end of the log that the snapshot contains. */
  install(snapshot: SnapshotManifest, lastIndex: number): Promise<void>;
}

/** Another member. It has a status if it runs with the survivor's history. */
interface Asked extends Member {
  readonly status?: StatusResponse;
  readonly text: string;
}

/** Resolves with the text for the operator. FailedPrecondition if the cluster must not be recovered. */
export async function takeStep(step: Step, own: Survivor): Promise<string> {
  const { store } = own, { nodeId } = store.identity;
  const remains = await remainsOf(store);
  if (remains.lastIndex === 0) {
    throw cannotRecover(`node ${nodeId} has never got the cluster's state`);
  }
  if (remains.others.length === 0) {
    throw cannotRecover(
      `node ${nodeId} is the only member, and needs no other`,
    );
  }
  const asked = await Promise.all(remains.others.map((it) => ask(it, own)));
  refuseLiving(nodeId, asked);
  if (step === "look") return summaryOf(nodeId, remains, asked);
  const mark = crypto.randomUUID().slice(0, 8);
  await own.install(
    await stageRecovery(store, remains, mark),
    remains.lastIndex,
  );
  return `Recovered: node ${nodeId} is the only member. Routers with --founders join by themselves. ` +
    "Start any other with an empty data directory, a new --node-id, and --join in place of --peers. " +
    "To keep its directory and its dead letters, start all routers with --founders";
}

export function cannotRecover(reason: string): ConveyorError {
  return new ConveyorError(
    Code.FailedPrecondition,
    `Cannot recover: ${reason}`,
  );
}

async function ask(member: Member, own: Survivor): Promise<Asked> {
  const { id, address } = member, { identity, view } = own.store;
  await using client = new LeaderClient(own.dial(address));
  const status = await withTimeout(
    memberAnswerMs,
    (signal) => client.status(member, signal),
  ).catch((error) => {
    const { code, message, problem } = asConveyorError(error);
    const runs = code === Code.Unauthenticated ||
      code === Code.PermissionDenied || problem?.kind === "certificate";
    if (!runs) return;
    throw cannotRecover(
      `a router runs at ${address}, and may have a leader. Stop it, or give --bearer-token ` +
        `and the --tls flags that it needs. ${message}`,
    );
  });
  if (!status) return { ...member, text: "does not answer" };
  if (replaces(status.clusterId, identity.clusterId)) {
    throw cannotRecover(
      `the cluster was recovered already, and runs at ${address}. Let this router join it`,
    );
  }
  const met = own.storeOf(Number(status.nodeId));
  const isStranger = status.clusterId !== identity.clusterId ||
    status.nodes.some(({ nodeId, storeId }) =>
      nodeId === status.nodeId && met !== "" && storeId !== met
    );
  if (isStranger) return { ...member, text: "runs with another history" };
  const text = status.lastIndex > view.lastIndex()
    ? `runs, and has a longer log: recover node ${id} instead, to lose less`
    : "runs";
  return { ...member, status, text };
}

function refuseLiving(own: number, asked: readonly Asked[]): void {
  const statuses = asked.flatMap(({ status }) => status ?? []);
  const running = [BigInt(own), ...statuses.map(({ nodeId }) => nodeId)];
  for (const { leader, nodes } of statuses) {
    if (leader) throw hasLeader(leader.nodeId);
    const voters = nodes.filter((it) => it.suffrage === NodeSuffrage.Voter);
    const left = voters.filter(({ nodeId }) => running.includes(nodeId));
    if (2 * left.length <= voters.length) continue;
    throw cannotRecover(
      `nodes ${left.map(({ nodeId }) => nodeId).join(", ")} are a majority. ` +
        "They elect a leader when they all run and reach each other",
    );
  }
}

export function hasLeader(nodeId: number | bigint): ConveyorError {
  return cannotRecover(
    `the cluster has a leader, node ${nodeId}. "conveyor nodes" lists its members`,
  );
}

function summaryOf(
  nodeId: number,
  { state, replicated: { atMs } }: Remains,
  asked: readonly Asked[],
): string {
  const pipelines = state.pipelines.list().map(({ pipelineId }) => pipelineId);
  const time = atMs > 0 ? new Date(atMs).toISOString() : "its founding";
  return [
    `Node ${nodeId} knows the cluster as of ${time}.`,
    `Pipelines: ${pipelines.join(", ") || "none"}`,
    "A recovery removes these members for good, also if their disks return:",
    ...asked.map((it) => `  node ${it.id} at ${it.address} ${it.text}`),
    "What may be lost:",
    "  Later changes of pipelines. Apply them again.",
    "  Later offsets. Sources send those records again, so they can repeat.",
    '  Later progress of mirrors. Check each one with "conveyor verify".',
    '  The dead letters of the removed members. "conveyor gaps" will list them.',
  ].join("\n");
}
