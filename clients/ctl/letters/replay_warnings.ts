/** Warns before a replay into a sink in which an old record can overwrite newer data. */
import { Plan } from "../../../lib/plan/plan.ts";
import { warningsBehind } from "../../../lib/plan/replay_checks.ts";
import type { DeadLetterCount } from "../../../proto/messages/dead_letters.ts";
import type { Call } from "../command.ts";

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
    warnings.push(...warningsBehind(new Plan(config), starts));
  }
  return warnings;
}
