/**
 * Refuses a run of `once` that would leave a target with rows twice, or without its earlier rows.
 *
 *   the source               the target            result
 *   reads all its input      has rows, and adds    refused, because each row could be there twice
 *   goes on from a cursor    is missing or empty   refused, because it would get only the newest rows
 *   reads a rewritten file   has rows, and adds    refused by the source, which gets to know that sink here
 *
 * Another program may collect the files of a finished run, so a target of files then counts as unused again.
 * With `require_empty: false`, the user has said that all this is meant.
 */
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import { errorWith, hasRows } from "../../base/problem.ts";
import type { StageMemory } from "../../connectors/shared/contract/contract.ts";
import {
  cursorSources,
  lackRefusal,
  mayLack,
} from "../../pipelines/plan/checks/cursor_checks.ts";
import { stagesBehind } from "../../pipelines/plan/checks/edge_checks.ts";
import { hostedStages } from "../../pipelines/plan/hosted_stages.ts";
import type { Plan } from "../../pipelines/plan/plan.ts";
import type { PlannedStage } from "../../pipelines/plan/reading.ts";
import { sourcesOf } from "../../pipelines/plan/checks/replace_checks.ts";
import { shownId } from "../../pipelines/plan/shown_ids.ts";
import { runStep } from "../hosting/stages/hosted_connector.ts";
import { resumedSources } from "../hosting/stages/replicated_cursors.ts";
import type { StartedRecords } from "../start/start_records.ts";
import { writtenBy } from "./once_run.ts";
import { type Patience, targetHasData } from "./target_question.ts";

/** In the memory of a sink: "true" if its empty target lacks nothing, as if no run has written a record. */
const unusedName = "unused";
/** In the memory of a sink: "true" if a run has begun, and may have written rows before its first cursor. */
const begunName = "begun";

interface Sink {
  readonly stage: PlannedStage;
  readonly memory: StageMemory;
  /** Undefined if the target cannot say it. */
  hasData(): Promise<boolean | undefined>;
}

/** Follows a run. `isFinished` is true if the run has written all its input. */
export type AfterRun = (isFinished: boolean) => Promise<void>;

/** `onDirectory` adds the data directory to the commands in a text. */
export async function checkEarlierData(
  plan: Plan,
  records: StartedRecords,
  keepsState: boolean,
  onDirectory: (text: string) => string,
  patience: Patience,
): Promise<AfterRun> {
  const { host, flow } = records;
  const resumed = await resumedSources(plan, host.cursors);
  const withCursor = keepsState ? await keptCursors(plan, records) : [];
  const followers: (Sink & { sources: PlannedStage[]; isUnused: boolean })[] =
    [];
  for (const sink of sinksOf(plan, records, patience)) {
    const { stage, memory } = sink;
    // A source that removes its files is a queue, and so can its target be.
    const all = sourcesOf(plan, stage).filter((it) => !it.facts.removesFilesBy);
    const sources = all.filter((it) => withCursor.includes(it));
    const goesOn = sources.length > 0 &&
      await memory.load(begunName) === "true";
    const repeats = (source: PlannedStage): boolean =>
      sources.includes(source)
        ? !resumed.has(source.id) && !goesOn
        : readsAll(source, keepsState);
    if (stage.facts.appends && all.some(repeats) && await sink.hasData()) {
      throw repeatRefusal(stage);
    }
    if (sources.length === 0) continue;
    const behind = sources.find(({ id }) => resumed.has(id));
    const hasData = behind && await sink.hasData();
    const isUnused = !behind ||
      (!hasData || writesFiles(stage)) &&
        await memory.load(unusedName) === "true" &&
        !host.written?.has({ pipelineId: plan.config.id, stageId: stage.id });
    if (!isUnused && hasData === false) {
      const text = lackRefusal(plan, behind, stage);
      throw new ConveyorError(Code.FailedPrecondition, onDirectory(text), {
        problem: { stage: stage.id, advice: mayLack },
      });
    }
    for (const source of sources.filter((it) => addsRepeats(plan, it, stage))) {
      const { appending } = host.local!;
      if (appending.get(source.id)?.isEmpty === false) continue;
      const name = shownId(stage.config);
      appending.set(source.id, { name, isEmpty: hasData === false });
    }
    followers.push({ ...sink, sources, isUnused });
  }
  const noteBegun = async (resumed: ReadonlySet<string>) => {
    for (const { memory, sources } of followers) {
      const lacksCursor = sources.some(({ id }) => !resumed.has(id));
      await memory.save(begunName, `${lacksCursor}`);
    }
  };
  await noteBegun(resumed);
  // A source can store a cursor before its first record, and a kill can follow.
  for (const { memory, isUnused } of followers) {
    await memory.save(unusedName, `${isUnused}`);
  }
  const finish = async (isFinished: boolean) => {
    const reports = flow.report(plan.config.id)?.stages;
    for (const { stage, memory, isUnused } of followers) {
      if (isFinished && writesFiles(stage)) {
        await memory.save(unusedName, "true");
        const name = { pipelineId: plan.config.id, stageId: stage.id };
        await host.written?.forget(name);
      } else if (isUnused && writtenBy(reports?.get(stage.id)) > 0) {
        await memory.save(unusedName, "false");
      }
    }
    await noteBegun(await resumedSources(plan, host.cursors));
  };
  return (isFinished) => finish(isFinished).catch(() => {});
}

/** A replay moves no cursor, so another program may collect its files too. */
export function allowCollection(plan: Plan, { host }: StartedRecords): void {
  for (const { id } of plan.stages.filter(writesFiles)) {
    host.written?.ignore({ pipelineId: plan.config.id, stageId: id });
  }
}

function writesFiles({ facts }: PlannedStage): boolean {
  return facts.table?.kind !== undefined;
}

/** True if the sink appends, and a record of the source can reach it without `dedupe`. */
function addsRepeats(
  plan: Plan,
  source: PlannedStage,
  sink: PlannedStage,
): boolean {
  const dedupes = plan.stages.filter(({ config }) => config.dedupe);
  const edges = plan.config.edges.filter(({ fromStage }) =>
    !dedupes.some(({ id }) => id === fromStage)
  );
  const direct = plan.withConfig({ ...plan.config, edges });
  return !!sink.facts.appends &&
    stagesBehind(direct, [source.id]).some(({ id }) => id === sink.id);
}

/** The sources of files or rows that can go on where the last run has stopped. A pipe or a download cannot. */
async function keptCursors(
  plan: Plan,
  { host }: StartedRecords,
): Promise<readonly PlannedStage[]> {
  const kept: PlannedStage[] = [];
  for (const source of cursorSources(plan)) {
    const hosted = hostedStages(plan).find((it) => it.stageId === source.id);
    const isStream = source.facts.readsFiles && hosted?.kind === "connector" &&
      await runStep(host, hosted, "isStream");
    if (!isStream && source.facts.describes !== "tables") kept.push(source);
  }
  return kept;
}

/** The sinks whose options say nothing about the rows that their targets have. */
function sinksOf(
  plan: Plan,
  { host }: StartedRecords,
  patience: Patience,
): readonly Sink[] {
  return hostedStages(plan).flatMap((hosted) => {
    const stage = plan.stages.find(({ id }) => id === hosted.stageId);
    if (hosted.kind !== "connector" || hosted.role !== "sink" || !stage) {
      return [];
    }
    if (stage.facts.mayHaveData || stage.facts.table?.isReplaced) return [];
    const ask = () => runStep(host, hosted, "hasData");
    const hasData = () => targetHasData(stage.id, ask, patience);
    return [{ stage, memory: host.memoryOf(hosted), hasData }];
  });
}

/** For a source without a cursor of files or rows. Only its code knows whether a function or a service repeats records. */
function readsAll(
  { config, facts }: PlannedStage,
  keepsState: boolean,
): boolean {
  if (facts.describes === "tables") return true;
  if (!config.connector || facts.readsPart) return false;
  return !keepsState || facts.readsFiles ||
    "query" in JSON.parse(config.connector.options);
}

function repeatRefusal({ id, config, facts }: PlannedStage): Error {
  const [add, replace] = hasRows.advice!;
  return errorWith(Code.FailedPrecondition, {
    ...hasRows,
    stage: id,
    text: `The target of stage ${
      quote(shownId(config))
    } has rows already, and this run reads all its input, so rows could be there twice. Nothing was changed`,
    advice: facts.table ? [add!, replace!] : [add!],
  });
}
