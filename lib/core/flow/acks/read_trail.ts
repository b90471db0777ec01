/**
 * Follows the records of one read that lie beyond its cursor, so that the next read can skip what they have passed.
 *
 *   record    3                  4         5
 *   passage   mail has it        settled   none         the cursor stays at 2, and the router stops
 *   again     only to book       nowhere   to both
 *
 * The next read skips only while it brings the same records in the same order. After another record, it repeats all.
 * Otherwise a repeated old value could replace a skipped new one.
 */
import { placesIn } from "../../topology/places.ts";
import type { CompiledPipeline } from "../../topology/types.ts";
import { type InboundBatch, Outcome } from "./inbound_batch.ts";
import {
  type Passage,
  receiptText,
  stageName,
  stageNameIn,
} from "./passage.ts";
import type { Receipts } from "./receipts.ts";
import { printsOf } from "./record_print.ts";

/** Records in the order of their source. */
export interface PassedRecords {
  readonly prints: readonly number[];
  readonly passages: readonly (Passage | undefined)[];
}

/** Batches without gaps. `batch` is set while it is open, and then it is the only one. */
interface Stretch {
  batch: InboundBatch | undefined;
  prints: number[];
  passages: (Passage | undefined)[];
  /** True if the later records must come again. */
  isCut: boolean;
}

const none: PassedRecords = { prints: [], passages: [] };

export class ReadTrail {
  /** The oldest first. */
  readonly #stretches: Stretch[] = [];
  readonly #open: Map<InboundBatch, Stretch> = new Map();
  #receipts: Receipts | undefined;
  /** What the last read has left. The records before `#next` have come again. */
  #left: PassedRecords = none;
  #next: number | undefined;
  /** True once a refused record holds the cursor back. */
  #isRefused = false;
  /** Of the latest batch that a rewind has brought. */
  #rewindId: number | undefined;

  /** Call this before the first batch. */
  inherit(left: PassedRecords): void {
    this.#left = left;
  }

  /** Notes a new batch, and gives it the passages of its records. `entries` take them. */
  taken(
    batch: InboundBatch,
    receipts: Receipts,
    entries: readonly { run: { readonly pipeline: CompiledPipeline } }[],
  ): void {
    const pipelines = entries.map(({ run }) => run.pipeline);
    this.#receipts = receipts;
    // A mirror drops repeats by itself, and must see whole transactions.
    if (pipelines.some(hasMirror)) return this.cut();
    if (batch.rewound && batch.rewound.id !== this.#rewindId) {
      this.#rewindId = batch.rewound.id;
      // An earlier record can come again for some sinks. Once that is settled, the others may still lack it.
      for (const earlier of this.#stretches) earlier.isCut = true;
    }
    const stretch = { batch, prints: [], passages: [], isCut: false };
    this.#stretches.push(stretch);
    this.#open.set(batch, stretch);
    if (this.#left !== none) batch.passages = this.#recognise(batch, pipelines);
  }

  /** Notes new outcomes. They move the cursor if they are `reported` to the source. */
  acked(batch: InboundBatch, areReported: boolean): void {
    const stretch = this.#open.get(batch), stretches = this.#stretches;
    if (stretch === undefined) return;
    // Later records may have overtaken a refused one.
    if (areReported && hasRefusal(batch)) {
      this.#isRefused = true;
      stretch.isCut = true;
    }
    if (batch.open > 0) return;
    this.#open.delete(batch);
    stretch.batch = undefined;
    if (areReported && stretch === stretches[0] && !this.#isRefused) {
      const next = stretches.findIndex((it) => it.batch !== undefined);
      return void stretches.splice(0, next < 0 ? Infinity : next);
    }
    this.#fill(stretch, batch);
    this.#joinAt(stretches.lastIndexOf(stretch));
  }

  /** The records so far must all come again, and so must the later ones until these are settled. */
  cut(): void {
    this.#left = none;
    for (const stretch of this.#stretches) stretch.isCut = true;
  }

  /** Empty if the next read has nothing to skip. */
  passed(): PassedRecords {
    const parts: PassedRecords[] = [];
    const rest = {
      prints: this.#left.prints.slice(this.#next),
      passages: this.#left.passages.slice(this.#next),
    };
    for (const stretch of this.#stretches) {
      if (stretch.batch) this.#fill(stretch, stretch.batch);
      if (stretch.isCut) break;
      parts.push(stretch);
    }
    if (parts.length === this.#stretches.length) parts.push(rest);
    const passages = parts.flatMap((it) => it.passages);
    passages.length = passages.findLastIndex((it) => it !== undefined) + 1;
    const prints = parts.flatMap((it) => it.prints).slice(0, passages.length);
    return { prints, passages };
  }

  #recognise(
    batch: InboundBatch,
    pipelines: readonly CompiledPipeline[],
  ): InboundBatch["passages"] {
    const left = this.#left;
    const prints = printsOf(batch.view.serialized(), batch.count);
    const from = this.#next ?? startIn(left, prints[0]!, pipelines);
    const other = from < 0
      ? 0
      : prints.findIndex((print, at) => print !== left.prints[from + at]);
    const count = other < 0 ? batch.count : other;
    this.#next = from + count;
    if (other >= 0) this.#left = none;
    return count > 0 ? left.passages.slice(from, from + count) : undefined;
  }

  #fill(stretch: Stretch, batch: InboundBatch): void {
    const { count, outcomes } = batch;
    const passages = Array.from(
      { length: count },
      (_, at) =>
        outcomes[at] === Outcome.Accepted ? "settled" : batch.passages?.[at],
    );
    stretch.prints = printsOf(batch.view.serialized(), count);
    stretch.passages = passages;
    const own = new Map<number, Set<string>>();
    const isWhole = this.#receipts!.forEach(batch, (giver, place, marks) => {
      const before = passages[place];
      if (before === "settled" || giver.isUnrouted) return;
      passages[place] = own.getOrInsertComputed(place, () => new Set(before))
        .add(receiptText(giver, marks));
    });
    stretch.isCut ||= !isWhole;
  }

  /** Keeps the list as short as the number of open batches. */
  #joinAt(at: number): void {
    const stretches = this.#stretches;
    for (const index of [at, at - 1]) {
      const [first, second] = [stretches[index], stretches[index + 1]];
      if (!first || !second || first.batch || second.batch) continue;
      for (const print of second.prints) first.prints.push(print);
      for (const passage of second.passages) first.passages.push(passage);
      first.isCut ||= second.isCut;
      stretches.splice(index + 1, 1);
    }
  }
}

/** The index of the first record of a read, or -1 if nothing may be skipped. */
function startIn(
  { prints, passages }: PassedRecords,
  first: number,
  pipelines: readonly CompiledPipeline[],
): number {
  const names = new Set(pipelines.flatMap(placesIn).map(stageName));
  const receipts = new Set(passages).values()
    .flatMap((it) => it === undefined || it === "settled" ? [] : it);
  // A stage with another name would get some records again, and not the later ones.
  if (receipts.some((it) => !names.has(stageNameIn(it)))) return -1;
  const at = prints.indexOf(first);
  return at === prints.lastIndexOf(first) ? at : -1;
}

function hasMirror({ stages }: CompiledPipeline): boolean {
  return stages.some(({ stopsAtFailure }) => stopsAtFailure);
}

function hasRefusal({ fresh, freshCount, outcomes }: InboundBatch): boolean {
  for (let n = 0; n < freshCount; n++) {
    if (outcomes[fresh[n]!] !== Outcome.Accepted) return true;
  }
  return false;
}
