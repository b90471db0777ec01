/** Finds the dues of the records in one version of a pipeline. An ordinary record has none, and costs nothing here. */
import type { SentOn } from "../../topology/replay_routes.ts";
import type { InboundBatch, Repair } from "../acks/inbound_batch.ts";
import { chosenSinks } from "../stages/chosen_sinks.ts";
import type { PipelineScope } from "../stages/stage_scope.ts";
import { writerOf } from "../stages/target_keys.ts";
import { isRepaired } from "./repair_routes.ts";
import { closedExcept, type Dues } from "../dues/dues.ts";
import type { PartCounts } from "../dues/edit_dues.ts";
import type { Passage } from "../dues/passage.ts";
import { duesOfPassage } from "../dues/passage_dues.ts";
import { ResentKeys } from "../dues/resent_keys.ts";

/** What an edit has given a record. */
export interface Moved {
  readonly dues: Dues;
  /** As `taken` and `unrouted` of the dues, for the parts of this one record. */
  readonly takenParts: PartCounts;
  readonly unroutedParts: PartCounts;
}

const none: readonly Dues[] = [];

export class RecordDues {
  /** For the records that an edit has brought here. */
  readonly resent: ResentKeys = new ResentKeys();
  readonly #run: PipelineScope;
  /** By batch and place, because later records use the same slots. */
  readonly #moved: Map<InboundBatch, Moved[]> = new Map();
  /** By what they are made of. */
  readonly #made: WeakMap<object, Dues> = new WeakMap();

  constructor(run: PipelineScope) {
    this.#run = run;
  }

  /** False if no record has dues. */
  get mayExist(): boolean {
    const { tracker, replays } = this.#run.context;
    return this.#moved.size + replays.size + tracker.batches.returned > 0;
  }

  of(slot: number): readonly Dues[] {
    const { tracker, replays } = this.#run.context,
      batch = tracker.batchOf(slot);
    const mayHave = batch.isReturned || this.#moved.has(batch) ||
      replays.has(slot);
    return mayHave ? this.#allOf(slot) : none;
  }

  movedOf(slot: number): Moved | undefined {
    const { batch, place } = this.#run.context.tracker.originOf(slot);
    return this.#moved.get(batch)?.[place];
  }

  setMoved(slot: number, moved: Moved): void {
    const { batch, place } = this.#run.context.tracker.originOf(slot);
    this.#moved.getOrInsertComputed(batch, () => [])[place] = moved;
  }

  forgetSettled(): void {
    for (const batch of this.#moved.keys()) {
      if (batch.open === 0) this.#moved.delete(batch);
    }
    if (this.#moved.size === 0) this.resent.clear();
  }

  #allOf(slot: number): Dues[] {
    const { context } = this.#run;
    const { batch, place } = context.tracker.originOf(slot);
    const passage = batch.passages?.[place], { repair } = batch.sender;
    const sinks = chosenSinks(context, slot);
    const sentOn = context.replays.get(slot)?.sentOn;
    const made = <T extends object>(
      from: T | undefined,
      make: (from: T) => Dues,
    ) => from && this.#made.getOrInsertComputed(from, () => make(from));
    return [
      this.movedOf(slot)?.dues,
      made(passage, (it) => this.#afterStop(it, batch)),
      made(sinks, (it) => this.#forSinks(it)),
      made(repair, (it) => this.#forRepair(it)),
      made(sentOn, afterFailedCondition),
    ].filter((it) => it !== undefined);
  }

  #afterStop(passage: Passage, { resent }: InboundBatch): Dues {
    return { ...duesOfPassage(passage, this.#run.pipeline), resent };
  }

  #forSinks(ids: readonly string[]): Dues {
    const { pipeline } = this.#run;
    const sinks = pipeline.stages.filter(({ id }) => ids.includes(id));
    return { closed: closedExcept(pipeline, sinks.map(({ index }) => index)) };
  }

  /** The other branches have had the record already. */
  #forRepair(repair: Repair): Dues {
    const run = this.#run, { pipeline } = run;
    const writers = pipeline.stages.filter((settings) => {
      const writer = writerOf({ run, settings });
      return writer !== undefined && isRepaired(repair, writer);
    });
    const closed = closedExcept(pipeline, writers.map(({ index }) => index));
    return { closed, needsKey: true };
  }
}

function afterFailedCondition({ from, to }: SentOn): Dues {
  return { closed: new Map([[from, new Set(to)]]) };
}
