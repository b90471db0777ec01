/** The lag of sources in the whole cluster. Each router measures the partitions that it reads. */
import type { SourceLag } from "../../../proto/messages/router.ts";
import type { StageLag } from "../../../proto/messages/sidecar.ts";
import { rawMethod } from "../../../proto/service.ts";
import { ConveyorError } from "../../base/errors.ts";
import {
  expectedMembers,
  type RouterPlace,
} from "../../core/cluster/consensus/other_routers.ts";
import { askRouters } from "../ask_routers.ts";
import type { SidecarQuestion } from "../ask_sidecars.ts";
import { dataPlaneService } from "../handlers/source/data_plane_handler.ts";
import type { SourceLags } from "../hosting/stages/source_lags.ts";
import { lagWaitMs } from "../limits.ts";
import type { Reports } from "./pipeline_progress.ts";

const { getActivity } = dataPlaneService.methods;

/** By pipeline id and stage id. */
export type Lags = ReadonlyMap<string, ReadonlyMap<string, SourceLag>>;

/** With the reports of the processes that were asked. */
export interface ClusterLags extends Reports {
  readonly lags: Lags;
  /** The routers that did not answer. */
  readonly warnings: readonly string[];
}

export interface ClusterLagsParts extends RouterPlace {
  readonly lags: Pick<SourceLags, "latest" | "refresh">;
  readonly dial: SidecarQuestion["dial"];
}

export async function clusterLags(
  parts: ClusterLagsParts,
  signal: AbortSignal,
): Promise<ClusterLags> {
  const [answers] = await Promise.all([
    askRouters(parts, {
      method: rawMethod(getActivity),
      request: getActivity.request.encode({ lagWaitMs }),
      timeoutMs: 2 * lagWaitMs,
      dial: parts.dial,
    }, signal),
    parts.lags.refresh(lagWaitMs),
  ]);
  const shares = [parts.lags.latest], warnings: string[] = [];
  const reports = [];
  for (const { nodeId, isLive, answer } of answers) {
    if (!(answer instanceof ConveyorError)) {
      const { router, pipelines } = getActivity.response.decode(answer);
      shares.push([...router?.lags ?? []]);
      reports.push(pipelines);
    } else if (isLive) {
      warnings.push(`The lag leaves out router ${nodeId}: ${answer.message}`);
    }
  }
  const isComplete = reports.length + 1 >= expectedMembers(parts).length;
  return { lags: summedLags(shares.flat()), warnings, reports, isComplete };
}

/** Adds up the shares of all routers. */
export function summedLags(shares: Iterable<StageLag>): Lags {
  const lags = new Map<string, Map<string, SourceLag>>();
  for (const { pipelineId, stageId, lag } of shares) {
    if (lag === undefined) continue;
    const stages = lags.get(pipelineId) ?? new Map<string, SourceLag>();
    const other = stages.get(stageId);
    stages.set(stageId, other ? sumOf(lag, other) : lag);
    lags.set(pipelineId, stages);
  }
  return lags;
}

function sumOf(a: SourceLag, b: SourceLag): SourceLag {
  return {
    amount: a.amount + b.amount,
    unit: a.unit || b.unit,
    ageMs: a.ageMs > b.ageMs ? a.ageMs : b.ageMs,
    error: a.error || b.error,
    ended: a.ended && b.ended,
    ...(a.buffer ?? b.buffer) && { buffer: a.buffer ?? b.buffer },
  };
}
