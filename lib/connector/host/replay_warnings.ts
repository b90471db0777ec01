/** Finds the sinks in which a replayed record can overwrite newer data. */
import {
  type PipelineConfig,
  StageType,
} from "../../../proto/messages/router.ts";
import { quote } from "../../base/errors.ts";
import { Faults } from "../../records/pipeline/faults.ts";
import { readOptions, specOf } from "./connector_options.ts";

/** The warnings for the sinks behind the stages `starts`. */
export function warningsBehind(
  { id: pipelineId, stages, edges }: PipelineConfig,
  starts: readonly string[],
): string[] {
  const reached = new Set(starts);
  for (const id of reached) {
    for (const edge of edges) {
      if (edge.fromStage === id) reached.add(edge.toStage);
    }
  }
  return stages.flatMap(({ id, connector, stageType }) => {
    if (!connector || stageType !== StageType.Sink || !reached.has(id)) {
      return [];
    }
    const sink = { ...connector, role: "sink" } as const;
    const faults = new Faults();
    const options = readOptions(sink, "connector", faults);
    const warning = faults.none && specOf(sink)?.replayWarning?.(options);
    return warning
      ? [
        `Warning: stage ${quote(id)} of pipeline ${
          quote(pipelineId)
        } ${warning}`,
      ]
      : [];
  });
}
