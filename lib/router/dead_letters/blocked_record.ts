/** Shows a held record, wherever it is. */
import type {
  DeadLetter,
  GetBlockedRequest,
} from "../../../proto/messages/dead_letters.ts";
import { sidecarDataService } from "../../../proto/services.ts";
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import { requiredString } from "../../base/options.ts";
import { serviceConnectTimeoutMs } from "../../core/limits.ts";
import type { CallContext } from "../../core/net/rpc/handler.ts";
import { shownIds } from "../../pipelines/plan/shown_ids.ts";
import {
  askHolders,
  type HolderParts,
  notHeld,
  silentHolder,
} from "./ask_holders.ts";
import { blockedHere } from "./blocked_here.ts";

const method = sidecarDataService.methods.getBlockedHere;

export type GetBlocked = (
  request: GetBlockedRequest,
  context: CallContext,
) => Promise<DeadLetter>;

/** A limited caller does not learn that another team has a record of this name. */
export async function getBlocked(
  parts: HolderParts,
  request: GetBlockedRequest,
  { signal, reach }: CallContext,
): Promise<DeadLetter> {
  const name = requiredString("record_name", request.recordName);
  const { pipelines } = parts.replicated.state;
  const pipelineIds = pipelines.list().map(({ pipelineId }) => pipelineId)
    .filter((id) => reach?.has(id, "storedPipeline") ?? true);
  const answers = await askHolders(parts, {
    method,
    request,
    pipelineIds,
    timeoutMs: serviceConnectTimeoutMs,
    here: () => Promise.resolve(blockedHere(parts.flow, name)),
  }, signal);
  for (const { result } of answers) {
    if (result instanceof ConveyorError) continue;
    if (!pipelineIds.includes(result.pipelineId)) continue;
    const { pipelineId, stage } = shownIds(pipelines, result.pipelineId);
    return { ...result, pipelineId, stageId: stage(result.stageId) };
  }
  const silent = silentHolder(answers, reach);
  const reason = silent ??
    `${notHeld}. Run "conveyor problems" to see what is held now`;
  throw new ConveyorError(
    silent ? Code.Unavailable : Code.NotFound,
    `Cannot show record ${quote(name)}: ${reason}`,
  );
}
