/**
 * Decides when the records of replaced versions move to the newest ones. A version and its heirs move at one moment,
 * when none of them has a call in flight. Otherwise an old and a new version could both write a record to one sink.
 * Until then an heir takes no newer records, which would overtake those of a moved branch.
 */
import type { FlowContext } from "../flow_context.ts";
import type { PipelineVersions, VersionScope } from "./pipeline_versions.ts";
import { moveRecords } from "./record_restart.ts";
import { Successions } from "./successions.ts";

export class RecordMoves implements VersionScope {
  readonly successions: Successions = new Successions(() => this.openWaiting());
  /** Commands that overlap count as one. */
  openCommands = 0;
  /** While this is above 0, no record moves. */
  holds = 0;
  readonly #context: FlowContext;
  readonly #versions: ReadonlyMap<string, PipelineVersions>;
  /** Ids of the pipelines that accept records only from other processes. */
  readonly #finishing: ReadonlySet<string>;
  /** Ids of the pipelines whose newest version could not open. */
  #waiting: Set<string> = new Set();

  constructor(
    context: FlowContext,
    versions: ReadonlyMap<string, PipelineVersions>,
    finishing: ReadonlySet<string>,
  ) {
    this.#context = context;
    this.#versions = versions;
    this.#finishing = finishing;
  }

  mayOpen(pipelineId: string): boolean {
    const waits = this.openCommands > 0 ||
      this.#links().some(([, heirId]) => heirId === pipelineId);
    if (waits) this.#waiting.add(pipelineId);
    return !waits;
  }

  openWaiting(): void {
    const waiting = this.#waiting;
    this.#waiting = new Set();
    for (const id of waiting) this.#versions.get(id)?.open();
  }

  moveIfStuck(pipelineId: string): void {
    if (!this.#versions.get(pipelineId)?.replaced.length) return;
    if (this.#context.isHalted) return;
    const group = this.#groupOf(pipelineId);
    const replaced = group.flatMap(({ replaced }) => replaced);
    const isHeld = this.openCommands + this.holds > 0;
    if (isHeld || !group.some(({ isStuck }) => isStuck)) {
      for (const run of replaced) if (run.isPaused) run.resume();
      return;
    }
    const ids = new Set(replaced.map(({ pipeline }) => pipeline.id));
    // Consumers may have a part of a pulled batch, so they get time to ack the rest.
    const isLate = group.some(({ isLate }) => isLate);
    for (const run of replaced) {
      run.pause(() => ids.forEach((id) => this.moveIfStuck(id)));
      if (isLate) run.abortUntimed();
    }
    if (!replaced.every(({ isIdle }) => isIdle)) return;
    const befores = replaced.flatMap((run) => [
      [run.pipeline.id, run.pipeline] as const,
      ...this.successions.all.get(run) ?? [],
    ]);
    const readers = group.map(({ active, replaced }) => ({
      next: active!,
      replaced,
      befores: befores.filter(([id]) => id === active!.pipeline.id)
        .map(([, before]) => before),
    }));
    // A call that ends at once must not start another move.
    this.holds++;
    moveRecords(this.#context, readers);
    this.holds--;
    this.#context.flushAcks();
  }

  /** The pipeline, and all that are linked to it as heirs, in either direction. */
  #groupOf(pipelineId: string): readonly PipelineVersions[] {
    const ids = new Set([pipelineId]), links = this.#links();
    // The set grows during the loop.
    for (const id of ids) {
      for (const link of links.filter((it) => it.includes(id))) {
        for (const linked of link) ids.add(linked);
      }
    }
    return Array.from(ids, (id) => this.#versions.get(id)!);
  }

  /** A stopped pipeline finishes its records itself, and inherits none. */
  #links(): (readonly [pipelineId: string, heirId: string])[] {
    const runs = (id: string) => this.#versions.get(id)?.active !== undefined;
    return [...this.successions.all].flatMap(([{ pipeline: { id } }, heirs]) =>
      [...heirs.keys()]
        .filter((it) => runs(id) && runs(it) && !this.#finishing.has(it))
        .map((heirId) => [id, heirId] as const)
    );
  }
}
