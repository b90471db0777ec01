/** Counts the dead letters of a pipeline on all routers that answer. */
import { rawMethod } from "../../../../../proto/service.ts";
import { ConveyorError } from "../../../../base/errors.ts";
import type { RouterPlace } from "../../../../core/cluster/consensus/other_routers.ts";
import type { LetterCount } from "../../../../core/dead_letters/letter.ts";
import { askRouters } from "../../../ask_routers.ts";
import type { SidecarQuestion } from "../../../ask_sidecars.ts";
import { dataPlaneService } from "../../source/data_plane_handler.ts";
import { lagWaitMs } from "../../../limits.ts";

const { getActivity } = dataPlaneService.methods;

interface LetterParts extends RouterPlace {
  readonly letters: { readonly counts: readonly LetterCount[] };
  readonly dial: SidecarQuestion["dial"];
}

export async function lettersByStage(
  parts: LetterParts,
  id: string,
): Promise<ReadonlyMap<string, number>> {
  const answers = await askRouters(parts, {
    method: rawMethod(getActivity),
    request: getActivity.request.encode({}),
    timeoutMs: lagWaitMs,
    dial: parts.dial,
  }, new AbortController().signal);
  const others = answers.flatMap(({ answer }) =>
    answer instanceof ConveyorError
      ? []
      : getActivity.response.decode(answer).router?.deadLetters ?? []
  );
  const sums = new Map<string, number>();
  for (const each of [...parts.letters.counts, ...others]) {
    if (each.pipelineId !== id) continue;
    sums.set(each.stageId, (sums.get(each.stageId) ?? 0) + Number(each.count));
  }
  return sums;
}
