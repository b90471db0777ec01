/** Finds the sinks in which a replayed or late record can overwrite newer data. */
import {
  type PipelineConfig,
  StageType,
} from "../../../proto/messages/router.ts";
import { quote } from "../../base/errors.ts";
import { Faults } from "../../records/pipeline/faults.ts";
import type { CompiledPipeline } from "../../records/pipeline/types.ts";
import {
  type NamedConnector,
  readOptions,
  specOf,
} from "./connector_options.ts";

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
    const warning = warningOf({ ...connector, role: "sink" });
    return warning
      ? [
        `Warning: stage ${quote(id)} of pipeline ${
          quote(pipelineId)
        } ${warning}`,
      ]
      : [];
  });
}

/** Marks these sinks, so that the flow sends them no record after a later one. */
export function withOverwrites(pipeline: CompiledPipeline): CompiledPipeline {
  const stages = pipeline.stages.map((stage) => {
    const { hosted } = stage.selector;
    return hosted?.kind === "connector" && warningOf(hosted)
      ? { ...stage, overwrites: true }
      : stage;
  });
  const sinks = stages.filter((stage) => stage.kind === "sink");
  return { ...pipeline, stages, sinks };
}

function warningOf(
  connector: NamedConnector,
): string | undefined {
  const faults = new Faults();
  const options = readOptions(connector, "connector", faults);
  return faults.none ? specOf(connector)?.replayWarning?.(options) : undefined;
}
