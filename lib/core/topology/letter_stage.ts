/** The sink connector that stores the dead letters of a pipeline. It is hosted like a stage, but no edge leads to it. */
import {
  type PipelineConfig,
  type Stage,
  StageType,
} from "../../../proto/messages/router.ts";
import { hostedStage } from "./buffer_stages.ts";
import type { Faults } from "./faults.ts";
import { hostedSelection } from "./hosted_settings.ts";
import type {
  CompiledPipeline,
  ServiceSelection,
  StageSettings,
} from "./types.ts";

/** Names the connector in messages and metrics, and the gaps of lost dead letters. */
export const letterStageId = "dead_letter";

export function letterStageOf(
  { deadLetter }: PipelineConfig,
): Stage | undefined {
  const connector = deadLetter?.connector;
  return connector && hostedStage(letterStageId, StageType.Sink, connector);
}

/** Undefined if the pipeline names no connector for its dead letters. */
export function letterSelection(
  config: PipelineConfig,
  faults: Faults,
): ServiceSelection | undefined {
  const stage = letterStageOf(config);
  if (stage === undefined) {
    if (config.deadLetter?.includeSourceRecord) {
      const rule = 'must be set only beside "connector"';
      faults.add("dead_letter.include_source_record", rule, true);
    }
    return undefined;
  }
  const { sinkService } = config.deadLetter!;
  if (sinkService !== "") {
    const rule = 'must not be set beside "connector"';
    faults.add("dead_letter.sink_service", rule, sinkService);
  }
  const at = config.stages.findIndex(({ id }) => id === letterStageId);
  if (at >= 0) {
    const rule = 'must differ from the name of "dead_letter.connector"';
    faults.add(`stages[${at}].id`, rule, letterStageId);
  }
  return hostedSelection(config.id, stage, "dead_letter", faults);
}

/** The stages of a pipeline, and its connector for dead letters. */
export function withLetterSink(
  { stages, deadLetter: { connector, worksBetweenWrites = false } }:
    CompiledPipeline,
): readonly Pick<StageSettings, "id" | "selector" | "worksBetweenWrites">[] {
  return connector
    ? [...stages, {
      id: letterStageId,
      selector: connector,
      worksBetweenWrites,
    }]
    : stages;
}
