/**
 * The lots whose owner's store is gone, in the replicated state. Each is a checkpoint, whose id has its state.
 * Later versions must read this form.
 */
import type { MessageInit } from "../../../proto/codec.ts";
import type { Checkpoint, Command } from "../../../proto/messages/state.ts";
import { foundingId } from "../../core/cluster/consensus/lineage.ts";
import type { ReplicatedState } from "../../core/cluster/consensus/replicated_state.ts";
import { noCheckpoint } from "../../core/cluster/state/checkpoints.ts";
import type { State } from "../../core/cluster/state/state.ts";
import { clusterKinds } from "../../core/net/access/checkpoint_kinds.ts";
import { type Report, reportOf } from "./letter_reports.ts";
import {
  awaitsHolder,
  type OrphanLot,
  type OrphanState,
} from "./spare_rules.ts";

export interface Orphan extends OrphanLot {
  readonly lot: string;
  /** The former owner, and its last report. */
  readonly nodeId: number;
  readonly report: Report;
  /** What has happened to the owner, for the text of a gap. */
  readonly how: string;
}

const orphansPrefix = clusterKinds.spares.prefix;

/** A checkpoint in the state is replaced, and never changed. */
const parsed: WeakMap<object, Orphan> = new WeakMap();

export function orphanOf(state: State, lot: string): Orphan | undefined {
  const checkpoint = state.checkpoints.get(orphansPrefix + lot);
  return checkpoint && parse(checkpoint);
}

export function orphansIn(state: State, clusterId: string): Orphan[] {
  return state.checkpoints.under(orphansPrefix).map(parse)
    .filter(({ report }) => report.clusterId === foundingId(clusterId));
}

/** The reports of what a removal of this router would lose: its dead letters, and the spares that it has yet to adopt. */
export function lettersOnlyAt(
  { state, metadata }: ReplicatedState,
  clusterId: string,
  nodeId: number,
): Report[] {
  const own = reportOf(state, clusterId, nodeId);
  const holderId = own?.spares?.holder?.nodeId;
  const hasSpares = state.nodes.list().some((node) =>
    node.nodeId === holderId && !node.expired && !metadata.isRemoved(holderId)
  );
  const held = orphansIn(state, clusterId)
    .filter((each) => awaitsHolder(each) && each.holder.nodeId === nodeId);
  return [
    ...own && !hasSpares ? [own] : [],
    ...held.map(({ report }) => report),
  ];
}

/** The command is refused with Aborted unless the orphan has the state `before`. */
export function orphanCommand(
  orphan: Orphan,
  before: OrphanState | undefined,
): MessageInit<Command> {
  return {
    saveCheckpoint: {
      serviceId: orphansPrefix + orphan.lot,
      checkpointId: orphansPrefix + orphan.state,
      replaces: before ? orphansPrefix + before : noCheckpoint,
      data: new TextEncoder().encode(JSON.stringify(orphan)),
    },
  };
}

function parse(checkpoint: Readonly<Checkpoint>): Orphan {
  const orphan: Orphan = parsed.get(checkpoint) ??
    JSON.parse(new TextDecoder().decode(checkpoint.data));
  parsed.set(checkpoint, orphan);
  return orphan;
}
