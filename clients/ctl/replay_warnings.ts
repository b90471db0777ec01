/** Warns before a replay into a sink in which an old record can overwrite newer data. */
import { quote } from "../../lib/base/errors.ts";
import {
  readOptions,
  specOf,
} from "../../lib/connector/host/connector_options.ts";
import { Faults } from "../../lib/records/pipeline/faults.ts";
import type { DeadLetterCount } from "../../proto/messages/dead_letters.ts";
import { type PipelineConfig, StageType } from "../../proto/messages/router.ts";
import type { Call } from "./command.ts";

/** The warnings for the sinks that the counted dead letters can reach. */
export async function replayWarnings(
  session: Call["session"],
  counts: readonly DeadLetterCount[],
  fromSource: boolean,
): Promise<string[]> {
  const warnings: string[] = [];
  if (counts.length === 0) return warnings;
  await using admin = await session.admin();
  for (const [id, letters] of Map.groupBy(counts, (each) => each.pipelineId)) {
    const config = (await admin.getPipeline(id))?.config;
    if (!config) continue;
    const starts = fromSource
      ? config.stages.map(({ id }) => id)
      : letters.map(({ stageId }) => stageId);
    warnings.push(...warningsBehind(config, starts));
  }
  return warnings;
}

function warningsBehind(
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
