/**
 * Deletes a pipeline, and then its slots, streams and buffers. A proposed deletion can be stored after its caller has
 * left, and a second call finds no pipeline. So the work outlasts the call. If the router never learns the outcome,
 * its note stays for the next start.
 */
import type { MessageInit } from "../../../../proto/codec.ts";
import type { DeletePipelineResponse } from "../../../../proto/messages/router.ts";
import { systemScheduler } from "../../../base/scheduler.ts";
import type { ReplicatedState } from "../../../core/cluster/consensus/replicated_state.ts";
import type { CallContext } from "../../../core/net/rpc/handler.ts";
import { removeTrails } from "../../../core/pull/stored_trail.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import { shownIds } from "../../../pipelines/plan/shown_ids.ts";
import { storedPlan } from "../../../pipelines/plan/stored_plan.ts";
import { copyWarnings } from "../../hosting/stages/copy_reports.ts";
import { guardedStages } from "../../hosting/stages/guard_notes.ts";
import type { HostedLifecycle } from "../../hosting/stages/hosted_lifecycle.ts";
import { audit, authorOf } from "../audit.ts";
import { requestIdOf } from "../request_id.ts";
import { domainRefusal } from "./domain_refusal.ts";
import type { PipelineEdits } from "./edits/pipeline_edits.ts";
import {
  pendingNow,
  type PendingPort,
  pendingTotal,
} from "./pipeline_drain.ts";

/** Time that a deletion waits for the cluster after its caller has left. Then the next start finishes it. */
const leftDeletionMs = 30_000;

export interface DeletionParts {
  readonly replicated: ReplicatedState;
  readonly edits: PipelineEdits;
  readonly hosted: HostedLifecycle;
  readonly pending: PendingPort;
}

export interface WantedDeletion {
  /** As the caller has named it. */
  readonly id: string;
  /** The stored id. */
  readonly pipelineId: string;
  readonly force: boolean;
}

/** Needs a state that is up to date. */
export async function deletePipeline(
  parts: DeletionParts,
  wanted: WantedDeletion,
  context: CallContext,
): Promise<MessageInit<DeletePipelineResponse>> {
  const { replicated, edits, hosted } = parts;
  const { id, pipelineId, force } = wanted;
  const { state } = replicated;
  const stored = state.pipelines.get(pipelineId);
  const ids = shownIds(state.pipelines, pipelineId);
  const plan = stored && storedPlan(stored);
  const loss = force
    ? undefined
    : await lossOf(parts, pipelineId, plan, context);
  if (loss) {
    return { success: false, error: `Cannot delete pipeline "${id}": ${loss}` };
  }
  const copies = copyWarnings(state, pipelineId);
  const guarded = plan ? guardedStages(state, plan) : [];
  const review = stored && await edits.deletion(stored);
  const author = authorOf(context);
  const requestId = requestIdOf(context);
  context.signal.throwIfAborted();
  using late = lateSignal(context.signal);
  const note = plan && hosted.beginDeletion(plan);
  try {
    await replicated.change(
      `delete pipeline "${id}"`,
      { deletePipeline: { pipelineId, force, author, gaps: review?.gaps } },
      late.signal,
      requestId,
    );
  } catch (thrown) {
    const error = domainRefusal(thrown);
    note?.[Symbol.dispose]();
    return { success: false, error };
  }
  using _note = note;
  audit(context, "delete", { pipeline: id });
  await review?.stored(late.signal);
  await hosted.gaps.remove(pipelineId, late.signal);
  await removeTrails(replicated, pipelineId);
  // A pipeline that was applied again meanwhile uses the same slots.
  const left = plan && !state.pipelines.get(pipelineId)
    ? [hosted.remove(plan), hosted.shortfalls(plan, guarded)]
    : [];
  const warnings = [copies, await Promise.all(left)].flat(2).map(ids.text);
  return { success: true, warnings: [...review?.lines ?? [], ...warnings] };
}

/** Names the records that the deletion would destroy, and the way out. */
async function lossOf(
  { hosted, pending }: DeletionParts,
  pipelineId: string,
  plan: Plan | undefined,
  context: CallContext,
): Promise<string | undefined> {
  // A buffer comes first, because the records in flight are only a part of what it holds.
  const held = plan && !plan.config.enabled ? await hosted.holds(plan) : [];
  if (held.length > 0) {
    const wayOut = 'enable it until they are delivered, or use "force"';
    return [...held, wayOut].join("; ");
  }
  await using search = pending.search(pipelineId);
  const found = await pendingNow(search, context);
  const holders = found.filter(({ records }) => records > 0);
  if (holders.length === 0) return undefined;
  const places = holders.map(({ place, records }) => `${records} at ${place}`);
  return `${pendingTotal(holders)} records are in flight ` +
    `(${places.join(", ")}); disable it with "drain" first, or use "force"`;
}

/** Aborts `leftDeletionMs` after the signal of the call. */
function lateSignal(
  call: AbortSignal,
): Disposable & { readonly signal: AbortSignal } {
  const late = new AbortController();
  let cancel: (() => void) | undefined;
  const onLeft = (): void => {
    cancel = systemScheduler.after(
      leftDeletionMs,
      () => late.abort(call.reason),
    );
  };
  call.addEventListener("abort", onLeft);
  return {
    signal: late.signal,
    [Symbol.dispose]() {
      call.removeEventListener("abort", onLeft);
      cancel?.();
    },
  };
}
