/**
 * Keeps the notes of the connectors that leave out data, and finds their problems. The cluster stores a lasting
 * case, so that it outlives a restart, and so that any router can end it. For a kind that ends with progress:
 *
 *   Monday 02:00    a nightly run leaves out data    the problem opens, and stays all day
 *   Tuesday 02:00   the run leaves out data again    it stays
 *   Wednesday 02:00 records pass without a note      it ends at 02:10
 */
import type { Clock } from "../../../base/clock.ts";
import type { LeftOutData } from "../../../base/problem.ts";
import type { StageName } from "../../../connectors/shared/contract/contract.ts";
import { warnedNamesMax } from "../../../connectors/shared/limits.ts";
import { hostedName } from "../../../core/cluster/state/pipeline_outline.ts";
import { eventLastsMs } from "../../../core/monitoring/limits.ts";
import {
  type Finding,
  shortened,
} from "../../../core/monitoring/problems/finding.ts";
import { leftOutKinds } from "./left_out_kinds.ts";
import type { VersionNotes } from "./version_notes.ts";

/** The least time between two stored occurrences of left-out data. Each router looks for stored ones as often. */
const leftOutStoreMs = 30_000;
/** Cases of left-out data of one stage that the cluster stores. Further ones wait on their router. */
const storedLeftOutMax = 20;

interface Stored {
  readonly kind: LeftOutData["kind"];
  readonly part: string;
  /** Has names, such as those of columns, but no values. */
  readonly detail: string;
  /** The last occurrence. It can be up to `leftOutStoreMs` too early. */
  readonly atMs: number;
}

/** An occurrence or a repair that this router has seen. */
interface Seen extends Stored {
  readonly isOver: boolean;
}

/** The maps are by `keyOf`. */
interface Watched {
  readonly stage: StageName;
  /** An edit of the pipeline ends all that is stored. */
  readonly version: number | undefined;
  /** What the cluster does not have yet. */
  readonly news: Map<string, Seen>;
  /** When records have first passed with all their data. */
  readonly cleanMs: Map<string, number>;
  hasPassed: boolean;
}

export class LeftOutTracker {
  readonly #clock: Clock;
  readonly #notes: VersionNotes<readonly Stored[]>;
  readonly #resetSuffixOf: (stage: StageName) => string;
  /** By driver, because the old and the new driver of an edited stage run side by side for a moment. */
  readonly #ofDrivers = new Map<object, Map<string, Finding>>();
  /** The stages that leave out data, by `hostedName`. */
  readonly #watched = new Map<string, Watched>();
  #searchMs = -Infinity;

  /** `resetSuffixOf` gives the ending that an advised reset adds to the id of a stage. */
  constructor(
    clock: Clock,
    notes: VersionNotes<readonly Stored[]>,
    resetSuffixOf: (stage: StageName) => string = () => "",
  ) {
    this.#resetSuffixOf = resetSuffixOf;
    this.#clock = clock;
    this.#notes = notes;
  }

  note(
    driver: object,
    stage: StageName,
    leftOutData: LeftOutData,
    detail: string,
  ): void {
    const { kind, part = "", isOver = false } = leftOutData;
    const key = keyOf(leftOutData);
    if (leftOutKinds[kind].endsWith === "driver") {
      const own = this.#ofDrivers.getOrInsert(driver, new Map());
      if (isOver) own.delete(key);
      else own.set(key, findingOf(stage, kind, detail));
      return;
    }
    const { news } = this.#watch(stage);
    if (!isOver && news.size >= warnedNamesMax) return;
    news.set(key, {
      kind,
      part,
      isOver,
      detail: shortened(detail),
      atMs: this.#clock.nowMs(),
    });
  }

  /** For a repair that the router sees. Ends all parts of the kind. */
  end(stage: StageName, kind: LeftOutData["kind"]): void {
    const { news } = this.#watch(stage);
    for (const each of [...this.#notes.get(stage) ?? [], ...news.values()]) {
      if (each.kind !== kind) continue;
      news.set(keyOf(each), {
        ...each,
        isOver: true,
        atMs: this.#clock.nowMs(),
      });
    }
  }

  /** Records have passed the stage with this `hostedName`. */
  passed(name: string): void {
    const watched = this.#watched.get(name);
    if (watched) watched.hasPassed = true;
  }

  remove(driver: object): void {
    this.#ofDrivers.delete(driver);
  }

  *findings(): Iterable<Finding> {
    for (const own of this.#ofDrivers.values()) yield* own.values();
    if (this.#clock.monotonicMs() >= this.#searchMs) {
      this.#searchMs = this.#clock.monotonicMs() + leftOutStoreMs;
      for (const stage of this.#notes.stages()) this.#watch(stage);
    }
    for (const [name, { stage }] of this.#watched) {
      const watched = this.#watch(stage);
      const open = this.#update(watched);
      if (open.length + watched.news.size === 0) this.#watched.delete(name);
      for (const each of open) {
        // A later version can store further kinds.
        if (each.kind in leftOutKinds) {
          const suffix = this.#resetSuffixOf(stage);
          yield findingOf(stage, each.kind, each.detail, suffix);
        }
      }
    }
  }

  #watch({ pipelineId, stageId }: StageName): Watched {
    const name = hostedName(pipelineId, stageId);
    const stage = { pipelineId, stageId };
    const version = this.#notes.versionOf(stage);
    const known = this.#watched.get(name);
    if (known && known.version === version) return known;
    const watched: Watched = {
      stage,
      version,
      news: new Map(),
      cleanMs: new Map(),
      hasPassed: false,
    };
    this.#watched.set(name, watched);
    return watched;
  }

  /** Returns the open cases, and stores them if they have changed. */
  #update(watched: Watched): Stored[] {
    const { stage, news, cleanMs } = watched;
    if (watched.version === undefined) news.clear();
    const stored = this.#notes.get(stage) ?? [];
    const all = new Map(stored.map((it) => [keyOf(it), it]));
    for (const [key, { isOver, ...seen }] of news) {
      const storedMs = all.get(key)?.atMs ?? -Infinity;
      if (!isOver) {
        if (seen.atMs < storedMs + leftOutStoreMs) news.delete(key);
        else all.set(key, seen);
      } else if (all.has(key) && storedMs <= seen.atMs) {
        all.delete(key);
      } else if (this.#clock.nowMs() >= seen.atMs + leftOutStoreMs) {
        // Until then, an earlier occurrence can still reach the cluster.
        news.delete(key);
      }
    }
    const open = [...all.values()].filter((it) => !this.#hasEnded(it, watched))
      .slice(0, storedLeftOutMax);
    watched.hasPassed = false;
    for (const key of cleanMs.keys()) if (!all.has(key)) cleanMs.delete(key);
    if (JSON.stringify(open) !== JSON.stringify(stored)) {
      this.#notes.set(stage, open.length > 0 ? open : undefined);
    }
    return open;
  }

  #hasEnded(leftOutData: Stored, { cleanMs, hasPassed }: Watched): boolean {
    const { kind, atMs } = leftOutData;
    const nowMs = this.#clock.nowMs();
    const endsWith = leftOutKinds[kind]?.endsWith;
    if (endsWith === "time") return nowMs >= atMs + eventLastsMs;
    if (endsWith !== "progress") return false;
    const key = keyOf(leftOutData);
    // Until then, further occurrences may not have been noted or stored.
    if (nowMs < atMs + 2 * leftOutStoreMs) cleanMs.delete(key);
    else if (hasPassed) cleanMs.getOrInsert(key, nowMs);
    return nowMs >= (cleanMs.get(key) ?? Infinity) + eventLastsMs;
  }
}

function keyOf({ kind, part = "" }: LeftOutData): string {
  return kind + part;
}

function findingOf(
  { pipelineId: pipeline, stageId: stage }: StageName,
  subject: LeftOutData["kind"],
  detail: string,
  resetSuffix = "",
): Finding {
  const { text, nextStep } = leftOutKinds[subject];
  return {
    kind: "data_left_out",
    pipeline,
    stage,
    subject,
    detail,
    text,
    nextStep: nextStep.replace("reset PIPELINE/STAGE", `$&${resetSuffix}`),
  };
}
