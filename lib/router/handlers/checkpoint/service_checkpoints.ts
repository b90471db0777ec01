/** Saves, reads, lists and deletes the checkpoints of services. Routers keep their own state in the same table. */
import type { MessageInit } from "../../../../proto/codec.ts";
import type {
  CheckpointSummary,
  DeleteCheckpointResponse,
  GetCheckpointResponse,
  SaveCheckpointRequest,
  SaveCheckpointResponse,
} from "../../../../proto/messages/checkpoint.ts";
import {
  Code,
  ConveyorError,
  invalidArgument,
  quote,
} from "../../../base/errors.ts";
import { shellWord } from "../../../base/option_words.ts";
import { timestampOf } from "../../../base/wire_time.ts";
import type { ReplicatedState } from "../../../core/cluster/consensus/replicated_state.ts";
import { checkpointBytesMax } from "../../../core/cluster/limits.ts";
import {
  meaningOfKey,
  sourceKinds,
} from "../../../core/net/access/checkpoint_kinds.ts";
import { seesRecords } from "../../../core/net/access/roles.ts";
import type { CallContext } from "../../../core/net/rpc/handler.ts";
import { shownIds } from "../../../pipelines/plan/shown_ids.ts";
import { audit } from "../audit.ts";
import { nameFrom, requestIdOf } from "../request_id.ts";
import { deleteCursors } from "./left_cursors.ts";
import {
  type CheckpointFacts,
  routersState,
  stageIn,
} from "./routers_state.ts";

export async function saveCheckpoint(
  replicated: ReplicatedState,
  { serviceId, checkpointId, data, sourceOffsets }: SaveCheckpointRequest,
  context: CallContext,
): Promise<MessageInit<SaveCheckpointResponse>> {
  if (data.length > checkpointBytesMax) {
    const rule = `must have at most ${checkpointBytesMax} bytes`;
    throw invalidArgument("data", rule, data);
  }
  // Only a name of the form PIPELINE/STAGE depends on the state, so other saves need no read.
  if (stageIn(meaningOfKey(serviceId).source ?? "")) {
    await replicated.upToDate(context.signal);
  }
  const taken = routersState(replicated.state, serviceId);
  if (taken) {
    const rule =
      `must be another id, because routers keep ${taken.kind.holds} under it`;
    throw invalidArgument("service_id", rule, serviceId);
  }
  const requestId = requestIdOf(context);
  const { checkpoint } = await replicated.saveForService(
    {
      serviceId,
      checkpointId: checkpointId || nameFrom(requestId),
      data,
      sourceOffsets,
    },
    context.signal,
    requestId,
  );
  const { createdAtMs = 0, checkpointId: kept } = checkpoint ?? {};
  const createdAt = timestampOf(createdAtMs);
  return { success: true, checkpointId: kept, createdAt };
}

export async function getCheckpoint(
  replicated: ReplicatedState,
  serviceId: string,
  { signal, role }: CallContext,
): Promise<MessageInit<GetCheckpointResponse>> {
  const state = await replicated.upToDate(signal);
  const hidden = !seesRecords(role) && routersState(state, serviceId);
  if (hidden) {
    throw new ConveyorError(
      Code.PermissionDenied,
      `Cannot read the checkpoint ${
        quote(serviceId)
      }: routers keep ${hidden.kind.holds} in it. Use a token of the role operator`,
    );
  }
  const checkpoint = state.checkpoints.get(serviceId);
  if (checkpoint === undefined) return { found: false };
  const { checkpointId, data, sourceOffsets, createdAtMs } = checkpoint;
  const createdAt = timestampOf(createdAtMs);
  return { found: true, checkpointId, data, sourceOffsets, createdAt };
}

export async function* listCheckpoints(
  replicated: ReplicatedState,
  { signal, reach }: CallContext,
): AsyncGenerator<MessageInit<CheckpointSummary>> {
  const state = await replicated.upToDate(signal);
  const listed = state.checkpoints.under("").filter(({ serviceId }) =>
    !routersState(state, serviceId) &&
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
  const source = routersState(state, serviceId)?.source;
  const deleted = source === undefined
    ? await deleteOfService(replicated, serviceId, context)
    : await deleteCursors(replicated, source, context.signal);
  if (deleted) audit(context, "checkpoints delete", { service: serviceId });
  return { deleted };
}

async function deleteOfService(
  replicated: ReplicatedState,
  serviceId: string,
  context: CallContext,
): Promise<boolean> {
  if (!replicated.state.checkpoints.get(serviceId)) return false;
  await replicated.change(
    `delete the checkpoint of service ${quote(serviceId)}`,
    { deleteCheckpoint: { serviceId } },
    context.signal,
    requestIdOf(context),
  );
  return true;
}

/** A cursor also reserves sequence numbers. Without it, a running source could use one again, and its record would count as a duplicate. */
function reasonToKeep(state: CheckpointFacts, key: string): string | undefined {
  const ofRouters = routersState(state, key);
  const { kind, source } = ofRouters ?? meaningOfKey(key);
  if (source === undefined) return `routers keep ${kind.holds} in it`;
  if (!ofRouters) {
    const isCursor =
      state.checkpoints.get(key)?.checkpointId === sourceKinds.cursor.id;
    return isCursor ? resetAdvice(source) : undefined;
  }
  const stage = stageIn(source);
  if (!stage || !state.pipelines.get(stage.pipelineId)) return undefined;
  const ids = shownIds(state.pipelines, stage.pipelineId);
  return resetAdvice(`${ids.pipelineId}/${ids.stage(stage.stageId)}`);
}

function resetAdvice(source: string): string {
  return `it holds the cursor of a source. To read the source again, run "conveyor offsets reset ${
    shellWord(source)
  } --to earliest --yes"`;
}
