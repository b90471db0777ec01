/** Sums up a run, and saves the dead letters that no data directory keeps. */
import { letters as letterTexts } from "../../../base/released_texts.ts";
import { asConveyorError, messageOf, quote } from "../../../base/errors.ts";
import { optionStyle } from "../../../base/option_words.ts";
import type { TableRows } from "../../../connectors/shared/contract/snapshot.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import { letterHarms } from "../../../pipelines/plan/replay_harms.ts";
import type { ReplayFacts } from "./next_steps.ts";
import { hasOneWay } from "../../../pipelines/plan/replay_start.ts";
import type { StageReport } from "../../../core/flow/front/flow_report.ts";
import { type OnceCounts, writtenBy } from "../../../router/once/once_run.ts";
import type { ReplacedTable } from "../../../router/once/replaced_tables.ts";
import type { DataType } from "../../../connectors/shared/column_types/data_type.ts";
import type { StageGaps } from "../../../../proto/messages/router.ts";
import { recordCodec } from "../../../../proto/shared_codecs.ts";
import type { OnceResult } from "./run_once.ts";
import { LetterReasons } from "../dead_letters/letter_reasons.ts";
import type { LocalLetters } from "../dead_letters/local_letters.ts";
import { withBlockedAdvice } from "./blocked_advice.ts";
import { onDirectory } from "./next_steps.ts";
import { findingsOf } from "./run_findings.ts";
import type { RunWarnings } from "./run_warnings.ts";
import type { SkippedRecords } from "./skipped_records.ts";
import { shownConfig } from "../../../pipelines/plan/shown_config.ts";
import { Ids } from "../../../pipelines/plan/shown_ids.ts";

interface EndedRun {
  readonly plan: Plan;
  /** Set if the run keeps its state. */
  readonly dataDir: string | undefined;
  /** True if no earlier run can have read the input. */
  readonly readsAll: boolean;
  readonly counts: OnceCounts;
  /** By stage id. */
  readonly stages: ReadonlyMap<string, StageReport>;
  readonly skipped: readonly SkippedRecords[];
  readonly elapsedMs: number;
  /** By stage id. */
  readonly gaps: Readonly<Record<string, StageGaps>>;
  readonly tables: readonly ReplacedTable[];
  /** The tables of a snapshot, for each sink that has written them. */
  readonly copied: readonly (TableRows & { stageId: string })[];
  /** What the sources have announced. */
  readonly atSource: DataType;
  readonly letters: LocalLetters;
  readonly warnings: RunWarnings;
  /** Why the run stopped before the end. */
  readonly failure: unknown;
}

/** The result, and the facts for the advice of the command. */
export interface Outcome extends
  Pick<
    EndedRun,
    "plan" | "dataDir" | "readsAll" | "failure" | "copied" | "atSource"
  > {
  readonly result: OnceResult;
  readonly reasons: LetterReasons;
  readonly replayFacts: ReplayFacts;
}

export async function outcomeOf(run: EndedRun): Promise<Outcome> {
  const { plan, counts, dataDir, readsAll, tables, warnings } = run;
  const failure = withBlockedAdvice(run);
  const ids = Ids.showing(plan.config);
  const shown = ids.areSame ? plan : plan.withConfig(shownConfig(plan.config));
  const stages = new Map(
    run.stages.entries().map(([id, report]) => [ids.stage(id), report]),
  );
  const found = findingsOf(shown, stages, counts, readsAll && !failure);
  for (const text of found.warnings) warnings.add(text);
  let { written } = counts;
  // This error says itself that nothing was changed.
  const isRefused = !!optionStyle() && failure !== undefined &&
    asConveyorError(failure).problem?.kind === "has_rows";
  for (const each of tables) {
    if (each.outcome === "replaced") continue;
    if (!isRefused) warnings.add(tableText(each), { stage: each.stage });
    // These records have reached only a draft.
    if (each.outcome !== "unknown") {
      written -= writtenBy(run.stages.get(each.stage));
    }
  }
  const { reasons, replayFacts } = await surveyOf(run);
  const isSaved = reasons.count > 0 && dataDir === undefined;
  const problems = [...warnings.all].map(([message, it]) => ({
    message,
    ...it,
  }));
  if (failure !== undefined) {
    const { message, problem } = asConveyorError(failure);
    problems.push({ message, ...problem });
  }
  const result: OnceResult = {
    pipeline_id: ids.pipelineId,
    finished: failure === undefined,
    ...counts,
    written,
    seconds: Math.round(run.elapsedMs) / 1000,
    dead_letters: reasons.count,
    reasons: reasons.first,
    filters: found.filters,
    ...run.skipped.length > 0 && { skipped: run.skipped },
    warnings: [...warnings.all.keys()],
    ...problems.length > 0 && { problems },
    gaps: Object.entries(run.gaps).flatMap(([stage, { latest }]) =>
      latest.map(({ what, wayOut }) => ({
        stage,
        what,
        way_out: onDirectory(dataDir, wayOut),
      }))
    ),
    ...tables.length > 0 &&
      { replace: tables.map((it) => ({ ...it, stage: ids.stage(it.stage) })) },
    ...isSaved && { refused_file: await run.letters.save() },
    ...failure !== undefined && { error: messageOf(failure) },
  };
  return { ...run, failure, result, reasons, replayFacts };
}

async function surveyOf({ plan, letters }: EndedRun) {
  const reasons = new LetterReasons(), ids = Ids.showing(plan.config);
  const facts = {
    mayStartLate: false,
    overwrites: false,
    overwritesFromSource: false,
    mayBeStored: false,
  };
  const harmAtStage = letterHarms(plan, false);
  const harmFromSource = letterHarms(plan, true);
  for await (const letter of letters.list()) {
    reasons.add({
      ...letter,
      stageId: ids.stage(letter.stageId),
      record: recordCodec.decode(letter.record),
    });
    facts.mayStartLate ||= !!letter.sourceRecord && !hasOneWay(plan, letter);
    facts.mayBeStored ||= letterTexts.mayBeStored.test(letter.errorMessage);
    facts.overwrites ||= !!harmAtStage(letter);
    facts.overwritesFromSource ||= !!harmFromSource(letter);
  }
  return { reasons, replayFacts: facts };
}

export function tableText(
  { stage, table, kind, is_new, outcome, rows, source }: ReplacedTable,
): string {
  const stays = is_new ? "was not written" : "keeps its old rows";
  const plain = kind ? table : table.replace(/["`]/g, "");
  // The user of `copy` has written no stage and no placeholder.
  const [start, name] = optionStyle()
    ? ["The", plain.replace(/\{\{metadata\.(schema|table)\}\}/g, "*")]
    : [`Stage ${quote(stage)}:`, plain];
  return `${start} ${kind ?? "table"} ${quote(name)} ${
    {
      "replaced": `was ${is_new ? "written" : "replaced"}. Rows: ${rows}`,
      "no input": `${stays}, because no record ${
        source ? `of the source ${quote(source)} ` : ""
      }has reached it`,
      "failed": `${stays}, because the run has failed`,
      "unknown": `${
        kind ? "can have old and" : "has either all old or all"
      } new rows. Run the pipeline again`,
    }[outcome]
  }`;
}
