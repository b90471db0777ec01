/**
 * A record gets its ack when all pipelines of its source have finished it. So a pipeline can wait for another one:
 *
 *   orders -> archive   has written all records
 *   orders -> billing   has held 500 records for 40 s
 *
 * The source stage of `archive` has then waited for 40 s, and its holder is the sink of `billing`.
 */
import type { PipelineRun } from "../pipelines/pipeline_run.ts";
import type { Pipelines } from "../pipelines/pipelines.ts";
import { slotsWhere } from "../stages/oldest_record.ts";
import type { StageRun } from "../stages/stage_run.ts";
import type { Source, Sources } from "./sources.ts";

/** Age of a record from which the other pipelines of its source count as waiting for it. */
const sharedWaitMsMin = 3_000;

/** A stage that has late records of a source, and the age of the oldest one. */
export interface Holder {
  readonly run: PipelineRun;
  readonly stage: StageRun;
  readonly oldestMs: number;
}

/** For each source stage that waits, the stages of other pipelines that it waits for. */
export type SharedWaits = ReadonlyMap<StageRun, readonly Holder[]>;

export function sharedWaitsIn(
  sources: Sources,
  pipelines: Pipelines,
): SharedWaits {
  const waits = new Map<StageRun, Holder[]>();
  let paused: readonly PipelineRun[] | undefined;
  for (const source of sources.all()) {
    if (source.account.records === 0) continue;
    const entries = pipelines.entriesFor(source);
    const ids = new Set(entries.map(({ run }) => run.pipeline.id));
    // A paused pipeline has no entry, but it can still hold records.
    paused ??= pipelines.usedRuns.filter((it) =>
      !pipelines.get(it.pipeline.id)
    );
    const readers = [
      ...ids.size > 1 ? [...ids].flatMap((id) => pipelines.runsOf(id)) : [],
      ...paused.filter((run) => run.entriesOf(source.sourceId).length > 0),
    ];
    const holders = readers.flatMap((run) => holdersIn(run, source));
    for (const { run, stage } of holders.length > 0 ? entries : []) {
      const { id } = run.pipeline;
      const others = holders.filter((each) => each.run.pipeline.id !== id);
      if (others.length === 0) continue;
      waits.getOrInsert(run.stages[stage]!, []).push(...others);
    }
  }
  return waits;
}

function holdersIn(run: PipelineRun, { account }: Source): Holder[] {
  const { tracker } = run.context;
  const slots = slotsWhere((slot) =>
    tracker.isInFlight(slot) &&
    tracker.originOf(slot).window?.account === account
  );
  // The search among all records is quick, because it ends at the first one of each queue.
  return run.stages.filter(isLate)
    .map((stage) => ({ run, stage, oldestMs: stage.oldestMsAmong(slots) }))
    .filter(isLate);
}

function isLate({ oldestMs }: { readonly oldestMs: number }): boolean {
  return oldestMs >= sharedWaitMsMin;
}
