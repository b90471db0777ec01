/**
 * The pipelines. Their configurations are stored as the proposed bytes, because `lib/core/topology` has
 * validated them before. Each update raises the version of a pipeline by 1, so that a node knows
 * which graph a record entered.
 */
import { Code } from "../../../base/errors.ts";
import { answers } from "../../../base/released_texts.ts";
import { pipelineBytesMax, pipelinesMax } from "../limits.ts";
import type {
  CreatePipeline,
  DeletePipeline,
  Pipeline,
  SetPipelineEnabled,
  SnapshotEntry,
  UpdatePipeline,
} from "../../../../proto/messages/state.ts";
import { NameIndex } from "./name_index.ts";
import { OrderedTable } from "./ordered_table.ts";
import { PipelineIndex, type PipelineNames } from "./pipeline_index.ts";
import { outlineOf, type StageOutline } from "./pipeline_outline.ts";
import { badId, done, noRoomFor, notFound, refuse } from "./rules.ts";
import type {
  Aggregate,
  AppliedAt,
  Done,
  Outcome,
  Refused,
  SnapshotEntries,
  StateEvent,
} from "./types.ts";

type Change = Extract<StateEvent, { kind: "pipelineChanged" }>["change"];
type Time = Pick<AppliedAt, "atMs">;

/** Read access to the pipelines. */
export interface PipelinesView {
  readonly size: number;
  get(pipelineId: string): Readonly<Pipeline> | undefined;
  /** The pipeline that operators know by this id. All other members use stored ids, which a rename keeps. */
  shownAs(id: string): Readonly<Pipeline> | undefined;
  /** The pipelines that were renamed, or have a renamed stage. */
  readonly withRenames: ReadonlySet<string>;
  /** All pipelines, in order of their id. */
  list(): Readonly<Pipeline>[];
  /** The pipelines from this id on, in order. The state must not change during the iteration. */
  from(pipelineId: string): Iterable<Readonly<Pipeline>>;
  /** The stages with this id, in order of their pipelines' ids. */
  stagesNamed(stageId: string): StageOutline[];
  /** The enabled pipelines with a stage that selects this service by name, in order of their id. */
  using(service: string): Readonly<Pipeline>[];
  /** The index by these names. It is kept from now on, so `namesOf` must be a constant. */
  index(namesOf: PipelineNames): Pick<PipelineIndex, "find" | "count">;
}

/** The pipelines, by id. */
export class Pipelines implements Aggregate, PipelinesView {
  readonly #table: OrderedTable<Readonly<Pipeline>> = new OrderedTable();
  readonly #byStage: NameIndex = new NameIndex();
  readonly #byService: NameIndex = new NameIndex();
  readonly #byShownId: NameIndex = new NameIndex();
  readonly #indexes: Map<PipelineNames, PipelineIndex> = new Map();
  readonly withRenames: Set<string> = new Set();

  get size(): number {
    return this.#table.size;
  }

  get(pipelineId: string): Readonly<Pipeline> | undefined {
    return this.#table.get(pipelineId);
  }

  shownAs(id: string): Readonly<Pipeline> | undefined {
    const own = this.get(id), [renamed] = this.#byShownId.ids(id);
    if (own && outlineOf(own).shownId === undefined) return own;
    return renamed === undefined ? undefined : this.get(renamed);
  }

  list(): Readonly<Pipeline>[] {
    return [...this.#table.values()];
  }

  *from(pipelineId: string): Iterable<Readonly<Pipeline>> {
    for (const [, pipeline] of this.#table.entriesFrom(pipelineId)) {
      yield pipeline;
    }
  }

  stagesNamed(stageId: string): StageOutline[] {
    return this.#byStage.ids(stageId).flatMap((id) =>
      outlineOf(this.#table.get(id)!).stages.filter((each) =>
        each.id === stageId
      )
    );
  }

  using(service: string): Readonly<Pipeline>[] {
    return this.#byService.ids(service).map((id) => this.#table.get(id)!)
      .filter(({ enabled }) => enabled);
  }

  index(namesOf: PipelineNames): PipelineIndex {
    let index = this.#indexes.get(namesOf);
    if (index === undefined) {
      index = new PipelineIndex(namesOf);
      for (const pipeline of this.#table.values()) index.set(pipeline);
      this.#indexes.set(namesOf, index);
    }
    return index;
  }

  create(command: CreatePipeline, { atMs }: Time): Outcome {
    const { pipelineId, config, enabled, homes } = command;
    const bad = badId("pipeline_id", pipelineId) ?? badConfig(config);
    if (bad) return bad;
    if (this.#table.has(pipelineId)) {
      return refuse(
        Code.AlreadyExists,
        "pipeline_id",
        "must be new (there is such a pipeline: update it)",
        pipelineId,
      );
    }
    if (this.size >= pipelinesMax) {
      return noRoomFor("pipeline_id", "pipelines", pipelinesMax);
    }
    return this.#put("created", {
      pipelineId,
      // The bytes of the command belong to the log, so they are copied.
      config: config.slice(),
      enabled,
      version: 1,
      createdAtMs: atMs,
      updatedAtMs: atMs,
      ...homes && { homes },
    });
  }

  update(command: UpdatePipeline, { atMs }: Time): Outcome {
    const { pipelineId, config, enabled, expectedVersion, homes } = command;
    const before = this.#table.get(pipelineId);
    if (!before) return notFound("pipeline_id", "pipeline", pipelineId);
    const bad = badConfig(config);
    if (bad) return bad;
    if (expectedVersion !== 0 && expectedVersion !== before.version) {
      return refuse(
        Code.Aborted,
        "expected_version",
        `must be ${before.version}, the version of pipeline "${pipelineId}"`,
        expectedVersion,
      );
    }
    const { homes: _, isCutOver, ...kept } = before;
    return this.#put("updated", {
      ...kept,
      ...homes && { homes },
      ...isCutOver && !enabled && { isCutOver },
      config: config.slice(),
      enabled,
      version: before.version + 1,
      updatedAtMs: atMs,
    });
  }

  delete({ pipelineId, force }: DeletePipeline): Outcome {
    const before = this.#table.get(pipelineId);
    if (!before) return notFound("pipeline_id", "pipeline", pipelineId);
    if (before.enabled && !force) {
      return refuse(
        Code.FailedPrecondition,
        "pipeline_id",
        answers.isEnabled,
        pipelineId,
      );
    }
    this.#unindex(before);
    this.#table.delete(pipelineId);
    for (const index of this.#indexes.values()) index.delete(pipelineId);
    return changed("deleted", before, before);
  }

  setEnabled(command: SetPipelineEnabled, { atMs }: Time): Outcome {
    const { pipelineId, enabled, isCutOver } = command;
    const before = this.#table.get(pipelineId);
    if (!before) return notFound("pipeline_id", "pipeline", pipelineId);
    if (before.enabled === enabled) {
      return done([], { pipeline: { version: before.version } });
    }
    const { isCutOver: _, ...kept } = before;
    return this.#put(enabled ? "enabled" : "disabled", {
      ...kept,
      ...isCutOver && { isCutOver },
      enabled,
      updatedAtMs: atMs,
    });
  }

  freeze(): SnapshotEntries {
    return this.#table.fork().map((pipeline) => ({ pipeline }));
  }

  load({ pipeline }: SnapshotEntry): boolean {
    if (!pipeline) return false;
    this.#put("created", { ...pipeline, config: pipeline.config.slice() });
    return true;
  }

  #put(change: Change, pipeline: Readonly<Pipeline>): Done {
    const { pipelineId } = pipeline;
    const before = this.#table.get(pipelineId);
    if (before?.config !== pipeline.config) {
      if (before) this.#unindex(before);
      const { stages, shownId, hasRenames } = outlineOf(pipeline);
      if (shownId) this.#byShownId.add(shownId, pipelineId);
      if (hasRenames) this.withRenames.add(pipelineId);
      for (const { id, service } of stages) {
        this.#byStage.add(id, pipelineId);
        this.#byService.add(service, pipelineId);
      }
    }
    this.#table.set(pipelineId, pipeline);
    for (const index of this.#indexes.values()) index.set(pipeline);
    return changed(change, pipeline, before);
  }

  #unindex(pipeline: Readonly<Pipeline>): void {
    const { stages, shownId } = outlineOf(pipeline);
    if (shownId) this.#byShownId.remove(shownId, pipeline.pipelineId);
    this.withRenames.delete(pipeline.pipelineId);
    for (const { id, service } of stages) {
      this.#byStage.remove(id, pipeline.pipelineId);
      this.#byService.remove(service, pipeline.pipelineId);
    }
  }
}

function changed(
  change: Change,
  pipeline: Readonly<Pipeline>,
  before: Readonly<Pipeline> | undefined,
): Done {
  const { pipelineId, version } = pipeline;
  const stages = [pipeline, before ?? pipeline]
    .flatMap((each) => outlineOf(each).stages);
  const stageIds = [...new Set(stages.map(({ id }) => id))];
  return done(
    [{ kind: "pipelineChanged", change, pipelineId, version, stageIds }],
    { pipeline: { version } },
  );
}

function badConfig(config: Uint8Array): Refused | undefined {
  if (config.length > 0 && config.length <= pipelineBytesMax) return undefined;
  return refuse(
    Code.InvalidArgument,
    "config",
    `must have 1 to ${pipelineBytesMax} bytes`,
    config,
  );
}
