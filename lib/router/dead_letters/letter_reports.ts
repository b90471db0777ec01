/**
 * What each router has reported about its dead letters. The reports are stored as checkpoints.
 * Later versions must read this form.
 */
import type { MessageInit } from "../../../proto/codec.ts";
import type { Command } from "../../../proto/messages/state.ts";
import { foundingId } from "../../core/cluster/consensus/lineage.ts";
import type { State } from "../../core/cluster/state/state.ts";
import { clusterKinds } from "../../core/net/access/checkpoint_kinds.ts";
import type { SparePlace } from "./spare_rules.ts";

export interface Report {
  /** A backup can bring the reports of another cluster. */
  readonly clusterId: string;
  readonly storeId: string;
  /** The versionstamp of the store's last commit. A stored report can lack it. */
  readonly stamp?: string;
  readonly count: number;
  /** The pipelines with the most dead letters. */
  readonly pipelines: readonly (readonly [id: string, count: number])[];
  /** Absent without spares. A release that makes none leaves it out of its first report, so no stale spare is adopted. */
  readonly spares?: SparePlace;
}

const checkpointId = "conveyor/letters";
const reportsPrefix = clusterKinds.letters.prefix;

/** A checkpoint in the state is replaced, and never changed. */
const parsed: WeakMap<object, Report> = new WeakMap();

/** Undefined if the router has never had dead letters. */
export function reportOf(
  state: State,
  clusterId: string,
  nodeId: number,
): Report | undefined {
  const checkpoint = state.checkpoints.get(reportsPrefix + nodeId);
  if (checkpoint?.checkpointId !== checkpointId) return undefined;
  const report: Report = parsed.get(checkpoint) ??
    JSON.parse(new TextDecoder().decode(checkpoint.data));
  parsed.set(checkpoint, report);
  return report.clusterId === foundingId(clusterId) ? report : undefined;
}

/** The ids of the routers that have ever reported. */
export function reporters(state: State): number[] {
  return state.checkpoints.under(reportsPrefix)
    .map(({ serviceId }) => Number(serviceId.slice(reportsPrefix.length)));
}

export function reportCommand(
  nodeId: number,
  report: Report,
): MessageInit<Command> {
  const data = new TextEncoder().encode(JSON.stringify(report));
  const serviceId = reportsPrefix + nodeId;
  return { saveCheckpoint: { serviceId, checkpointId, data } };
}

/** "1 dead letter", "2 dead letters". */
export function lettersText(count: number): string {
  return `${count} dead letter${count === 1 ? "" : "s"}`;
}
