/**
 * Refuses a change that would make a reader of a shared source miss records, unless that reader leaves.
 * A paused pipeline has a note with the sources that it has left. It gets a gap when another pipeline reads one of them.
 * Notes and gaps are checkpoints, which routers of each level store.
 */
import type { Pipeline } from "../../../../../proto/messages/state.ts";
import { Code, hasCode, messageOf, quote } from "../../../../base/errors.ts";
import { log } from "../../../../base/log.ts";
import { pause } from "../../../../base/pause.ts";
import {
  gapCheckpoint,
  noteAt,
  noteKey,
  notesNamed,
} from "../../../hosting/stages/gap_checkpoints.ts";
import {
  type NewGap,
  ReplicatedGaps,
} from "../../../hosting/stages/replicated_gaps.ts";
import type { ReplicatedState } from "../../../../core/cluster/consensus/replicated_state.ts";
import type { StateEvent } from "../../../../core/cluster/state/types.ts";
import {
  awaitedStages,
  isRead,
  pausedReaders,
  readerConflict,
  type ReaderState,
  sourceName,
} from "../../../../pipelines/plan/paused_readers.ts";
import { draftAfter, pipelineIdOf, type Step } from "./joint_entry.ts";
import { readerRefusal } from "./reader_refusal.ts";

/** The least time between two searches for paused readers that miss the records of a shared source. */
const departuresLookMs = 1_000;
/** The number of such readers whose notes and gaps a router writes at once. */
const departuresAtOnce = 64;

type Reader = Readonly<Pipeline>;

/** The stored form of a note. */
interface Departure {
  /** Names the pause, so that it makes one gap for each source. */
  readonly id: string;
  readonly sources: readonly string[];
}

export interface ReadersChange {
  readonly steps: readonly Step[];
  /** The stored ids of the pipelines that leave their sources. */
  readonly leavingIds?: ReadonlySet<string>;
}

const noteName = "left";

export class SharedReaders {
  readonly #replicated: ReplicatedState;
  readonly #gaps: ReplicatedGaps;

  constructor(replicated: ReplicatedState) {
    this.#replicated = replicated;
    this.#gaps = new ReplicatedGaps(replicated);
  }

  /** Throws FailedPrecondition if a reader that does not leave would miss records. */
  require(
    { steps, leavingIds }: ReadersChange,
  ): void {
    const { services, groups, pipelines, checkpoints, history } =
      this.#replicated.state;
    const hasLeft: ReaderState["hasLeft"] = (reader, source) =>
      leavingIds?.has(reader.pipelineId) ||
      !pipelines.get(reader.pipelineId)?.enabled &&
        !!this.#departureOf(reader)?.sources.includes(source);
    const shared = { services, groups, checkpoints, history, hasLeft };
    const draft = draftAfter(steps, pipelines);
    const ids = steps.map(pipelineIdOf);
    const conflict = readerConflict(
      { ...shared, pipelines },
      { ...shared, pipelines: draft },
      ids,
    );
    if (conflict === undefined) return;
    throw readerRefusal(conflict, {
      isEdit: steps.some((step) => !step.setPipelineEnabled),
      enabled: ids.flatMap((id) => draft.get(id) ?? [])
        .filter(({ enabled }) => enabled),
    });
  }

  /** Stores the notes and gaps that follow from a stored change. Never rejects. */
  async stored(
    { steps, leavingIds }: ReadersChange,
    signal: AbortSignal,
  ): Promise<void> {
    const { state } = this.#replicated;
    const changed = steps
      .flatMap((step) => state.pipelines.get(pipelineIdOf(step)) ?? []);
    const fellows = pausedReaders(state, changed.filter((it) => it.enabled));
    await this.#settleAll([...changed, ...fellows], signal, leavingIds);
  }

  /**
   * A reader can also miss records without a checked change: a stored pipeline was paused alone, two commands have
   * raced, or a service has registered that two different stages select. So each router follows the state.
   */
  follow(): { close(): Promise<void> } {
    const closing = new AbortController();
    const following = this.#follow(closing.signal);
    return {
      close() {
        closing.abort();
        return following;
      },
    };
  }

  async #follow(signal: AbortSignal): Promise<void> {
    const { metadata, state } = this.#replicated;
    // These may have been resumed, and then lose their notes.
    let earlier = notesNamed(state, noteName)
      .flatMap(({ pipelineId }) => state.pipelines.get(pipelineId) ?? []);
    while (!signal.aborted) {
      const { appliedIndex } = metadata;
      const paused = pausedReaders(state);
      if (await this.#settleAll([...earlier, ...paused], signal)) {
        earlier = [...paused];
        await this.#changeAfter(appliedIndex, signal);
      }
      await pause(departuresLookMs, signal);
    }
  }

  async #changeAfter(index: number, signal: AbortSignal): Promise<void> {
    const isWanted = ({ kind }: StateEvent) =>
      kind === "pipelineChanged" || kind === "serviceAdded";
    try {
      const events = this.#replicated.metadata.watch(index, signal, isWanted);
      for await (const _ of events) return;
    } catch {
      // The state was replaced, or the router stops.
    }
  }

  /** Resolves with false after a failure. */
  async #settleAll(
    readers: readonly Reader[],
    signal: AbortSignal,
    leavingIds?: ReadonlySet<string>,
  ): Promise<boolean> {
    const ids = [...new Set(readers.map(({ pipelineId }) => pipelineId))];
    try {
      while (ids.length > 0) {
        await Promise.all(
          ids.splice(0, departuresAtOnce).map((id) =>
            this.#settle(id, leavingIds?.has(id) ?? false, signal)
          ),
        );
      }
      return true;
    } catch (error) {
      // A pipeline can be deleted meanwhile, and a missing leader has its own problem.
      if (!signal.aborted && !hasCode(error, Code.NotFound, Code.Unavailable)) {
        log.warn("Cannot store that a pipeline has left its source", {
          reason: messageOf(error),
        });
      }
      return false;
    }
  }

  async #settle(
    pipelineId: string,
    leaves: boolean,
    signal: AbortSignal,
  ): Promise<void> {
    const { state } = this.#replicated;
    const reader = state.pipelines.get(pipelineId);
    if (reader === undefined) return;
    if (reader.enabled) {
      if (this.#departureOf(reader)) {
        await this.#note(reader, undefined, signal);
      }
      return;
    }
    const awaited = awaitedStages(state, reader);
    const missed = awaited.filter((stage) => isRead(state, stage));
    const { id, sources } = this.#departureOf(reader) ??
      { id: `${reader.version} ${reader.updatedAtMs}`, sources: [] };
    const left = (leaves ? awaited : missed).map(sourceName);
    const all = [...new Set([...sources, ...left])];
    if (all.length > sources.length) {
      await this.#note(reader, { id, sources: all }, signal);
    }
    for (const stage of missed) {
      const name = { pipelineId, stageId: stage.id };
      const gap = gapOf(id, sourceName(stage));
      if (!this.#gaps.checkpointWith(name, 0, gap)) continue;
      await this.#gaps.keep(name, 0, gap);
    }
  }

  #departureOf(reader: Reader): Departure | undefined {
    const note = noteAt(this.#replicated.state, keyOf(reader));
    return note === undefined ? undefined : JSON.parse(note);
  }

  async #note(
    reader: Reader,
    departure: Departure | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    const { pipelineId, createdAtMs } = reader;
    const note = JSON.stringify(departure);
    const entry = departure && { pipelineId, stageId: "", createdAtMs, note };
    await this.#replicated.change(
      `store the sources that pipeline ${quote(pipelineId)} has left`,
      { saveCheckpoint: gapCheckpoint(keyOf(reader), entry) },
      signal,
    );
  }
}

function keyOf({ pipelineId }: Reader): string {
  return noteKey({ pipelineId, stageId: "" }, noteName);
}

function gapOf(pauseId: string, source: string): NewGap {
  return {
    id: `${pauseId} ${source}`,
    what: `The pipeline has left source ${quote(source)}. ` +
      "It never gets the records that other pipelines ack during its pause",
    wayOut: "",
    onGap: "continue",
    sparesMirrors: true,
  };
}
