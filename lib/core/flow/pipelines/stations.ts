/** Takes the records out of a replaced version, stage by stage, and lets them go on at the same stage of a new one. */
import { placesFrom, type StagePlace } from "../../topology/places.ts";
import type { CompiledPipeline, CompiledStage } from "../../topology/types.ts";
import type { Branch } from "../dues/dues.ts";
import type { RecordBuffer } from "../record_buffer.ts";
import type { StageRun } from "../stages/stage_run.ts";
import type { PipelineRun } from "./pipeline_run.ts";

/** Records of one buffer that follow each other at a stage. */
interface Piece {
  readonly buffer: RecordBuffer;
  readonly indexes: number[];
}

/** The records that have waited at one stage of a replaced version. */
export class Station implements StagePlace {
  readonly run: PipelineRun;
  /** The newest version of its pipeline. */
  readonly next: PipelineRun;
  readonly pipeline: CompiledPipeline;
  readonly stage: CompiledStage;
  /** One for each branch. They still count in `run`. */
  readonly slots: number[] = [];
  /** True if its records have not begun, because they have waited for older versions. */
  readonly isHeld: boolean;
  /** True if dead letters have waited for room. */
  readonly hasLetters: boolean;
  /** The place of the stage in the order of the new version. */
  readonly rank: number;
  readonly #index: number;
  readonly #routesOfHeld: ReadonlyMap<number, readonly number[]>;
  readonly #pieces: Piece[] = [];

  /** Keeps the records of the stage until `moveOn`. */
  constructor(run: PipelineRun, stage: StageRun, next: PipelineRun) {
    const { settings } = stage, { stages, order } = next.pipeline;
    this.run = run;
    this.next = next;
    this.pipeline = run.pipeline;
    this.stage = settings;
    this.isHeld = settings.kind === "source" &&
      (!run.isOpen || !!settings.awaitsEdit);
    this.#routesOfHeld = run.routesOfHeld(settings.index);
    this.hasLetters = stage.deadLetters.count > 0;
    this.#index = stages.findIndex(({ id }) => id === settings.id);
    this.rank = order.indexOf(this.#index);
    for (const [buffer, index] of stage.unforwarded()) {
      if (this.#pieces.at(-1)?.buffer !== buffer) {
        buffer.retain();
        this.#pieces.push({ buffer, indexes: [] });
      }
      this.#pieces.at(-1)!.indexes.push(index);
    }
  }

  /** True if an earlier edit has closed an edge for one of its records, here or further on. */
  get skipsEdges(): boolean {
    const ids = placesFrom(this).map(({ stage }) => stage.id);
    const dues = new Set(
      this.slots.map((it) => this.run.dues.movedOf(it)?.dues),
    );
    return dues.values().some((it) => ids.some((id) => it?.closed.has(id)));
  }

  /** Where a record is in the old version. A record that has not begun counts as being at its next stages. */
  branchesOf(slot: number): Branch[] {
    const { pipeline } = this, dues = this.run.dues.of(slot);
    const stages = this.isHeld
      ? this.#routesOfHeld.get(slot)?.map((at) => pipeline.stages[at]!) ?? []
      : [this.stage];
    return stages.map((stage) => ({ place: { pipeline, stage }, dues }));
  }

  /** Queues the records that stay, in their order, and frees the others. */
  moveOn(stays: (slot: number) => boolean): void {
    for (const { buffer, indexes } of this.#pieces.splice(0)) {
      const staying = indexes.filter((index) => stays(buffer.slots[index]!));
      if (staying.length > 0) {
        this.next.adopt(this.#index, buffer, Uint32Array.from(staying));
      }
      buffer.release();
    }
  }
}

/** Removes all records of `run` for good. */
export function stationsOf(run: PipelineRun, next: PipelineRun): Station[] {
  const stations = run.stages.map((stage) => new Station(run, stage, next));
  run.takeUnfinished((slot, stage) => stations[stage]!.slots.push(slot));
  return stations.filter(({ slots }) => slots.length > 0);
}
