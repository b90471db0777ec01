/** Carries out the outcomes of a lane's records: keeps their outputs, settles them, or makes dead letters. */
import type { SourceAccount } from "../acks/budget.ts";
import { type LaneBatch, RecordStatus } from "../calls/lane_batch.ts";
import type { MadeRecords, WrittenRecords } from "../calls/stage_call.ts";
import { Mark } from "../acks/receipts.ts";
import type { NextStep } from "./retries.ts";
import type { LaneStage } from "./lane_stage.ts";

export class BatchOutcomes {
  readonly #stage: LaneStage;
  readonly #batch: LaneBatch;
  /** The source of the first record of the latest call, and the bytes that this call will bring while it is open. */
  #account: SourceAccount | undefined;
  #expectedBytes = 0;

  constructor(stage: LaneStage, batch: LaneBatch) {
    this.#stage = stage;
    this.#batch = batch;
  }

  /** Keeps room for the outputs of a call, until `endCall`. */
  beginCall(positions: Uint32Array): void {
    const { run: { context }, outputs, makesOutputs } = this.#stage;
    if (!makesOutputs) return;
    const slot = this.#batch.slots[positions[0]!]!;
    this.#account = context.tracker.accountOf(slot);
    this.#expectedBytes = outputs.expectedOf(positions.length);
    context.budget.addExpected(this.#account, this.#expectedBytes);
  }

  /** Idempotent. */
  endCall(): void {
    if (this.#expectedBytes === 0) return;
    const { budget } = this.#stage.run.context;
    budget.addExpected(this.#account!, -this.#expectedBytes);
    this.#expectedBytes = 0;
  }

  /** Keeps what a service made of so many records until it is forwarded. Settles records that end here. */
  keep(
    { outputs, split, filtered, dropped, missed = 0 }: MadeRecords,
    records: number,
  ): void {
    const { run } = this.#stage;
    if (outputs) {
      const buffer = this.#stage.outputs
        .bufferOf(outputs, this.#account!, records);
      if (split.length > 0 || this.#hasParts) {
        buffer.parts = this.#partsOf(outputs.view.count);
      }
      this.#batch.addOutputs(buffer);
    }
    for (const { slot, more } of split) run.addBranches(slot, more);
    this.#stage.counters.missed += missed;
    this.#end(filtered, "filtered");
    this.#end(dropped, "dropped");
  }

  /** Settles the records that are written. */
  settleWritten({ left }: WrittenRecords, positions: Uint32Array): void {
    const batch = this.#batch;
    const done = batch.refused === 0 && left === undefined
      ? positions
      : batch.positionsWith(positions, RecordStatus.Done);
    const { run, giver } = this.#stage;
    run.context.tracker.receiptWriter.confirm(giver, batch, done);
    run.settle(batch.slotsOf(done));
  }

  /** Makes dead letters and drops records after a failure. Returns the number of dead letters. */
  giveUp({ deadLetters, dropped }: NextStep): number {
    const batch = this.#batch, positions = [...deadLetters];
    for (const position of positions) {
      batch.statuses[position] = RecordStatus.Done;
      this.#stage.deadLetters.add(
        batch.buffer(position),
        batch.indexes[position]!,
        batch.failures.get(position)!,
        batch.triesOf(position),
      );
    }
    if (dropped.length > 0) noteMissed(this.#stage, batch.slotsOf(dropped));
    this.#end(dropped, "dropped");
    return positions.length;
  }

  /** Settles records that need no further call. */
  skip(positions: Uint32Array): void {
    noteLeft(this.#stage, this.#batch.slotsOf(positions));
    this.#settle(positions);
  }

  #partsOf(outputs: number): Uint8Array {
    const parts = new Uint8Array(outputs);
    this.#batch.eachOfNextOutputs((position, start, end) => {
      if (end - start > 1 || this.#isPart(position)) parts.fill(1, start, end);
    });
    return parts;
  }

  #isPart(position: number): boolean {
    return this.#batch.buffer(position).isPart(this.#batch.indexes[position]!);
  }

  get #hasParts(): boolean {
    return this.#batch.buffers.some(({ parts }) => parts !== undefined);
  }

  /** Counts and settles records that end here without reaching a sink. */
  #end(positions: Uint32Array, how: "filtered" | "dropped"): void {
    if (positions.length === 0) return;
    this.#stage.counters[how] += positions.length;
    const { run: { context }, giver } = this.#stage;
    context.counters[how] += positions.length;
    if (this.#hasParts) {
      const parts = positions.filter((it) => this.#isPart(it));
      context.tracker.receiptWriter.note(
        giver,
        this.#batch.slotsOf(parts),
        Mark.Kept,
      );
    }
    this.#settle(positions);
  }

  #settle(positions: Uint32Array): void {
    this.#batch.setAll(positions, RecordStatus.Done);
    this.#stage.run.settle(this.#batch.slotsOf(positions));
  }
}

/** The branches of these records end before the stage is done with them. */
export function noteLeft(stage: LaneStage, slots: Uint32Array): void {
  const { run, giver: place } = stage;
  const isWithdrawn = (slot: number) =>
    run.context.tracker.leave(slot, { place, dues: run.duesOf(slot) });
  noteMissed(stage, slots.filter((slot) => !isWithdrawn(slot)));
}

/** These records will be settled without arriving, so no dedupe stage may remember their keys. */
function noteMissed(
  { run, settings }: LaneStage,
  slots: Uint32Array,
): void {
  const stage = run.pipeline.stages[settings.index]!;
  for (const slot of slots) run.context.tracker.watched.missed(slot, stage);
}
