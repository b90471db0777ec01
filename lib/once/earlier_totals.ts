/** Refuses a run of `once` that could count the events of an earlier run again. */
import { Code, ConveyorError } from "../base/errors.ts";
import { dataDirAdvice } from "../base/option_words.ts";
import { runStep } from "../hosting/stages/hosted_connector.ts";
import type { ConnectorHost } from "../hosting/stages/remote_driver.ts";
import { nameOf } from "../plan/edits/effect.ts";
import { hostedStages } from "../plan/hosted_stages.ts";
import type { Plan } from "../plan/plan.ts";
import type { PlannedStage } from "../plan/reading.ts";
import { sourcesOf } from "../plan/replace_checks.ts";

export async function checkEarlierTotals(
  plan: Plan,
  host: ConnectorHost,
  keepsState: boolean,
): Promise<void> {
  const ask = async ({ id }: PlannedStage, step: "hasData" | "isStream") => {
    const stage = hostedStages(plan).find(({ stageId }) => stageId === id);
    return stage?.kind === "connector" && await runStep(host, stage, step);
  };
  const riskOf = async (sink: PlannedStage): Promise<string | undefined> => {
    for (const source of sourcesOf(plan, sink)) {
      const isIterable = !source.config.connector && !source.config.address;
      if (!isIterable && !await ask(source, "isStream")) continue;
      return `each run gives the records of ${
        nameOf(source)
      } new idempotency keys. If all its events are new, set "id: idempotency_key" in "aggregate"`;
    }
    return keepsState ? undefined : `it keeps no state. ${dataDirAdvice()}`;
  };
  for (const sink of plan.stages) {
    const risk = sink.facts.totals?.hasId === false && await riskOf(sink);
    if (!risk || !await ask(sink, "hasData")) continue;
    throw new ConveyorError(
      Code.FailedPrecondition,
      `Stage ${
        nameOf(sink)
      } has totals in its table, and this run could count their events again: ${risk}. ` +
        `Or delete all rows of the table, and count from the start, best with the events' own "id"`,
    );
  }
}
