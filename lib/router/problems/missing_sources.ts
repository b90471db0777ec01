/**
 * Finds the pulled sources that have no working replica. The registry forgets a dead replica, and its stage then
 * seems to wait for a producer. So the leader keeps a note for the stage:
 *
 *   09:00  "ticks-1" registers     { }                the stage is pulled
 *   10:00  it stops for an update  { dueMs: 10:01 }   no problem yet
 *   10:00  "ticks-2" registers     { }
 *   11:00  its lease expires       { dueMs: 11:00 }   each router lists the problem, also after a restart
 *   12:00  the pipeline is edited  { dueMs: 12:01 }   the stage is still pulled, if it selects the same services
 *   13:00  a producer pushes                          the router that gets the record removes the note
 *
 * The note also has the single sources that are lost, because a stage can select several.
 */
import type { Clock } from "../../base/clock.ts";
import type { StageName } from "../../connectors/shared/contract/contract.ts";
import type { VersionNotes } from "../hosting/stages/version_notes.ts";
import { hostedName } from "../../core/cluster/state/pipeline_outline.ts";
import {
  type SourcePresence,
  sourcePresences,
} from "../../core/cluster/state/source_presence.ts";
import type { State } from "../../core/cluster/state/state.ts";
import { sourceReturnMs } from "../../core/monitoring/limits.ts";
import type {
  Finder,
  Finding,
} from "../../core/monitoring/problems/finding.ts";
import { relatedNames } from "../../base/related.ts";
import { type DoneStep, doneSteps, removal } from "./done_sources.ts";
import { type LostSource, lostSources } from "./lost_sources.ts";

/** The leader notes within this time that a pulled source has left. A push in that time counts as a later one. */
const absenceSeenMs = 5_000;

export interface PulledNote {
  /** The selection of the stage. A stored note can lack it. */
  readonly selection?: string;
  /** Set while no replica works: the time from which that is a problem. */
  readonly dueMs?: number;
  readonly lost?: readonly LostSource[];
}

export interface MissingSourceParts {
  readonly state: State;
  readonly notes: VersionNotes<PulledNote>;
  readonly clock: Clock;
  readonly isLeader: () => boolean;
  /** When a producer has last pushed a record to the stage at this router. */
  readonly pushedMs: (stage: StageName) => number;
  /** Changes with the state. */
  readonly appliedIndex: () => number;
}

interface Watched {
  readonly stage: StageName;
  readonly selection: string;
  readonly presence: SourcePresence;
  readonly isStored: boolean;
  readonly wanted: PulledNote | undefined;
}

export function missingSourceFinder(parts: MissingSourceParts): Finder {
  let watched: readonly Watched[] = [];
  let steps: ReadonlyMap<string, DoneStep> = new Map();
  let watchedIndex: number | undefined;
  return function* () {
    if (watchedIndex !== parts.appliedIndex()) {
      watchedIndex = parts.appliedIndex();
      watched = [...watchedStages(parts)];
      steps = doneSteps(
        parts.state,
        watched.filter((it) => it.wanted?.dueMs !== undefined),
      );
    }
    for (const each of watched) {
      const { stage, isStored, wanted } = each;
      if (hasTurnedToPush(each, parts.pushedMs(stage))) {
        parts.notes.set(stage, undefined);
        continue;
      }
      if (!isStored && parts.isLeader()) parts.notes.set(stage, wanted);
      const isDue = ({ dueMs = Infinity }) => dueMs <= parts.clock.nowMs();
      const lost = wanted?.lost?.filter(isDue) ?? [];
      if (wanted && isDue(wanted)) {
        yield missing(stage, steps.get(stage.pipelineId) ?? removal);
      } else if (lost.length > 0) yield partlyMissing(stage, lost);
    }
  };
}

/** True if a record was pushed since the last replica has left. */
function hasTurnedToPush(
  { presence, wanted }: Watched,
  pushedMs: number,
): boolean {
  if (presence !== "absent" || wanted?.dueMs === undefined) return false;
  return pushedMs >= wanted.dueMs - sourceReturnMs - absenceSeenMs;
}

/** The stages that lack a replica, or whose note is outdated. */
function* watchedStages(
  { state, notes, clock }: MissingSourceParts,
): Iterable<Watched> {
  const all = notes.all();
  const ever = notes.ofAnyVersion();
  if (ever.size + state.services.size + state.sidecars.size === 0) return;
  for (
    const { presence, replicas, selection, ...stage } of sourcePresences(state)
  ) {
    const name = hostedName(stage.pipelineId, stage.stageId);
    const stored = all.get(name);
    // An edit forgets the times and the lost sources, but not that the stage is pulled.
    const inherited = ever.get(name)?.selection === selection ? {} : undefined;
    const lost = lostSources(
      stored?.lost ?? [],
      replicas,
      clock.nowMs(),
      (sourceId) => state.offsets.get(sourceId, 0)?.committedAtMs ?? 0,
    );
    const times = nextNote(stored ?? inherited, presence, clock.nowMs());
    const whole = times && { ...times, selection };
    const wanted = lost.length > 0 ? { ...whole, lost } : whole;
    const isStored = JSON.stringify(wanted) === JSON.stringify(stored) &&
      (stored !== undefined || !ever.has(name));
    if (!isStored || wanted?.dueMs !== undefined || wanted?.lost) {
      yield { stage, selection, presence, isStored, wanted };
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

function unreadable({ pipelineId, stageId }: StageName): Finding {
  return {
    kind: "source_failing",
    pipeline: pipelineId,
    stage: stageId,
    text: "The source cannot be read",
    detail: "its service has no working replica",
    cause: "no working replica",
  };
}

function missing(stage: StageName, { words, ...ids }: DoneStep): Finding {
  return {
    ...unreadable(stage),
    ...ids,
    nextStep: `Start or repair the service. If its work is done, ${words}. ` +
      "If a producer has replaced it, wait for the first push, or give the stage a new id",
  };
}

/** Each edit forgets the lost sources. So would a pause, but meanwhile another reader would ack records alone. */
function partlyMissing(stage: StageName, lost: readonly LostSource[]): Finding {
  const ids = lost.map(({ sourceId }) => sourceId);
  const sources = ids.length === 1 ? "1 source" : `${ids.length} sources`;
  return {
    ...unreadable(stage),
    text: "A source of the stage cannot be read",
    detail: `no working replica has all partitions of ${sources}`,
    related: [relatedNames("source", ids)],
    nextStep:
      'Start or repair the service. If it is gone for good, apply the pipeline with a new "description"',
    stopsNothing: true,
  };
}
