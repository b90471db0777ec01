/** What `once` prints: its progress, its counts, its warnings, and what to do about dead letters and gaps. */
import process from "node:process";
import {
  Code,
  ConveyorError,
  messageOf,
  quote,
} from "../../../lib/base/errors.ts";
import { print } from "../../../lib/base/platform.ts";
import type { Plan } from "../../../lib/plan/plan.ts";
import { hasOneWay } from "../../../lib/plan/replay_start.ts";
import type { StageReport } from "../../../lib/records/flow/flow_report.ts";
import type { OnceCounts } from "../../../lib/router/local/once_run.ts";
import type { ReplacedTable } from "../../../lib/router/local/replaced_tables.ts";
import type { Trouble } from "../../../lib/router/local/stall.ts";
import type { StageGaps } from "../../../proto/messages/router.ts";
import { recordCodec } from "../../../proto/shared_codecs.ts";
import type { Call } from "../command.ts";
import { letterFileName } from "../letters/letter_file.ts";
import { LetterReasons, lettersText } from "../letters/letter_reasons.ts";
import type { LocalLetters } from "../letters/local_letters.ts";
import {
  gapSteps,
  letterSteps,
  onDirectory,
  surroundings,
} from "./next_steps.ts";
import { findingsOf } from "./run_findings.ts";
import type { RunWarnings } from "./run_warnings.ts";

export interface RunResult {
  readonly plan: Plan;
  readonly counts: OnceCounts;
  /** By stage id. */
  readonly stages: ReadonlyMap<string, StageReport>;
  readonly elapsedMs: number;
  /** By stage id. */
  readonly gaps: Readonly<Record<string, StageGaps>>;
  readonly tables: readonly ReplacedTable[];
  readonly letters: LocalLetters;
  readonly warnings: RunWarnings;
  /** Why the run stopped before the end. */
  readonly failure: unknown;
}

const rerunNote =
  "The run has stopped early. A new run reads all its input again, with these records, and then they need no replay";

/**
 * Dead letters and gaps of earlier runs fail this run too. A killed run has no exit code, so otherwise
 * nobody would learn of them.
 */
export async function reportRun(call: Call, result: RunResult): Promise<void> {
  const { flags, words: [path], note, show, fail } = call;
  const { plan, counts, elapsedMs, letters, warnings, failure } = result;
  const { tables } = result, replaces = tables.length > 0;
  const hasDirectory = flags.text("data-dir") !== undefined && !replaces;
  const readsAll = !hasDirectory && !flags.text("replay");
  const found = findingsOf(plan, result.stages, counts, readsAll && !failure);
  found.warnings.forEach(warnings.add);
  for (const each of tables) {
    (each.outcome === "replaced" ? note : warnings.add)(tableText(each));
  }
  const { reasons, mayStartLate } = await surveyOf(result);
  const file = reasons.count > 0 && !hasDirectory
    ? await letters.save()
    : undefined;
  const run = { plan, path: path!, flags };
  const gaps = Object.entries(result.gaps).flatMap(([stage, { latest }]) =>
    latest.map(({ what, wayOut }) => ({
      stage,
      what,
      way_out: onDirectory(run, wayOut),
    }))
  );
  if ((flags.text("output") ?? "table") === "table") {
    // Standard output belongs to a `stdout` sink.
    note(`${countsText(counts)} in ${(elapsedMs / 1000).toFixed(1)} s`);
  } else {
    const forms = {
      pipeline_id: plan.config.id,
      finished: failure === undefined,
      ...counts,
      seconds: Math.round(elapsedMs) / 1000,
      dead_letters: reasons.count,
      reasons: reasons.first.map((each) => ({ ...each })),
      filters: found.filters,
      condition_failures: found.conditions,
      warnings: warnings.list,
      gaps,
      ...replaces && { replace: tables.map((each) => ({ ...each })) },
      ...file !== undefined && { refused_file: file },
      ...failure !== undefined && { error: messageOf(failure) },
    };
    show({ forms, table: () => [] });
  }
  const earlier = hasDirectory ? reasons.count - counts.refused : 0;
  const lines = reasons.count === 0 ? [] : [
    lettersText(reasons.count) + (file ? `, kept in ${file}` : "") +
    (earlier > 0 ? `, ${earlier} of earlier runs:` : ":"),
    ...reasons.lines,
    ...replaces
      ? ["Correct the input or the pipeline, and run it again"]
      : letterSteps(run, file ?? letterFileName(plan.config.id), mayStartLate),
    ...readsAll && failure && !replaces ? [rerunNote] : [],
  ];
  const { connector } = plan.config.deadLetter ?? {};
  if (connector && counts.refused > reasons.count) {
    const sent = lettersText(counts.refused - reasons.count);
    lines.push(`${sent}, written to "${connector.name}" of "dead_letter"`);
  }
  for (const { stage, what, way_out } of gaps) {
    lines.push(
      [`Gap at "${stage}": ${what}`, way_out].filter(Boolean).join(". "),
    );
  }
  if (gaps.length > 0 && hasDirectory) lines.push(...gapSteps(run));
  if (reasons.count > 0 && !replaces || gaps.length > 0 && hasDirectory) {
    lines.push(surroundings(plan, process.cwd()));
  }
  if (lines.length > 0) fail(new ConveyorError(Code.Aborted, lines.join("\n")));
  if (failure !== undefined) fail(failure);
}

async function surveyOf({ plan, letters }: RunResult) {
  const reasons = new LetterReasons();
  let mayStartLate = false;
  for await (const letter of letters.list()) {
    reasons.add({ ...letter, record: recordCodec.decode(letter.record) });
    mayStartLate ||= !!letter.sourceRecord && !hasOneWay(plan, letter);
  }
  return { reasons, mayStartLate };
}

function tableText(
  { stage, table, outcome, rows, source }: ReplacedTable,
): string {
  return `Stage ${quote(stage)}: table ${quote(table)} ${
    {
      "replaced": `was replaced. Rows: ${rows}`,
      "no input": `keeps its old rows, because no record ${
        source ? `of the source ${quote(source)} ` : ""
      }has reached it`,
      "failed": "keeps its old rows, because the run has failed",
      "unknown": "has either all old or all new rows. Run the pipeline again",
    }[outcome]
  }`;
}

function countsText({ read, written, filtered, refused }: OnceCounts): string {
  return `${read} read, ${written} written, ${filtered} filtered, ${refused} refused`;
}

/** One line on a terminal. The cursor stays at its start, so that a line of the log replaces it. */
export class ProgressLine implements Disposable {
  readonly #isOn = Deno.stderr.isTerminal();

  show(counts: OnceCounts, trouble?: Trouble): void {
    const waits = trouble ? `; "${trouble.stageId}" waits` : "";
    this.#write(countsText(counts) + waits);
  }

  clear(): void {
    this.#write("");
  }

  [Symbol.dispose](): void {
    this.clear();
  }

  /** Wrapping is off meanwhile, because a carriage return goes back only one row. */
  #write(text: string): void {
    if (this.#isOn) print("stderr", `\x1b[K\x1b[?7l${text}\x1b[?7h\r`);
  }
}
