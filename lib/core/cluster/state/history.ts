/**
 * The latest changes of pipelines. An update or a deletion keeps the configuration that it replaced,
 * so the present version is not stored twice, and a version without an author can come back too.
 * Only commands with an author are recorded. Below level 3 a command has none.
 */
import type {
  Pipeline,
  PipelineChange,
  SnapshotEntry,
} from "../../../../proto/messages/state.ts";
import {
  historyBytesMax,
  pipelineChangesMax,
  pipelineHistoryBytesMax,
} from "../limits.ts";
import type { PipelinesView } from "./pipelines.ts";
import type { Aggregate, Outcome, SnapshotEntries } from "./types.ts";

/** What a change counts in the bounds of the history, besides the configuration that it keeps. */
export const historyChangeBytes = 1024;

type Change = Readonly<PipelineChange>;

/** Read access to the history. */
export interface HistoryView {
  /** Number of changes of all pipelines. */
  readonly size: number;
  /** The kept changes of a pipeline, newest first. */
  of(pipelineId: string): readonly Change[];
  /** The kept deletions of all pipelines, newest first. */
  deletions(): readonly Change[];
}

/** The fields of a command that only the history uses. */
export interface Signed {
  readonly author: string;
  readonly restoredVersion?: number;
}

export class History implements Aggregate, HistoryView {
  /** Oldest first. */
  readonly #all: Set<Change> = new Set();
  /** Newest first. */
  readonly #byPipeline: Map<string, readonly Change[]> = new Map();
  /** Oldest first. */
  readonly #deletions: Set<Change> = new Set();
  #bytes = 0;

  get size(): number {
    return this.#all.size;
  }

  of(pipelineId: string): readonly Change[] {
    return this.#byPipeline.get(pipelineId) ?? [];
  }

  deletions(): readonly Change[] {
    return [...this.#deletions].reverse();
  }

  /** Records what a command did to the pipeline `before`, and returns its outcome. */
  record(
    outcome: Outcome,
    before: Readonly<Pipeline> | undefined,
    { author, restoredVersion = 0 }: Signed,
    atMs: number,
  ): Outcome {
    const [event] = outcome.kind === "done" ? outcome.events : [];
    if (author === "" || event?.kind !== "pipelineChanged") return outcome;
    const { change: kind, pipelineId, version } = event;
    const replaced = kind === "updated" || kind === "deleted"
      ? before!.config
      : new Uint8Array(0);
    this.#add({
      pipelineId,
      kind,
      version,
      atMs,
      author,
      restoredVersion,
      replaced,
      wasEnabled: before?.enabled === true,
    });
    this.#trim(pipelineId);
    return outcome;
  }

  freeze(): SnapshotEntries {
    return [...this.#all].values().map((pipelineChange) => ({
      pipelineChange,
    }));
  }

  load({ pipelineChange }: SnapshotEntry): boolean {
    if (!pipelineChange) return false;
    this.#add({ ...pipelineChange, replaced: pipelineChange.replaced.slice() });
    return true;
  }

  #add(change: Change): void {
    const { pipelineId } = change;
    this.#all.add(change);
    if (change.kind === "deleted") this.#deletions.add(change);
    this.#byPipeline.set(pipelineId, [change, ...this.of(pipelineId)]);
    this.#bytes += bytesOf(change);
  }

  #trim(pipelineId: string): void {
    while (isTooLong(this.of(pipelineId))) this.#dropOldest(pipelineId);
    for (const oldest of this.#all) {
      if (this.#bytes <= historyBytesMax) return;
      this.#dropOldest(oldest.pipelineId);
    }
  }

  #dropOldest(pipelineId: string): void {
    const changes = this.of(pipelineId);
    const oldest = changes.at(-1)!;
    if (changes.length === 1) this.#byPipeline.delete(pipelineId);
    else this.#byPipeline.set(pipelineId, changes.slice(0, -1));
    this.#all.delete(oldest);
    this.#deletions.delete(oldest);
    this.#bytes -= bytesOf(oldest);
  }
}

function isTooLong(changes: readonly Change[]): boolean {
  return changes.length > pipelineChangesMax ||
    changes.reduce((sum, change) => sum + bytesOf(change), 0) >
      pipelineHistoryBytesMax;
}

function bytesOf({ replaced }: Change): number {
  return historyChangeBytes + replaced.length;
}

/** A serialized configuration with its number. */
export interface Version {
  readonly version: number;
  readonly config: Uint8Array;
  /** True if it ran last, whatever its configuration says. */
  readonly enabled: boolean;
}

/**
 * The replaced versions that are kept, newest first. A pipeline that was deleted and created again
 * counts from 1 again, so a number can repeat.
 */
export function earlierVersions(
  history: HistoryView,
  pipelineId: string,
): readonly Version[] {
  return history.of(pipelineId).filter(({ replaced }) => replaced.length > 0)
    .map(({ kind, version, replaced, wasEnabled }) => ({
      version: kind === "deleted" ? version : version - 1,
      config: replaced,
      enabled: wasEnabled,
    }));
}

/** The newest version with this number. Undefined if it is not kept. */
export function versionAt(
  { pipelines, history }: {
    readonly pipelines: PipelinesView;
    readonly history: HistoryView;
  },
  pipelineId: string,
  version: number,
): Version | undefined {
  return [pipelines.get(pipelineId), ...earlierVersions(history, pipelineId)]
    .find((each) => each?.version === version);
}

/** What a change did, for people. */
export function changeText(
  { kind, restoredVersion }: {
    readonly kind: string;
    readonly restoredVersion: number | bigint;
  },
): string {
  return restoredVersion > 0
    ? `rolled back to version ${restoredVersion}`
    : kind;
}
