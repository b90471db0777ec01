/** Lists and deletes the checkpoints of services, for operators. Routers and sources keep their own state in the same table. */
import type { MessageInit } from "../../../../proto/codec.ts";
import type {
  CheckpointSummary,
  DeleteCheckpointResponse,
} from "../../../../proto/messages/checkpoint.ts";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { shellWord } from "../../../base/option_words.ts";
import { timestampOf } from "../../../base/wire_time.ts";
import type { ReplicatedState } from "../../../core/cluster/consensus/replicated_state.ts";
import { cursorEnding, routersKey } from "../../../core/net/access/reach.ts";
import type { CallContext } from "../../../core/net/rpc/handler.ts";
import { shownIds } from "../../../pipelines/plan/shown_ids.ts";
import { cursorCheckpointId } from "../../../sdk/cursors/cursor_store.ts";
import { audit } from "../audit.ts";
import { requestIdOf } from "../request_id.ts";
import { isStageState, type StageStates } from "./stage_state.ts";

export async function* listCheckpoints(
  replicated: ReplicatedState,
  { signal, reach }: CallContext,
): AsyncGenerator<MessageInit<CheckpointSummary>> {
  const state = await replicated.upToDate(signal);
  const listed = state.checkpoints.under("").filter(({ serviceId }) =>
    !routersKey.test(serviceId) && !isStageState(state, serviceId) &&
    (reach?.has(serviceId, "checkpoint") ?? true)
  );
  for (const { serviceId, checkpointId, data, createdAtMs } of listed) {
    const createdAt = timestampOf(createdAtMs);
    yield { serviceId, checkpointId, dataBytes: data.length, createdAt };
  }
}

export async function deleteCheckpoint(
  replicated: ReplicatedState,
  serviceId: string,
  context: CallContext,
): Promise<DeleteCheckpointResponse> {
  const state = await replicated.upToDate(context.signal);
  const reason = reasonToKeep(state, serviceId);
  if (reason !== undefined) {
    throw new ConveyorError(
      Code.FailedPrecondition,
      `Cannot delete the checkpoint ${quote(serviceId)}: ${reason}`,
    );
  }
  // The command ends the way back to the last release, so it is written only if it has an effect.
  if (!state.checkpoints.get(serviceId)) return { deleted: false };
  await replicated.change(
    `delete the checkpoint of service ${quote(serviceId)}`,
    { deleteCheckpoint: { serviceId } },
    context.signal,
    requestIdOf(context),
  );
  audit(context, "checkpoints delete", { service: serviceId });
  return { deleted: true };
}

/** A cursor also reserves sequence numbers. Without it, a source could use one again, and its record would count as a duplicate. */
function reasonToKeep(state: StageStates, key: string): string | undefined {
  if (routersKey.test(key)) return "the routers keep their own state in it";
  const isCursor =
    state.checkpoints.get(key)?.checkpointId === cursorCheckpointId;
  const isOfStage = isStageState(state, key);
  if (!isCursor && !isOfStage) return undefined;
  const stored = key.replace(cursorEnding, "");
  const source = isOfStage ? shownSource(state, stored) : stored;
  return `it holds the cursor of a source. To read the source again, run "conveyor offsets reset ${
    shellWord(source)
  } --to earliest --yes"`;
}

/** The present name of the source with the stored name `PIPELINE/STAGE`. */
function shownSource({ pipelines }: StageStates, stored: string): string {
  const slash = stored.lastIndexOf("/");
  const ids = shownIds(pipelines, stored.slice(0, slash));
  return `${ids.pipelineId}/${ids.stage(stored.slice(slash + 1))}`;
}
