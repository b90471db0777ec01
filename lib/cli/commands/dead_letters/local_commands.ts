/** The commands for dead letters that need a data directory. Only Deno can import this file. */
import { invalidArgument } from "../../../base/errors.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import { hostedPlans } from "../../../pipelines/plan/stored_plan.ts";
import { OnceRun } from "../../../router/once/once_run.ts";
import type { Call } from "../../command.ts";
import { endSignal, requireEnd, store, waitOf } from "../once/local_job.ts";
import { findingsOf } from "../once/run_findings.ts";
import { skippedRecords, skippedText } from "../once/skipped_records.ts";
import { chosen, chosenPipeline } from "../pipeline_file/chosen_pipeline.ts";
import { LocalLetters } from "./local_letters.ts";
import { selectionOf, untestedWarning } from "./selection.ts";
import { shownId } from "../../../pipelines/plan/shown_ids.ts";

/** Runs `replay` as `once` runs a pipeline: it ends if a server stays away, and the sinks finish their work. */
export async function replayLocally(
  call: Call,
  replay: () => Promise<void>,
): Promise<void> {
  const { flags, session, note } = call;
  const wait = waitOf(flags), path = flags.text("file");
  const file = path === undefined
    ? undefined
    : await chosenPipeline({ ...call, words: [path] });
  if (file) requireEnd(file);
  await using stack = new AsyncDisposableStack();
  const signal = endSignal(call, stack);
  const router = await session.local(), { records } = router;
  const warn = (text: string): void => note(`Warning: ${text}`);
  if (file) await store(router, file, session.patient, warn);
  const options = { ...wait, signal, progress: () => {} };
  const runs = new Map<Plan, OnceRun>();
  for (const plan of hostedPlans(records.state.pipelines.list())) {
    const mend = await new LocalLetters(records, plan).mending();
    records.menders.set(plan.config.id, mend);
    const { pipeline } = plan.running;
    if (pipeline) runs.set(plan, new OnceRun(router, pipeline, options));
  }
  // A replay has too few records in flight to fill a batch.
  records.flow.endLingering();
  const work = replay().then(() => records.finishSinks(wait.waitMs));
  await Promise.all([work, ...runs.values().map((run) => run.watch(work))]);
  for (const [plan, { reports, counts }] of runs) {
    findingsOf(plan, reports, counts, false).warnings.forEach(warn);
    for (const each of skippedRecords(plan, records.host.values)) {
      note(skippedText(each));
    }
  }
}

export async function exportLetters(call: Call): Promise<void> {
  const { flags, session, say, words: [path] } = call;
  const dataDir = flags.text("data-dir");
  if (dataDir === undefined) {
    throw invalidArgument("--data-dir", "must be set", dataDir);
  }
  const { records } = await session.local();
  const plans = hostedPlans(records.state.pipelines.list())
    .map((plan) => ({ plan, id: shownId(plan.config) }));
  const { plan, id: pipelineId } = chosen(flags, "pipeline", plans);
  using warning = untestedWarning(call);
  const selection = { ...selectionOf({ flags, words: [] }), pipelineId };
  await using letters = await session.letters();
  const ids = new Set<string>();
  for await (const letter of letters.list(selection, warning.options)) {
    ids.add(letter.deadLetterId);
  }
  await new LocalLetters(records, plan).save({ path: path!, ids });
  say(`${ids.size} dead letters written to ${path}`);
}
