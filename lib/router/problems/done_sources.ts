/**
 * Advises what to do with a source whose work is done. Its readers stop together, because the source may return, and
 * a reader that still runs would then ack its records alone.
 */
import type { StageName } from "../../connectors/shared/contract/contract.ts";
import { sourceStages } from "../../core/cluster/state/selection.ts";
import type { State } from "../../core/cluster/state/state.ts";
import type { Finding } from "../../core/monitoring/problems/finding.ts";
import { shownIds } from "../../pipelines/plan/shown_ids.ts";
import { relatedNames, relatedStep } from "../../base/related.ts";

/** Pipelines in one advised command. With more, the advice describes them. */
const advisedPipelinesMax = 20;

export interface DoneStep extends Pick<Finding, "related"> {
  readonly words: string;
}

interface Reader {
  readonly stage: StageName;
  readonly selection: string;
}

/** For a pipeline with further sources, whose records it would miss in a pause. */
export const removal: DoneStep = {
  words: 'remove stage "STAGE" from the pipeline',
};

/** The steps of the pipelines that have no further source, by their ids. */
export function doneSteps(
  { pipelines }: State,
  readers: readonly Reader[],
): ReadonlyMap<string, DoneStep> {
  const steps = new Map<string, DoneStep>();
  const idle = readers.filter(({ stage }) =>
    sourceStages(pipelines.get(stage.pipelineId)!).length === 1
  );
  for (const group of Map.groupBy(idle, (it) => it.selection).values()) {
    const ids = group.map(({ stage }) => stage.pipelineId);
    const step = pauseOf(ids.map((id) => shownIds(pipelines, id).pipelineId));
    for (const id of ids) steps.set(id, step);
  }
  return steps;
}

function pauseOf(together: readonly string[]): DoneStep {
  if (together.length === 1) {
    return { words: 'run "conveyor disable PIPELINE"' };
  }
  return together.length > advisedPipelinesMax
    ? {
      words: "disable all pipelines that read only this source, in one command",
    }
    : {
      words: `disable its ${together.length} readers together: ${
        relatedStep("disable")
      }`,
      related: [relatedNames("pipeline", together, "disable")],
    };
}
