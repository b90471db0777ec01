/** Finds the problems of the stages in one router or sidecar. */
import type { Clock } from "../../base/clock.ts";
import { eventLastsMs, oldRecordMs } from "../../core/monitoring/limits.ts";
import type {
  Finder,
  Finding,
  OwnLine,
} from "../../core/monitoring/problems/finding.ts";
import { Growth } from "../../core/monitoring/problems/growth.ts";
import { problemKinds } from "../../core/monitoring/problems/kinds.ts";
import { explained } from "../../core/monitoring/problems/usual_causes.ts";
import type { Failure } from "../../core/flow/failure.ts";
import type { Flow } from "../../core/flow/front/flow.ts";
import {
  isHeldBack,
  isSilent,
  laterStages,
} from "../../core/flow/limit/limiting_stages.ts";
import type { StageFacts } from "../../core/flow/limit/stage_facts.ts";
import type { PipelineRun } from "../../core/flow/pipelines/pipeline_run.ts";
import type { HeldRecord } from "../../core/flow/stages/held_record.ts";
import type { StageRun } from "../../core/flow/stages/stage_run.ts";
import { textOf } from "../handlers/stage_status.ts";
import { withRelated } from "../../base/related.ts";
import { HeldSinks } from "./held_sinks.ts";

/** The failure of a stage without records is past after this time. */
const idleFailureMs = 60_000;
/** A stage hangs if it gets no answer for this long, and for much longer than its calls take. */
export const hangingMs = 60_000;
/** A stage is slow while more records wait. */
const slowStageRecords = 5_000;

export function stageFinder(
  flow: Pick<Flow, "usedRuns">,
  clock: Clock,
): Finder {
  const attempts = new Growth(clock, idleFailureMs);
  const letters = new Growth(clock, eventLastsMs);
  const drops = new Growth(clock, eventLastsMs);
  // Only the next record can show that a service is back, and an idle night has none.
  const isTried = ({ buffered, counters }: StageRun): boolean =>
    buffered > 0 || attempts.isRecent(
      counters,
      counters.processed + counters.errors + counters.dropped,
    );
  return function* () {
    const runs = flow.usedRuns;
    const held = new HeldSinks(runs);
    for (const run of runs) {
      for (const stage of run.stages) {
        const { trouble, counters } = stage;
        if (letters.isRecent(counters, counters.deadLettered)) {
          yield* sentLetters(stage);
        }
        if (trouble === undefined) continue;
        const blocked = stage.blockedRecords;
        if (blocked.length > 0) {
          yield blockedRecord(stage, blocked);
          if (!stage.outage) continue;
        }
        if (!stage.isGivenUp) {
          if (isTried(stage)) yield waiting(run, stage, trouble, held);
        } else if (stage.settings.onUnavailable === "dead_letter") {
          if (isTried(stage)) yield makingLetters(stage, trouble);
        } else if (drops.isRecent(counters, counters.dropped)) {
          yield dropping(stage, trouble);
        }
      }
      if (run.branches > 0) yield* delays(run, held);
    }
  };
}

function idsOf({ run, settings }: StageRun) {
  return { pipeline: run.pipeline.id, stage: settings.id };
}

function waiting(
  run: PipelineRun,
  stage: StageRun,
  trouble: Failure,
  held: HeldSinks,
): Finding {
  const stopsNothing = stage.buffered === 0;
  const facts = { ...failureAt(stage, trouble), stopsNothing };
  if (trouble.problem?.kind !== "dead_letters_full") {
    const text = "The stage cannot work";
    const repair = facts.nextStep ?? problemKinds.stage_waiting.advice;
    return held.withWayToPart(run, stage, {
      ...facts,
      kind: "stage_waiting",
      text,
      nextStep: repair + asideWayOut(stage),
    });
  }
  const text = "The stage has no room for more dead letters";
  return { ...facts, kind: "dead_letters_full", text, nextStep: undefined };
}

/** A target that fails on everything looks the same, so the text does not blame the record. */
function blockedRecord(
  stage: StageRun,
  records: readonly HeldRecord[],
): Finding {
  const first = records[0]!, facts = explained(first.failure);
  const repair = facts.nextStep ?? problemKinds.record_blocked.advice;
  const others = records.length > 1
    ? `, as do the records of ${records.length - 1} other lanes or calls`
    : "";
  return {
    ...idsOf(stage),
    ...facts,
    kind: "record_blocked",
    subject: first.name,
    text: `The stage holds ${first.label}, which keeps failing${others}`,
    nextStep:
      `${repair}. If the record itself is the cause, ${asideStep(first)}. ` +
      'To do that with each record that keeps failing, set "on_error: dead_letter" on stage "STAGE"',
  };
}

function asideWayOut({ held, trouble }: StageRun): string {
  const record = held.find(({ isSuspect }) => !isSuspect);
  return record && record.failure.code === trouble?.code
    ? `. If only its next record has this error, ${asideStep(record)}`
    : "";
}

function asideStep({ name }: HeldRecord): string {
  return `run "conveyor letters set-aside PIPELINE ${name}" to make it a dead letter`;
}

/** The outage and its dead letters are one problem, which lasts until they are gone. */
function makingLetters(stage: StageRun, trouble: Failure): Finding {
  const facts = failureAt(stage, trouble);
  const repair = facts.nextStep ?? "Repair its service or server";
  return {
    ...facts,
    kind: "dead_letters",
    text: "The stage cannot work, so its records become dead letters",
    nextStep: `${repair}. Then replay the dead letters`,
  };
}

function dropping(stage: StageRun, trouble: Failure): Finding {
  const text = "The stage cannot work, so it drops its records";
  return { ...failureAt(stage, trouble), kind: "records_dropped", text };
}

function failureAt(
  stage: StageRun,
  trouble: Failure,
): Omit<Finding, "kind" | "text"> {
  const ids = idsOf(stage), { buffered } = stage;
  const lasts = trouble.code === "FAILED_PRECONDITION";
  const line: OwnLine = {
    message: "Stage waiting",
    endMessage: "Stage resumed",
    fields: {
      ...ids,
      buffered,
      reason: withRelated(textOf(trouble), trouble.related),
    },
    problem: { stage: ids.stage, ...lasts && { kind: "needs_repair" } },
  };
  return { ...ids, ...explained(trouble), line };
}

/** Stored dead letters are found in their store. */
function* sentLetters(stage: StageRun): Iterable<Finding> {
  const { sinkService, connector } = stage.run.pipeline.deadLetter;
  if (!sinkService && !connector) return;
  yield {
    ...idsOf(stage),
    kind: "dead_letters",
    text: "Records have become dead letters",
    nextStep: "Read their errors at the pipeline's sink for dead letters",
  };
}

function* delays(run: PipelineRun, held: HeldSinks): Iterable<Finding> {
  const { stages } = run;
  const facts = stages.map((stage) => stage.facts);
  /** If several stages in a row have a backlog, the last one is the cause. */
  const lastThat = (test: (stage: StageRun) => boolean): StageRun[] =>
    stages.filter((stage, at) =>
      test(stage) && !isHeldBack(facts[at]!) &&
      !laterStages(facts, facts[at]!)
        .some(({ settings }) => test(stages[settings.index]!))
    );
  for (const stage of stages.filter((_, at) => hangs(facts[at]!))) {
    const text = "Records wait, and the stage gets no answer";
    yield held.withWayToPart(run, stage, {
      ...idsOf(stage),
      kind: "stage_hanging",
      text,
    });
  }
  for (const stage of lastThat(isCrowded)) {
    const text = `Over ${slowStageRecords} records wait at the stage`;
    yield { ...idsOf(stage), kind: "stage_slow", text };
  }
  for (const stage of lastThat(hasOldRecord)) {
    const text = `A record arrived over ${oldRecordMs / 60_000} minutes ago`;
    yield { ...idsOf(stage), kind: "records_old", text };
  }
}

function isCrowded({ unfinished, settings }: StageRun): boolean {
  return unfinished > Math.max(slowStageRecords, settings.batch.recordsMax);
}

function hasOldRecord({ oldestMs, settings }: StageRun): boolean {
  return oldestMs > oldRecordMs + settings.batch.lingerMs;
}

export function hangs(facts: StageFacts): boolean {
  const dueMs = facts.waitMs - facts.settings.batch.lingerMs;
  const silentMs = Math.min(facts.silentMs, dueMs);
  return silentMs >= hangingMs && !facts.isTroubled && !isHeldBack(facts) &&
    isSilent({ ...facts, silentMs });
}
