/** What the repair of late writes needs from the replicated state: cursors, the keys of targets, and gaps. */
import type { Facts } from "../../../connectors/shared/contract/facts.ts";
import {
  notedParts,
  targetKeyName,
} from "../../../connectors/shared/sink/target_key.ts";
import type { ReplicatedState } from "../../../core/cluster/consensus/replicated_state.ts";
import { hostedName } from "../../../core/cluster/state/pipeline_outline.ts";
import { storedPlan } from "../../../pipelines/plan/stored_plan.ts";
import type { Writer } from "../../../core/flow/acks/watch.ts";
import type { Flow } from "../../../core/flow/front/flow.ts";
import type { CompiledStage } from "../../../core/topology/types.ts";
import type { LateWrites } from "../../../core/pull/pull_supervisor.ts";
import { warnOfLateWrite } from "../../../core/pull/repairs.ts";
import type { Position } from "../../../core/pull/assignment_record.ts";
import type { Assignment } from "../../../core/pull/stored_assignment.ts";
import type { OnLateWrite } from "./on_late_write.ts";
import type { ReplicatedGaps } from "./replicated_gaps.ts";
import { noteIn } from "./gap_checkpoints.ts";
import { storedCursor } from "./start_cursors.ts";

/** Size of a cursor that the cluster keeps for each doubt. With a larger one, the source counts as unable to go back. */
export const rereadCursorBytesMax = 200 * 1024;

type State = ReplicatedState["state"];

export interface LateWriteParts {
  readonly gaps: Pick<ReplicatedGaps, "keep">;
  readonly replicated: ReplicatedState;
  readonly flow: Pick<Flow, "entriesOf">;
  readonly onLateWrite: OnLateWrite;
}

export function lateWritesOf(parts: LateWriteParts): LateWrites {
  return {
    mayRepair: parts.onLateWrite === "reread",
    positionOf: (assignment) => positionOf(parts.replicated.state, assignment),
    readsLatest: ({ sourceId }) =>
      factsOf(parts.replicated.state, sourceId)?.readsLatest ?? false,
    report: async (assignment, id, writers) => {
      for (const writer of writers) await report(parts, assignment, id, writer);
    },
  };
}

/** The parts by which a target replaces records, if its connector has found out. */
export function targetKeyOf(
  state: State,
  pipelineId: string,
  { id: stageId, selector: { hosted } }: CompiledStage,
): readonly string[] | undefined {
  if (hosted?.kind !== "connector") return undefined;
  const note = noteIn(state, { pipelineId, stageId }, targetKeyName);
  return notedParts(note, hosted.options);
}

function positionOf(
  state: State,
  { sourceId, partition }: Assignment,
): Position {
  const saved = storedCursor(state, sourceId, partition);
  const { epoch = 0 } = state.position(sourceId, partition) ?? {};
  const isUsable = saved?.epoch === epoch && canReread(state, sourceId) &&
    new TextEncoder().encode(JSON.stringify(saved.cursor)).length <=
      rereadCursorBytesMax;
  return {
    cursor: isUsable ? saved.cursor : undefined,
    // A rewind counts as a reset, because the cursor of an earlier doubt can lie ahead.
    epoch: epoch + (saved?.epoch === epoch ? saved.rewind?.id ?? 0 : 0),
  };
}

/** True for a connector whose reads change nothing but their cursor. */
function canReread(state: State, sourceId: string): boolean {
  const facts = factsOf(state, sourceId);
  return facts !== undefined && !facts.forgetsSettled && !facts.feedsMirror;
}

/** Undefined unless the source is a connector. */
function factsOf(state: State, sourceId: string): Facts | undefined {
  const pipelineId = sourceId.slice(0, sourceId.lastIndexOf("/"));
  const pipeline = state.pipelines.get(pipelineId);
  return pipeline &&
    storedPlan(pipeline).running.stages.find(({ id, spec }) =>
      spec && hostedName(pipelineId, id) === sourceId
    )?.facts;
}

/** Only a target that is known to replace records gets a gap. */
async function report(
  { flow, gaps, onLateWrite }: LateWriteParts,
  { sourceId, partition }: Assignment,
  id: string,
  { name, pipelineId, stageId, isKnown }: Writer,
): Promise<void> {
  const [entry] = flow.entriesOf(pipelineId, sourceId);
  if (onLateWrite === "log" || !isKnown || entry === undefined) {
    return warnOfLateWrite(name, { source: sourceId, partition });
  }
  await gaps.keep({ pipelineId, stageId: entry }, partition, {
    id: `late write ${id} ${stageId}`,
    what:
      `A write of stage "${stageId}" may have arrived after newer ones, so its target can have an old value for a key that changed twice around the fault`,
    wayOut:
      "Send the keys again that have changed since the last crash, pause or timeout in the log. In a table, an UPDATE that sets a column to itself does that",
    onGap: "continue",
    sparesMirrors: true,
  });
}
