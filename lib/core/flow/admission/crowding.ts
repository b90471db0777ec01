/** Finds the sources that wait for others, and the pipelines that hold their room or their records. */
import type { FlowContext } from "../flow_context.ts";
import type { PipelineRun } from "../pipelines/pipeline_run.ts";
import type { Pipelines, SourceEntry } from "../pipelines/pipelines.ts";
import { type SharedWaits, sharedWaitsIn } from "./shared_waits.ts";
import type { SourceSession } from "./source_session.ts";
import type { Source, Sources } from "./sources.ts";

/** A source whose stream was ended for lack of room counts as waiting for so long. Its client tries again sooner. */
const turnedAwayMs = 60_000;

interface CrowdingParts {
  readonly context: FlowContext;
  readonly sources: Sources;
  readonly pipelines: Pipelines;
  readonly sessions: ReadonlySet<SourceSession>;
}

interface TurnedAway {
  readonly bytes: number;
  /** By the monotonic clock. */
  readonly untilMs: number;
}

export class Crowding {
  readonly #parts: CrowdingParts;
  /** The latest batch of each source that could not wait, or whose stream ended meanwhile. Its client sends it again. */
  readonly #turnedAway: Map<Source, TurnedAway> = new Map();

  #sharedWaits: SharedWaits = new Map();

  constructor(parts: CrowdingParts) {
    this.#parts = parts;
  }

  /** As of the last look. */
  get sharedWaits(): SharedWaits {
    return this.#sharedWaits;
  }

  /** True if the room will soon be too short for further sources. */
  get isShort(): boolean {
    return this.#parts.context.budget.isShort;
  }

  /** The source stages whose records wait for the room of other sources. */
  get starved(): readonly SourceEntry[] {
    const { pipelines, sessions } = this.#parts;
    const waiting = sessions.values().filter((it) => it.isCrowdedOut)
      .map(({ source }) => source!);
    const sources = new Set([...waiting, ...this.#turnedAway.keys()]);
    return [...sources].flatMap((source) => pipelines.entriesFor(source));
  }

  /** The ids of the pipelines that hold room. Pipelines that wait for a service come first, and then the largest. */
  get holders(): readonly string[] {
    const { context: { budget }, sources, pipelines } = this.#parts;
    const bytes = new Map<PipelineRun, number>();
    for (const { account, entries } of sources.all()) {
      for (const { run } of entries) {
        bytes.set(run, (bytes.get(run) ?? 0) + account.heldBytes);
      }
    }
    const ranked = pipelines.usedRuns.filter(({ branches }) => branches > 0)
      .filter((run) =>
        run.isWaiting || (bytes.get(run) ?? 0) > budget.floorBytes
      )
      .sort((a, b) =>
        Number(b.isWaiting) - Number(a.isWaiting) ||
        (bytes.get(b) ?? 0) - (bytes.get(a) ?? 0)
      );
    return [...new Set(ranked.map(({ pipeline }) => pipeline.id))];
  }

  turnedAway(source: Source, bytes: number): void {
    const { budget, ports: { clock } } = this.#parts.context;
    if (!budget.isCrowdedOut(source.account, 1, bytes)) return;
    const untilMs = clock.monotonicMs() + turnedAwayMs;
    this.#turnedAway.set(source, { bytes, untilMs });
  }

  /** Called periodically. */
  look(): void {
    const { sources, pipelines } = this.#parts;
    this.#sharedWaits = sharedWaitsIn(sources, pipelines);
    this.#forgetTurnedAway();
  }

  /** Forgets a batch if it would have room now, or if its client has not sent it again. */
  #forgetTurnedAway(): void {
    const { budget, ports: { clock } } = this.#parts.context;
    for (const [source, { bytes, untilMs }] of this.#turnedAway) {
      const waits = clock.monotonicMs() < untilMs &&
        budget.isCrowdedOut(source.account, 1, bytes);
      if (!waits) this.#turnedAway.delete(source);
    }
  }
}
