/** The run of `copy`, with its looks at the source and the target. Only Deno can import this file. */
import { messageOf, quote } from "../../../base/errors.ts";
import { onLine } from "../../../base/log.ts";
import {
  type FilePipeline,
  loadGiven,
} from "../../../pipelines/files/pipeline_file.ts";
import type { Manner } from "../once/once_job.ts";
import type { Outcome } from "../once/outcome.ts";
import { unreadPart } from "../peek/set_tables.ts";
import type { TargetColumn } from "./copy_result.ts";
import { letterStep } from "./copy_error.ts";
import { CopyNotes } from "./copy_notes.ts";
import { kindOf } from "./copy_pipeline.ts";
import { type CopyPlan, formOf } from "./copy_plan.ts";
import { fitToTarget } from "./existing_target.ts";
import { LateTexts } from "./late_texts.ts";
import { typeNotes } from "./lost_types.ts";
import {
  mergeWarning,
  sourceType,
  type Target,
  targetColumns,
  withTargetTypes,
} from "./target_columns.ts";

/** Call it in a scope, whose log lines become notes. `run` runs the job, and reports its outcome. */
export async function runCopy<Result>(
  plan: CopyPlan,
  pipeline: FilePipeline,
  timeoutMs: number,
  run: (
    pipeline: FilePipeline,
    manner: Required<Omit<Manner, "needsServers" | "notesProgress">>,
  ) => Promise<Result>,
): Promise<Result> {
  const { from, to, given, variables, tell } = plan;
  const look = { timeoutMs, variables };
  const { copy, warning: lookWarning } = await fitToTarget({ ...plan, look });
  const target = { to, copy, look };
  if (to.database && !from.database && given.table) {
    const warning = await unreadPart(from, copy.source, given.table, look);
    if (warning) tell([warning, "Warning"]);
  }
  if (copy.sink.options.keep_types) {
    pipeline = await loadGiven(formOf(await withTargetTypes(target, from)));
  } else if (copy !== plan.copy) pipeline = await loadGiven(formOf(copy));
  const notes = new CopyNotes(!given.append && !given.key);
  const late = new LateTexts(plan);
  const stop = onLine((line) => {
    late.see(line);
    const note = notes.noteOf(line);
    if (note) tell(note);
  });
  try {
    return await run(pipeline, {
      variables,
      abandoned: late.signal,
      letterStep: (result) => letterStep(result, given),
      columns: async (outcome, job) => {
        if (!isWritten(outcome)) return;
        if (lookWarning) tell([lookWarning, "Warning"]);
        // The look at the target loads a driver, for which the run's threads make room.
        await job.disposeAsync();
        return columnsOf(plan, target, outcome, notes).catch((error) =>
          void tell([`The columns are not shown. ${messageOf(error)}`])
        );
      },
    });
  } catch (error) {
    if (!late.signal.aborted || error !== late.signal.reason) throw error;
    notes.last.length = 0;
  } finally {
    stop();
    for (const note of notes.last) tell(note);
  }
  tell(["The input is read again, so that this text keeps its spelling"]);
  const again = { ...plan, copy: late.mended(plan.copy) };
  const mended = await loadGiven(formOf(again.copy));
  return await runCopy(again, mended, timeoutMs, run);
}

function isWritten(
  { result: { finished, written, replace = [] } }: Outcome,
): boolean {
  return finished && written + replace.length > 0 &&
    replace.every(({ outcome }) => outcome === "replaced");
}

async function columnsOf(
  { from, to, given, copy, tell }: CopyPlan,
  target: Target,
  { result, copied, atSource }: Outcome,
  notes: CopyNotes,
): Promise<TargetColumn[]> {
  const warning = await mergeWarning(target, result.written);
  if (warning) tell([warning, "Warning"]);
  const columns = await targetColumns(target, copied, (name, twin) => {
    const isNew = result.replace?.some(({ is_new }) => is_new);
    // PostgreSQL reads a name without quotes in lower case.
    if (!isNew && twin !== name.toLowerCase()) return;
    const text = `The rows are in the table ${quote(name)}. The table ${
      quote(twin)
    } is another one, and has not changed. To write it, give its name in exactly these letters`;
    notes.last.push([text, "Warning"]);
  });
  // With definitions, the sink names the types of all tables.
  if (copy.source.options.definitions) return columns;
  const declared = await sourceType(target, from, atSource, columns);
  const others = columns.filter(({ column }) => !notes.hasGuessed(column));
  const kind = kindOf(to, given);
  for (const text of typeNotes(declared, others, kind, !!from.database)) {
    notes.last.push([text, "Note"]);
  }
  return columns;
}
