/**
 * Stops the sources that a router reads before a restore replaces their positions. A service that is being read would
 * save its cursor over the restored one. A read whose records wait stays open, and the restore itself ends it. The
 * restored state starts its own pipelines.
 */
import type { Pipeline } from "../../../../proto/messages/state.ts";
import { systemClock } from "../../../base/clock.ts";
import { messageOf } from "../../../base/errors.ts";
import { log } from "../../../base/log.ts";
import { pause } from "../../../base/pause.ts";
import type { ReplicatedState } from "../../../core/cluster/consensus/replicated_state.ts";
import {
  pullCapability,
  sourcesOf,
  sourceStages,
} from "../../../core/cluster/state/selection.ts";
import type { State } from "../../../core/cluster/state/state.ts";
import type { CallContext } from "../../../core/net/rpc/handler.ts";
import { sourcesIn } from "../../../pipelines/plan/edits/inputs.ts";
import { withRunningFellows } from "../../../pipelines/plan/paused_readers.ts";
import { storedPlan } from "../../../pipelines/plan/stored_plan.ts";
import { jointCommands } from "../admin/edits/joint_entry.ts";
import { drainAskTimeoutMs, drainLookMs } from "../../limits.ts";
import { authorOf } from "../audit.ts";
import type { PendingAt, PendingPort } from "../admin/pipeline_drain.ts";

/** The longest wait of a restore for the records in flight. Then they can arrive beside their resends. */
const restoreStopMs = 15_000;

/** If `restore` fails, the stopped pipelines run again. */
export async function whileSourcesStop(
  replicated: ReplicatedState,
  pending: PendingPort,
  call: CallContext,
  restore: () => Promise<unknown>,
): Promise<void> {
  const state = await replicated.upToDate(call.signal);
  const reading = state.pipelines.list()
    .filter((pipeline) => pipeline.enabled && keepsPosition(state, pipeline));
  const ids = withRunningFellows(state, reading).map((it) => it.pipelineId);
  const author = authorOf(call);
  const setEnabled = async (enabled: boolean): Promise<void> => {
    const steps = ids.filter((id) => state.pipelines.get(id))
      .map((pipelineId) => ({
        setPipelineEnabled: { pipelineId, enabled, author },
      }));
    for (const command of jointCommands(steps, state)) {
      await replicated.change("switch the sources of a restore", command);
    }
  };
  try {
    await setEnabled(false);
    const endMs = systemClock.monotonicMs() + restoreStopMs;
    for (const id of ids) await stopped(pending, id, endMs, call.signal);
    await restore();
  } catch (error) {
    await setEnabled(true).catch((thrown) =>
      log.error(
        'Pipelines stay disabled after a failed restore: run "enable"',
        {
          pipelines: ids.join(),
          reason: messageOf(thrown),
        },
      )
    );
    throw error;
  }
}

function keepsPosition(state: State, pipeline: Readonly<Pipeline>): boolean {
  return sourcesIn(storedPlan(pipeline)).length > 0 ||
    sourceStages(pipeline).flatMap((stage) => sourcesOf(state, stage, true))
      .some(({ identity }) => identity.capabilities.includes(pullCapability));
}

/** Resolves when the reads of the pipeline have ended, or at `endMs`. */
async function stopped(
  pending: PendingPort,
  pipelineId: string,
  endMs: number,
  signal: AbortSignal,
): Promise<void> {
  await using search = pending.search(pipelineId);
  while (systemClock.monotonicMs() < endMs) {
    const found = await search.look(drainAskTimeoutMs, signal);
    if (!found.some(mayMovePosition)) return;
    await pause(drainLookMs, signal);
    signal.throwIfAborted();
  }
}

function mayMovePosition(
  { takesRecords, reads, records, isSilent }: PendingAt,
): boolean {
  return takesRecords || records > 0 || reads === true || isSilent === true;
}
