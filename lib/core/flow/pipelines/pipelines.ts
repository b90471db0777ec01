/** The pipelines that run on this router or sidecar, with their versions. */
import type { CompiledPipeline } from "../../topology/types.ts";
import { hasCounts, type PipelineCounters } from "../counters.ts";
import { type FindPassages, passagesIn } from "../dues/standings.ts";
import type { FlowContext } from "../flow_context.ts";
import { Lingers } from "./lingers.ts";
import type { PipelineRun } from "./pipeline_run.ts";
import { PipelineVersions } from "./pipeline_versions.ts";
import { RecordMoves } from "./record_moves.ts";

/** Stopped pipelines whose statistics a node remembers. */
const pipelineCountersKeptMax = 10_000;

/** A source stage that accepts the records of a source. */
export interface SourceEntry {
  readonly run: PipelineRun;
  readonly stage: number;
}

/** A source with the stages that accept its records. `Pipelines` updates them after a change. */
export interface TakenSource {
  readonly sourceId: string;
  /** The one pipeline that gets the records. Empty if all pipelines of the source do. */
  readonly pipelineId: string;
  entries: readonly SourceEntry[];
  /** The version of `Pipelines` in which `entries` were found. */
  entriesVersion: number;
}

interface ServiceUse {
  readonly pipelineId: string;
  /** Empty if services of any name matter. */
  readonly name: string;
}

export class Pipelines {
  readonly lingers: Lingers;
  readonly #context: FlowContext;
  /** Pipelines that accept or have records, by id. */
  readonly #versions: Map<string, PipelineVersions> = new Map();
  /** Ids of the pipelines that accept records from sources, by the service names of their source stages. */
  readonly #bySourceName: Map<string, Set<string>> = new Map();
  /** The stages by the name that they select. Made when it is needed, and dropped when a pipeline is set. */
  #byService: Map<string, readonly ServiceUse[]> | undefined;
  /** Counters of all versions since the process started, by pipeline id. */
  readonly #counters: Map<string, PipelineCounters> = new Map();
  /** Ids of the pipelines that accept records only from other processes. */
  readonly #finishing: Set<string> = new Set();
  /** Increases when the entries of a source may have changed. */
  #version = 0;
  readonly #moves: RecordMoves;

  constructor(context: FlowContext) {
    this.#context = context;
    this.lingers = new Lingers(context);
    this.#moves = new RecordMoves(context, this.#versions, this.#finishing);
  }

  /** Ids of the pipelines that accept records from sources. */
  get ids(): readonly string[] {
    return [...this.#versions]
      .filter(([id, { active }]) =>
        active !== undefined && !this.#finishing.has(id)
      )
      .map(([id]) => id);
  }

  /** Ids of all pipelines that accept records or still have some. */
  get presentIds(): readonly string[] {
    return [...this.#versions.keys()];
  }

  /** Ids of the pipelines that have had records or have trouble, also stopped ones. There may be thousands of others. */
  get reportedIds(): Set<string> {
    const ids = new Set<string>();
    for (const [id, counters] of this.#counters) {
      if (counters.values().some(hasCounts)) ids.add(id);
    }
    for (const [id, { runs }] of this.#versions) {
      if (runs.some((run) => run.isUsed || run.isTroubled)) ids.add(id);
    }
    return ids;
  }

  keptCounters(pipelineId: string): PipelineCounters | undefined {
    return this.#counters.get(pipelineId);
  }

  forgetCounters(pipelineId: string): void {
    this.#counters.delete(pipelineId);
  }

  /** Ids of the pipelines with a stage in trouble. */
  get troubledIds(): readonly string[] {
    return [...this.#versions]
      .filter(([, { active, runs }]) =>
        active !== undefined && runs.some(({ isTroubled }) => isTroubled)
      )
      .map(([id]) => id);
  }

  /** The running version of each pipeline that has had records. A disabled one runs until they are settled. */
  get usedRuns(): readonly PipelineRun[] {
    const used = [];
    for (const { runs } of this.#versions.values()) {
      if (runs[0]?.isUsed) used.push(runs[0]);
    }
    return used;
  }

  /** The stages of all versions of all pipelines. */
  get stages(): PipelineRun["stages"] {
    return [...this.#all()].flatMap(({ stages }) => stages);
  }

  /** The version that accepts records. */
  get(pipelineId: string): PipelineRun | undefined {
    return this.#versions.get(pipelineId)?.active;
  }

  /** All versions of a pipeline, the newest first. */
  runsOf(pipelineId: string): readonly PipelineRun[] {
    return this.#versions.get(pipelineId)?.runs.toReversed() ?? [];
  }

  /** All changes until `endCommand` belong together. No record moves before all of them are known. */
  beginCommand(): void {
    this.#moves.openCommands++;
  }

  endCommand(): void {
    const moves = this.#moves;
    if (--moves.openCommands > 0) return;
    const changedIds = moves.successions.conclude(() => this.#readersBeside());
    for (const id of changedIds) moves.moveIfStuck(id);
    moves.openWaiting();
  }

  /** No record moves to a new version until the result is called. */
  holdRestarts(): () => void {
    this.#moves.holds++;
    return () => void this.#moves.holds--;
  }

  /** Starts a pipeline, or a new version of it. */
  set(pipeline: CompiledPipeline): void {
    this.#noteChange(pipeline.id);
    let versions = this.#versions.get(pipeline.id);
    if (versions === undefined) {
      versions = new PipelineVersions(
        this.#context,
        this.#countersOf(pipeline.id),
        this.#moves,
      );
      this.#versions.set(pipeline.id, versions);
    }
    this.#leaveSources(pipeline.id, versions.active);
    this.#finishing.delete(pipeline.id);
    this.#byService = undefined;
    versions.set(pipeline);
    this.lingers.areUsed ||= versions.active!.hasLinger;
    this.#context.counters.untaken.forget((sourceId) =>
      versions.active!.entriesOf(sourceId).length > 0
    );
    for (const name of sourceNames(pipeline)) {
      const ids = this.#bySourceName.get(name);
      if (ids) ids.add(pipeline.id);
      else this.#bySourceName.set(name, new Set([pipeline.id]));
    }
    this.#version++;
  }

  /** Stops accepting records from sources. The pipeline still accepts records from other processes. */
  finish(pipelineId: string): void {
    const active = this.get(pipelineId);
    if (active === undefined) return;
    this.#noteChange(pipelineId);
    this.#leaveSources(pipelineId, active);
    this.#finishing.add(pipelineId);
    this.#version++;
  }

  /** Stops accepting records. Resolves when all versions are empty. */
  async remove(pipelineId: string): Promise<void> {
    const versions = this.#versions.get(pipelineId);
    if (versions === undefined) return;
    this.#noteChange(pipelineId);
    this.#leaveSources(pipelineId, versions.active);
    this.#finishing.delete(pipelineId);
    this.#version++;
    versions.remove();
    this.#moves.openWaiting();
    await this.settled(pipelineId);
    if (versions.runs.length > 0) return;
    if (this.#versions.get(pipelineId) !== versions) return;
    this.#versions.delete(pipelineId);
  }

  /** Rejects the records in all versions. If the pipeline is enabled, it still accepts new records. */
  abandonAll(pipelineId: string): void {
    this.#versions.get(pipelineId)?.abandonAll();
    this.#version++;
  }

  /** Finds the source stages that accept the records of `source`. */
  entriesFor(source: TakenSource): readonly SourceEntry[] {
    if (source.entriesVersion === this.#version) return source.entries;
    const { sourceId, pipelineId } = source;
    const registered = this.#context.ports.services.source(sourceId);
    // A selector without a service name can select any source.
    const ids = [sourceId, registered?.name ?? sourceId, ""]
      .flatMap((name) => [...this.#bySourceName.get(name) ?? []]);
    source.entriesVersion = this.#version;
    source.entries = [...new Set(ids)].flatMap((id) => {
      if (pipelineId !== "" && id !== pipelineId) return [];
      const run = this.get(id)!;
      return run.entriesOf(sourceId, registered)
        .map((stage) => ({ run, stage }));
    });
    return source.entries;
  }

  /** As `entriesFor`, for a source that need not have sent records. */
  entriesOf(sourceId: string): readonly SourceEntry[] {
    const unknown = { pipelineId: "", entries: [], entriesVersion: -1 };
    return this.entriesFor({ sourceId, ...unknown });
  }

  /** Looks for services again after a change. Without `names`, any service may have changed. */
  servicesChanged(names?: ReadonlySet<string>): void {
    this.#version++;
    const runs = names ? this.#selecting(names) : this.#all();
    for (const run of runs) run.servicesChanged();
  }

  /**
   * Moves the records of replaced versions that are stuck. Also settles records that another router has settled,
   * as they may wait for a service that only the other router can reach. Called periodically.
   */
  checkProgress(): void {
    for (const [id, { active, runs }] of this.#versions) {
      if (runs[0] !== active) this.#moves.moveIfStuck(id);
      active?.dues.forgetSettled();
    }
    const settled = this.#context.tracker.elsewhere.slots();
    if (settled.size === 0) return;
    for (const { stages } of this.#all()) {
      for (const stage of stages) stage.skip(settled);
    }
  }

  /** Takes the records of closed fences out of all queues and retries. */
  withdraw(): void {
    const slots = this.#context.tracker.withdrawn();
    if (slots.size === 0) return;
    for (const { stages } of this.#all()) {
      for (const stage of stages) stage.withdraw(slots);
    }
  }

  readonly passagesOf: FindPassages = (batches) =>
    passagesIn(this.#context.tracker, {
      all: this.#all(),
      readersOf: ({ ids }) =>
        this.entriesOf(ids.firstSourceId).map(({ run }) => run),
    }, batches);

  /** Notes that no more records arrive. */
  endIntake(): void {
    for (const run of this.#all()) run.endIntake();
  }

  /** Resolves when the pipeline has no records, or when no pipeline has any. */
  async settled(pipelineId?: string): Promise<void> {
    const runs = pipelineId === undefined
      ? [...this.#all()]
      : this.runsOf(pipelineId);
    await Promise.all(
      runs.map((run) => new Promise<void>((over) => run.onEmpty(over))),
    );
  }

  /** No stage starts another call. Resolves when the open calls have ended. */
  async halt(): Promise<void> {
    this.#context.isHalted = true;
    await Promise.all(
      [...this.#all()].map((run) =>
        new Promise<void>((idle) => {
          run.pause(idle);
          if (run.isIdle) idle();
        })
      ),
    );
  }

  /** Stops at once. The records get no outcome. */
  close(): void {
    for (const run of this.#all()) run.close();
  }

  /** The counters of a pipeline. They are kept after its removal, as it may be enabled again. */
  #countersOf(pipelineId: string): PipelineCounters {
    const counters = this.#counters.get(pipelineId) ?? new Map();
    this.#counters.set(pipelineId, counters);
    if (this.#counters.size > pipelineCountersKeptMax) {
      const gone = this.#counters.keys().find((id) =>
        id !== pipelineId && !this.#versions.has(id)
      );
      if (gone !== undefined) this.#counters.delete(gone);
    }
    return counters;
  }

  /** For each replaced version, the ids of the pipelines that now read the sources of its records. */
  #readersBeside(): ReadonlyMap<PipelineRun, readonly string[]> {
    const sourceIds = [...this.#context.tracker.batches.sourceIds];
    const replaced = [...this.#versions.values()].flatMap((it) => it.replaced);
    return new Map(replaced.map((run) => [
      run,
      sourceIds.filter((id) => run.entriesOf(id).length > 0)
        .flatMap((id) => this.entriesOf(id))
        .map(({ run }) => run.pipeline.id),
    ]));
  }

  #noteChange(pipelineId: string): void {
    if (this.#moves.openCommands === 0) return;
    const [newest] = this.runsOf(pipelineId);
    this.#moves.successions.note(pipelineId, newest?.pipeline);
  }

  #leaveSources(pipelineId: string, run: PipelineRun | undefined): void {
    if (run === undefined || this.#finishing.has(pipelineId)) return;
    for (const name of sourceNames(run.pipeline)) {
      const ids = this.#bySourceName.get(name)!;
      ids.delete(run.pipeline.id);
      if (ids.size === 0) this.#bySourceName.delete(name);
    }
  }

  /** All versions of the pipelines that can select a service with one of these names. */
  #selecting(names: ReadonlySet<string>): PipelineRun[] {
    this.#byService ??= Map.groupBy(
      [...this.#all()].flatMap(serviceUses),
      ({ name }) => name,
    );
    const ids = ["", ...names].flatMap((name) =>
      this.#byService!.get(name) ?? []
    )
      .map(({ pipelineId }) => pipelineId);
    return [...new Set(ids)].flatMap((id) =>
      this.#versions.get(id)?.runs ?? []
    );
  }

  *#all(): Iterable<PipelineRun> {
    for (const { runs } of this.#versions.values()) yield* runs;
  }
}

function sourceNames({ sources }: CompiledPipeline): ReadonlySet<string> {
  return new Set(sources.map(({ selector }) => selector.serviceName));
}

/** The partitions of a group move with each of its members, whatever its name. */
function serviceUses({ pipeline }: PipelineRun): ServiceUse[] {
  return pipeline.stages.map(({ selector }) => selector)
    .filter(({ hosted, address }) => !hosted && !address)
    .map(({ serviceName, loadBalance }) => ({
      pipelineId: pipeline.id,
      name: loadBalance === "partition" ? "" : serviceName,
    }));
}
