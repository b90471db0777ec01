/** Warns before a run of `once` if it adds to earlier rows, or if the rows before a cursor are gone. */
import { quote } from "../base/errors.ts";
import { advised, hasRows } from "../base/problem.ts";
import type { Warn } from "../base/log.ts";
import type { StageMemory } from "../connector/contract.ts";
import { cursorSources, lackWarning } from "../plan/cursor_checks.ts";
import { hostedStages } from "../plan/hosted_stages.ts";
import type { Plan } from "../plan/plan.ts";
import type { PlannedStage } from "../plan/reading.ts";
import { sourcesOf } from "../plan/replace_checks.ts";
import { runStep } from "../hosting/stages/hosted_connector.ts";
import { resumedSources } from "../hosting/stages/replicated_cursors.ts";
import type { StartedRecords } from "../router/start_records.ts";

/** In the memory of a sink: "true" if no record has reached it yet, so that its empty target lacks nothing. */
const unusedName = "unused";

/** Returns the step that follows the run. */
export async function checkEarlierData(
  plan: Plan,
  { host, flow }: StartedRecords,
  keepsState: boolean,
  warn: Warn,
): Promise<() => Promise<void>> {
  const resumed = await resumedSources(plan, host.cursors);
  const readsAll = (source: PlannedStage): boolean =>
    source.facts.describes === "tables" ||
    !!source.config.connector && !resumed.has(source.id) &&
      (!keepsState || cursorSources(plan).includes(source) ||
        "query" in JSON.parse(source.config.connector.options));
  const unused: { id: string; memory: StageMemory }[] = [];
  for (const stage of hostedStages(plan)) {
    const sink = plan.stages.find(({ id }) => id === stage.stageId);
    if (stage.kind !== "connector" || stage.role !== "sink" || !sink) continue;
    const { appends, mayHaveData, table } = sink.facts;
    if (mayHaveData || table?.isReplaced) continue;
    // The run itself reports a server that does not answer.
    const hasData = () => runStep(host, stage, "hasData").catch(() => {});
    const sources = sourcesOf(plan, sink), memory = host.memoryOf(stage);
    if (appends && sources.some(readsAll) && await hasData()) {
      const text = `Stage ${
        quote(sink.id)
      } adds to the rows that its target has already, so records of an earlier run can be there twice`;
      warn(advised(text, hasRows.advice), { ...hasRows, stage: sink.id });
    }
    if (
      !keepsState || !cursorSources(plan).some((it) => sources.includes(it))
    ) continue;
    const behind = sources.filter(({ id }) => resumed.has(id));
    if (behind.length === 0 || await memory.load(unusedName) === "true") {
      await memory.save(unusedName, "false");
      unused.push({ id: sink.id, memory });
    } else if (await hasData() === false) {
      for (const source of behind) warn(lackWarning(plan, source, sink));
    }
  }
  return async () => {
    const reports = flow.report(plan.config.id)?.stages;
    for (const { id, memory } of unused) {
      if (reports?.get(id)?.processed) continue;
      await memory.save(unusedName, "true").catch(() => {});
    }
  };
}
