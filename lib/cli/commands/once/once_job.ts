/** The steps of `once` and `runOnce`. Only Deno can import this file. */
import { systemClock } from "../../../base/clock.ts";
import { Code, ConveyorError, messageOf } from "../../../base/errors.ts";
import { optionStyle } from "../../../base/option_words.ts";
import { removeTemporary } from "../../../base/folders.ts";
import type { CallOptions } from "../../../core/net/transport.ts";
import { removalFaults } from "../../../pipelines/plan/checks/once_checks.ts";
import {
  cursorFaults,
  replayFaults,
} from "../../../pipelines/plan/checks/replace_checks.ts";
import { creatingSinks } from "../../../pipelines/plan/checks/snapshot_checks.ts";
import type { ConnectorWorkers } from "../../../router/hosting/stages/connector_workers.ts";
import type { Variables } from "../../../router/hosting/stages/grants.ts";
import { storedTypes } from "../../../router/hosting/stages/replicated_memory.ts";
import { announcedType } from "../../../router/hosting/worker/stage_types.ts";
import { BorrowedPlaces } from "../../../router/once/borrowed_places.ts";
import {
  allowCollection,
  checkEarlierData,
} from "../../../router/once/earlier_data.ts";
import { LocalRouter } from "../../../router/once/local_router.ts";
import { type OnceOptions, OnceRun } from "../../../router/once/once_run.ts";
import { ReplacedTables } from "../../../router/once/replaced_tables.ts";
import { StageType } from "../../../../proto/messages/router.ts";
import { AdminClient } from "../../../pipelines/apply/admin_client.ts";
import type { TargetColumn } from "../copy/copy_result.ts";
import type { OnceResult, RunOnceOptions } from "./run_once.ts";
import { LocalLetters } from "../dead_letters/local_letters.ts";
import type { FilePipeline } from "../../../pipelines/files/pipeline_file.ts";
import { requireEnd, store } from "./local_job.ts";
import { onDirectory } from "./next_steps.ts";
import { type Outcome, outcomeOf } from "./outcome.ts";
import type { OwnStages } from "./own_stages.ts";
import { RunWarnings } from "./run_warnings.ts";
import { skippedRecords } from "./skipped_records.ts";
import { Ids } from "../../../pipelines/plan/shown_ids.ts";
import { firstPlan } from "../../../pipelines/plan/edits/renames.ts";

/** It brings all services of a router, which a plain run does not load. */
const replayModule = new URL("./once_replay.ts", import.meta.url);
type Replay = typeof import("./once_replay.ts");

export interface Job
  extends OnceOptions, Pick<RunOnceOptions, "replay" | "fromSource" | "force"> {
  readonly workers: ConnectorWorkers;
  readonly own?: OwnStages;
  readonly variables?: Variables | undefined;
  /** For the call that stores the pipeline. */
  readonly storing: CallOptions;
  readonly onWarning: (warning: string) => void;
  /** Called when no record is in flight any longer, before the sinks finish their targets. */
  readonly onSettled?: () => void;
  /** If it has aborted when all records are in drafts, the job drops these, and throws its reason. */
  readonly abandoned?: AbortSignal | undefined;
  /** Gets the names of all that a killed process would leave behind. */
  readonly borrowed?: string[];
}

/** What `copy` does differently. */
export interface Manner
  extends Pick<Job, "needsServers" | "variables" | "abandoned"> {
  /** True if a long run names its limit, and logs its progress without a terminal. */
  readonly notesProgress?: boolean;
  /** Replaces the advice for dead letters, which needs the file of a pipeline. */
  readonly letterStep?: (result: OnceResult) => string;
  /** Reads the columns of the target, if the run has written it. It can end the job first. */
  readonly columns?: (
    outcome: Outcome,
    job: AsyncDisposableStack,
  ) => Promise<readonly TargetColumn[] | undefined>;
}

/** `stack` cleans up, so that the caller can report first. */
export async function runJob(
  pipeline: FilePipeline,
  options: Job,
  stack: AsyncDisposableStack,
): Promise<Outcome> {
  const startMs = systemClock.monotonicMs();
  const { dataDir: givenDir, replay: replayed, borrowed = [] } = options;
  const { waitMs, workers, storing, fromSource = false, force = false } =
    options;
  const { plan: written, refusal } = pipeline;
  const { sources = [], instances } = options.own ?? {};
  requireEnd(pipeline, [
    ...sources.map(({ sourceId }) => sourceId),
    ...instances?.keys() ?? [],
  ]);
  // Replaced tables and borrowed places belong to a run without earlier state.
  const first = firstPlan(written);
  const tables = new ReplacedTables(first);
  const partial = replayed !== undefined
    ? replayFaults(written)
    : givenDir !== undefined
    ? cursorFaults(written)
    : [];
  if (partial.length > 0) throw refusal(partial);
  // With stored cursors, a run would replace a table by a part of its input.
  const dataDir = tables.results.length > 0 ? undefined : givenDir;
  const isBorrowing = dataDir === undefined && replayed === undefined;
  const removals = isBorrowing ? removalFaults(written) : [];
  if (removals.length > 0) throw refusal(removals);
  // A replay reads no buffer, so only a data directory keeps it.
  const buffer = isBorrowing || dataDir ? written.config.buffer : undefined;
  const config = { ...written.config, buffer };

  const warnings = stack.use(new RunWarnings(options.onWarning));
  if (dataDir !== givenDir) {
    warnings.add(
      'Ignoring --data-dir: a run with "replace" reads all its input, and keeps no state',
    );
  }
  const router = stack.use(
    await LocalRouter.start({
      dataDir: dataDir ?? await temporaryFolder(stack, borrowed),
      creates: true,
      isTemporary: dataDir === undefined,
      reads: replayed === undefined ? config : undefined,
      // Another sink would silently lack the rest.
      endsWithOutput: !options.own && config.stages
        .filter(({ stageType }) => stageType === StageType.Sink).length ===
          1,
      workers,
      instances,
      variables: options.variables,
    }),
  );
  if (isBorrowing) {
    const places = new BorrowedPlaces(first, router.records.host);
    await places.requireFree(options);
    borrowed.push(...places.names);
    stack.defer(async () => {
      for (const text of await places.remove()) warnings.add(text);
    });
  }
  const plan = await store(router, { config, refusal }, storing, (text) => {
    const reason = options.needsServers &&
      router.records.host.local!.unchecked[0];
    if (reason) throw new ConveyorError(Code.Unavailable, reason);
    warnings.add(onDirectory(dataDir, text));
  });
  let isFinished = false;
  if (replayed === undefined) {
    const afterRun = await checkEarlierData(
      plan,
      router.records,
      !isBorrowing,
      (text) => onDirectory(dataDir, text),
      options,
    );
    stack.defer(() => afterRun(isFinished));
  } else allowCollection(plan, router.records);
  const run = new OnceRun(router, plan.running.pipeline!, options);
  const letters = new LocalLetters(router.records, plan);
  const sinceMs = systemClock.nowMs();
  const file = replayed === undefined
    ? undefined
    : await letters.load(replayed, {
      byId: dataDir !== undefined,
      fromSource,
      force,
    });
  if (file) router.records.menders.set(plan.config.id, file.mend);
  if (file?.skipped) {
    warnings.add(
      `Lines skipped, because their dead letters were replayed or discarded before: ${file.skipped}`,
    );
  }
  const working = file
    ? run.watch(
      (import(replayModule.href) as Promise<Replay>).then(({ replay }) =>
        replay(fromSource, router, config.id, sinceMs, warnings)
      ),
    )
    : run.read(sources, tables.results.length > 0)
      .then(() => run.createTargets(creatingSinks(plan, run.counts.read)));
  const admin = new AdminClient(router.transport);
  const gaps = async () => (await admin.getPipeline(config.id))!.status.gaps;
  const failure = await working
    .then(() => {
      if (tables.results.length > 0) options.abandoned?.throwIfAborted();
    })
    .then(options.onSettled)
    .then(() => run.watch(router.records.finishSinks(waitMs)))
    .then(async () => {
      isFinished = true;
      const ids = Ids.showing(plan.config);
      run.requireWhole((text) => onDirectory(dataDir, ids.text(text)));
      if (tables.results.length === 0 || run.counts.refused > 0) return;
      for await (const _ of letters.list()) return;
      if (Object.keys(await gaps()).length > 0) return;
      await tables.replace(router.records, options);
    })
    .then(() => undefined, (error) => error);
  router.failed.throwIfAborted();
  if (failure && failure === options.abandoned?.reason) throw failure;
  return await outcomeOf({
    plan,
    dataDir,
    readsAll: isBorrowing,
    counts: { ...run.counts, ...file && { read: file.loaded } },
    stages: run.reports,
    skipped: skippedRecords(plan, router.records.host.values),
    elapsedMs: systemClock.monotonicMs() - startMs,
    gaps: await gaps(),
    tables: tables.results,
    copied: [...router.records.host.local!.written.values()],
    atSource: announcedType(storedTypes(router.records.state, plan.config.id)),
    letters,
    warnings,
    failure,
  });
}

async function temporaryFolder(
  stack: AsyncDisposableStack,
  borrowed: string[],
): Promise<string> {
  const folder = await Deno.makeTempDir({ prefix: "conveyor-once-" }).catch(
    (cause) => {
      const message = `Cannot make a temporary folder: ${
        messageOf(cause)
      }. Set TMPDIR${optionStyle() ? "" : ", or add --data-dir FOLDER"}`;
      throw new ConveyorError(Code.FailedPrecondition, message, { cause });
    },
  );
  borrowed.push(`the folder "${folder}"`);
  stack.defer(() => removeTemporary(folder));
  return folder;
}
