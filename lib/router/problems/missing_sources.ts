/**
 * Finds the pulled sources that have no working replica. The registry forgets a dead replica, and its stage then
 * seems to wait for a producer. So the leader keeps a note for the stage:
 *
 *   09:00  "ticks-1" registers     { }                the stage is pulled
 *   10:00  it stops for an update  { dueMs: 10:01 }   no problem yet
 *   10:00  "ticks-2" registers     { }
 *   11:00  its lease expires       { dueMs: 11:00 }   each router lists the problem, also after a restart
 *   12:00  the pipeline is edited                     the note no longer counts
 *
 * The note also has the single sources that are lost, because a stage can select several.
 */
import type { Clock } from "../../base/clock.ts";
import type { StageName } from "../../connector/contract.ts";
import type { VersionNotes } from "../../hosting/stages/version_notes.ts";
import { hostedName } from "../../metadata/state/pipeline_outline.ts";
import {
  type SourcePresence,
  sourcePresences,
} from "../../metadata/state/source_presence.ts";
import type { State } from "../../metadata/state/state.ts";
import { sourceReturnMs } from "../../monitor/limits.ts";
import type { Finder, Finding } from "../../monitor/problems/finding.ts";
import { type LostSource, lostSources } from "./lost_sources.ts";

export interface PulledNote {
  /** Set while no replica works: the time from which that is a problem. */
  readonly dueMs?: number;
  readonly lost?: readonly LostSource[];
}

export interface MissingSourceParts {
  readonly state: State;
  readonly notes: VersionNotes<PulledNote>;
  readonly clock: Clock;
  readonly isLeader: () => boolean;
  /** Changes with the state. */
  readonly appliedIndex: () => number;
}

interface Watched {
  readonly stage: StageName;
  readonly stored: PulledNote | undefined;
  readonly wanted: PulledNote | undefined;
}

export function missingSourceFinder(parts: MissingSourceParts): Finder {
  let watched: readonly Watched[] = [];
  let watchedIndex: number | undefined;
  return function* () {
    if (watchedIndex !== parts.appliedIndex()) {
      watchedIndex = parts.appliedIndex();
      watched = [...watchedStages(parts)];
    }
    for (const { stage, stored, wanted } of watched) {
      if (wanted !== stored && parts.isLeader()) parts.notes.set(stage, wanted);
      const isDue = ({ dueMs = Infinity }) => dueMs <= parts.clock.nowMs();
      const lost = wanted?.lost?.filter(isDue) ?? [];
      if (wanted && isDue(wanted)) yield missing(stage);
      else if (lost.length > 0) yield partlyMissing(stage, lost);
    }
  };
}

/** The stages that lack a replica, or whose note is outdated. */
function* watchedStages(
  { state, notes, clock }: MissingSourceParts,
): Iterable<Watched> {
  const all = notes.all();
  if (all.size + state.services.size + state.sidecars.size === 0) return;
  for (const { presence, replicas, ...stage } of sourcePresences(state)) {
    const stored = all.get(hostedName(stage.pipelineId, stage.stageId));
    const lost = lostSources(
      stored?.lost ?? [],
      replicas,
      clock.nowMs(),
      (sourceId) => state.offsets.get(sourceId, 0)?.committedAtMs ?? 0,
    );
    const whole = nextNote(stored, presence, clock.nowMs());
    const next = lost.length > 0 ? { ...whole, lost } : whole;
    const wanted = JSON.stringify(next) === JSON.stringify(stored)
      ? stored
      : next;
    if (wanted !== stored || wanted?.dueMs !== undefined || wanted?.lost) {
      yield { stage, stored, wanted };
    }
  }
}

/** The note for the stage as a whole. */
function nextNote(
  note: PulledNote | undefined,
  presence: SourcePresence,
  nowMs: number,
): PulledNote | undefined {
  const dueBy = (dueMs: number) => ({
    dueMs: Math.min(note?.dueMs ?? Infinity, dueMs),
  });
  switch (presence) {
    case "working":
      return {};
    case "expired":
      return dueBy(nowMs);
    case "unready":
      return dueBy(nowMs + sourceReturnMs);
    case "absent":
      return note && dueBy(nowMs + sourceReturnMs);
    case "pushing":
      return undefined;
  }
}

function missing({ pipelineId, stageId }: StageName): Finding {
  return {
    kind: "source_failing",
    pipeline: pipelineId,
    stage: stageId,
    text: "The source cannot be read",
    detail: "its service has no working replica",
    cause: "no working replica",
    nextStep:
      'Start or repair the service. If its work is done, run "conveyor disable PIPELINE"',
  };
}

function partlyMissing(stage: StageName, lost: readonly LostSource[]): Finding {
  const ids = lost.map(({ sourceId }) => sourceId).join(", ");
  return {
    ...missing(stage),
    text: "A source of the stage cannot be read",
    detail: `no working replica has all partitions of: ${ids}`,
    nextStep:
      'Start or repair the service. If it is gone for good, run "conveyor disable PIPELINE" and "conveyor enable PIPELINE"',
    stopsNothing: true,
  };
}
