/** Refuses a reset to the beginning after which a stored sink whose `aggregate` lacks `id` would count events again. A reset to a time keeps all keys. */
import { Code, ConveyorError, messageOf, quote } from "../../../base/errors.ts";
import { shellWord } from "../../../base/option_words.ts";
import { specOf } from "../../../connectors/connectors.ts";
import type { State } from "../../../core/cluster/state/state.ts";
import { stagesBehind } from "../../../pipelines/plan/checks/edge_checks.ts";
import { nameOf } from "../../../pipelines/plan/edits/effect.ts";
import { hostedStages } from "../../../pipelines/plan/hosted_stages.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import { shownId } from "../../../pipelines/plan/shown_ids.ts";
import { connectorStepMs } from "../limits.ts";
import { placedStep } from "../placement/placed_step.ts";
import { connectorOf } from "./find_time.ts";
import type { ConnectorHost } from "./remote_driver.ts";
import { storedCursor } from "./start_cursors.ts";

export async function checkResetOfTotals(
  host: ConnectorHost,
  state: State,
  sourceId: string,
  partitions: readonly number[],
): Promise<void> {
  const source = connectorOf(state, sourceId);
  if (!source) return;
  const { plan, stage } = source;
  const reason = partitions
    .flatMap((each) => storedCursor(state, sourceId, each)?.cursor ?? [])
    .map((cursor) => specOf(stage)?.keysNeed?.(cursor)).find(Boolean);
  if (!reason) return;
  for (const sink of stagesBehind(plan, [stage.stageId])) {
    if (sink.facts.totals?.hasId !== false) continue;
    const advice = await hasRows(host, plan, sink.id).then(
      (isFilled) => isFilled && waysOut(plan, host),
      (error) => `Cannot see if its table is empty: ${messageOf(error)}`,
    );
    if (!advice) continue;
    throw new ConveyorError(
      Code.FailedPrecondition,
      `Cannot reset source ${quote(sourceId)}: ${reason}. ` +
        "So its events can get new idempotency keys, " +
        `and stage ${nameOf(sink)} would count them twice. ${advice}`,
    );
  }
}

async function hasRows(
  host: ConnectorHost,
  plan: Plan,
  stageId: string,
): Promise<boolean | undefined> {
  const sink = hostedStages(plan).find((each) => each.stageId === stageId);
  return sink?.kind === "connector" &&
    await placedStep(host, plan, sink, "hasData", undefined, connectorStepMs, {
      stageId,
      home: host.homeOf?.(sink),
    });
}

/** Records on their way would fill the table again, under their old keys. */
function waysOut({ config }: Plan, { local }: ConnectorHost): string {
  const stop = config.enabled && !local
    ? `run "conveyor disable ${shellWord(shownId(config))} --drain", and `
    : "";
  return `To count from the start, first ${stop}delete all rows of its table. ` +
    'If no counted event can come again, set "id: idempotency_key" in "aggregate"';
}
