/** What `once` prints: its counts, its warnings, and what to do about dead letters and gaps. */
import process from "node:process";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { labelOf } from "../../../connectors/shared/contract/snapshot.ts";
import type { OnceCounts } from "../../../router/once/once_run.ts";
import type { Call } from "../../command.ts";
import type { TargetColumn } from "../copy/copy_result.ts";
import { letterFileName } from "../dead_letters/letter_file.ts";
import { lettersText } from "../dead_letters/letter_reasons.ts";
import { rowsOf, tableOf } from "../../output.ts";
import { gapSteps, letterSteps, surroundings } from "./next_steps.ts";
import type { Manner } from "./once_job.ts";
import { type Outcome, tableText } from "./outcome.ts";
import { skippedText } from "./skipped_records.ts";

const rerunNote =
  "The run has stopped early. A new run reads all its input again, with these records, and then they need no replay";
const unreadableNote =
  "A replay does not read the input file again. If you correct that file, start a new run, which can repeat its other rows";

interface Extras extends Pick<Manner, "letterStep"> {
  readonly columns?: readonly TargetColumn[] | undefined;
}

/**
 * Dead letters and gaps of earlier runs fail this run too. A killed run has no exit code, so otherwise
 * nobody would learn of them.
 */
export function reportRun(
  call: Call,
  outcome: Outcome,
  { columns, letterStep }: Extras,
): void {
  const { flags, words: [path], note, show, fail } = call;
  const { plan, result, reasons, replayFacts, readsAll, failure } = outcome;
  const { gaps, refused, refused_file: file, replace: tables = [] } = result;
  const replaces = tables.length > 0;
  const hasDirectory = outcome.dataDir !== undefined;
  for (const line of copiedLines(outcome)) note(line);
  for (const each of tables) {
    if (each.outcome === "replaced") note(tableText(each));
  }
  for (const each of result.skipped ?? []) note(skippedText(each));
  const run = { plan, path: path!, flags };
  if ((flags.text("output") ?? "table") === "table") {
    // Standard output belongs to a `stdout` sink.
    note(`${countsText(result)} in ${result.seconds.toFixed(1)} s`);
    if (columns?.length && outcome.copied.length <= 1) {
      note(columnsText(columns));
    }
  } else {
    show({
      forms: JSON.parse(JSON.stringify({ ...result, columns })),
      table: () => [],
    });
  }
  const earlier = hasDirectory ? reasons.count - refused : 0;
  const lines = reasons.count === 0 ? [] : [
    lettersText(reasons.count) + (file ? `, kept in ${file}` : "") +
    (earlier > 0 ? `, ${earlier} of earlier runs:` : ":"),
    // The user of `copy` has written no stage.
    ...letterStep
      ? reasons.first.map(({ count, reason }) =>
        `  ${count} of this kind: ${reason}`
      )
      : reasons.lines,
    ...letterStep
      ? [letterStep(result)]
      : replaces
      ? ["Correct the input or the pipeline, and run it again"]
      : [
        ...letterSteps(
          run,
          file ?? letterFileName(plan.config.id),
          replayFacts,
        ),
        ...reasons.hasUnreadableFile ? [unreadableNote] : [],
      ],
    ...readsAll && failure && !replaces ? [rerunNote] : [],
  ];
  const { connector } = plan.config.deadLetter ?? {};
  if (connector && refused > reasons.count) {
    const sent = lettersText(refused - reasons.count);
    lines.push(`${sent}, written to "${connector.name}" of "dead_letter"`);
  }
  for (const { stage, what, way_out } of gaps) {
    lines.push(
      [`Gap at "${stage}": ${what}`, way_out].filter(Boolean).join(". "),
    );
  }
  if (gaps.length > 0 && hasDirectory) lines.push(...gapSteps(run));
  if (
    reasons.count > 0 && !replaces && !letterStep ||
    gaps.length > 0 && hasDirectory
  ) {
    lines.push(surroundings(plan, process.cwd()));
  }
  if (lines.length > 0) fail(new ConveyorError(Code.Aborted, lines.join("\n")));
  if (failure !== undefined) fail(failure);
}

/** The draft of an SQL sink has its own line for each table. A sink of files has one draft for all. */
function copiedLines({ result: { replace = [] }, copied }: Outcome): string[] {
  const listed = copied.filter(({ stageId }) =>
    replace.every(({ stage, kind, outcome }) =>
      stage !== stageId || kind && outcome === "replaced"
    )
  );
  const hasSchemas = new Set(listed.map(({ schema }) => schema)).size > 1;
  return listed.length < 2
    ? []
    : listed.map((each) =>
      `Rows copied from ${
        hasSchemas ? labelOf(each) : quote(each.name)
      }: ${each.rows}`
    );
}

function columnsText(columns: readonly TargetColumn[]): string {
  const heads = Object.keys(columns[0]!).map((name) =>
    [name.toUpperCase(), name] as const
  );
  return tableOf(rowsOf(heads, columns)).trimEnd();
}

function countsText({ read, written, filtered, refused }: OnceCounts): string {
  return `${read} read, ${written} written, ${filtered} filtered, ${refused} refused`;
}
