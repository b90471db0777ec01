/** The ways out of a run that a record has stopped, and how to run again without doubled rows. */
import { StageType } from "../../../../proto/messages/router.ts";
import { ConveyorError, quote } from "../../../base/errors.ts";
import {
  optionStyle,
  optionText,
  waitOption,
  worded,
} from "../../../base/option_words.ts";
import { errorWith } from "../../../base/problem.ts";
import { writtenBy } from "../../../router/once/once_run.ts";
import { cursorSources } from "../../../pipelines/plan/checks/cursor_checks.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import type { PlannedStage } from "../../../pipelines/plan/reading.ts";
import { sourcesOf } from "../../../pipelines/plan/checks/replace_checks.ts";
import { Ids, shownId } from "../../../pipelines/plan/shown_ids.ts";
import type { StageReport } from "../../../core/flow/front/flow_report.ts";

interface StoppedRun {
  readonly plan: Plan;
  /** Set if the run keeps its state. */
  readonly dataDir: string | undefined;
  /** By stage id. */
  readonly stages: ReadonlyMap<string, StageReport>;
  readonly failure: unknown;
}

/** Returns any other failure as it is. */
export function withBlockedAdvice(run: StoppedRun): unknown {
  const { plan, failure } = run;
  if (!(failure instanceof ConveyorError)) return failure;
  const { code, problem, message } = failure;
  if (problem?.kind !== "record_blocked") return failure;
  const stage = Ids.showing(plan.config).stage(problem.stage!);
  const option = optionText("pipeline", "on_error", "dead_letter");
  const repeats = plan.stages.flatMap((sink) => repeatAdvice(run, sink) ?? []);
  const lines = [
    message,
    `Mend the code or the target. To go on without such records, give stage ${
      quote(stage)
    } ${option}. To wait longer for a failing target, set ${waitOption()}`,
    ...repeats.length > 0 ? repeats : ["Then run again. That doubles no row"],
  ];
  return errorWith(code, { ...problem, stage, text: lines.join("\n") });
}

/** Undefined unless a new run can add a record to the target of this stage a second time. */
function repeatAdvice(run: StoppedRun, sink: PlannedStage): string | undefined {
  const { plan, dataDir, stages } = run, { config, facts } = sink;
  const written = writtenBy(stages.get(sink.id));
  if (config.stageType !== StageType.Sink || written === 0) return undefined;
  const goesOn = dataDir !== undefined &&
    sourcesOf(plan, sink).every((source) => hasPosition(plan, source));
  const takesRepeats = facts.appends === false || !!facts.replacesBy?.length;
  if (takesRepeats || facts.table?.isReplaced) return undefined;
  const name = optionStyle() ? "the run" : `stage ${quote(shownId(config))}`;
  const count = written === 1 ? "1 record" : `${written} records`;
  const removal = goesOn
    ? `A new run with this data directory goes on at this record. If ${name} has written later ones, first remove these from the target`
    : `A new run starts at the beginning, and ${name} has written ${count}. First remove these from the target`;
  if (!facts.table) {
    return `${removal}, unless that target skips repeats`;
  }
  if (goesOn || facts.prints) return removal;
  const replace = optionStyle() ? "--replace" : "replace: true";
  return `${removal}. If the target should have only this input, you can use ${
    worded(replace)
  } instead`;
}

/** True if the source goes on where an earlier run has stopped. */
function hasPosition(plan: Plan, source: PlannedStage): boolean {
  const { config, facts, options } = source;
  if (facts.readsStandardInput || facts.describes === "tables") return false;
  if (cursorSources(plan).includes(source)) return true;
  if (config.connector) return !("query" in Object(options));
  return config.address !== undefined || config.function !== undefined;
}
