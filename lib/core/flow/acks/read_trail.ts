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
import type { StagePlace } from "../../topology/places.ts";
import type { CompiledPipeline } from "../../topology/types.ts";
import { type InboundBatch, Outcome, type Rewound } from "./inbound_batch.ts";
import {
  goalsIn,
  type Passage,
  type Passages,
  settled,
  settledIn,
} from "../dues/passage.ts";
import { inOrder, mapped, withoutHolders } from "../dues/passage_order.ts";
import { ResentKeys } from "../dues/resent_keys.ts";
import type { FindPassages } from "../dues/standings.ts";
import { printsOf } from "./record_print.ts";
import {
  nonePassed as none,
  type PassedRecords,
  type Round,
  startIn,
  withoutSinks,
  withRound,
} from "./trail_rounds.ts";

/** Batches without gaps. `batch` is set while it is open, and then it is the only one. */
interface Stretch {
  batch: InboundBatch | undefined;
  prints: number[];
  passages: (Passage | undefined)[];
  /** True if the later records must come again. */
  isCut: boolean;
  /** The id of the reset that has begun its round. */
  readonly round: number | undefined;
  /** The ids of the only sinks that get its records. */
  readonly chosen: readonly string[] | undefined;
  /** The id of the latest reset for some sinks that came after its records. */
  resetId: number;
}

export class ReadTrail {
  /** The oldest first. */
  readonly #stretches: Stretch[] = [];
  readonly #open: Map<InboundBatch, Stretch> = new Map();
  readonly #resent: ResentKeys = new ResentKeys();
  /** Not shared with other reads, because the dues of a passage have the keys of their read. */
  readonly #nothing: Passage = new Set();
  #findPassages: FindPassages | undefined;
  /** What the last read has left. The records before `#next` have come again. */
  #left: PassedRecords = none;
  #next: number | undefined;
  /** True once a refused record holds the cursor back. */
  #isRefused = false;
  /** Of the latest batch that a rewind has brought. */
  #rewindId: number | undefined;
  /** Of the latest reset for all sinks that has brought a batch. Its round replaces the earlier ones. */
  #wholeRound = 0;
  /** The sinks that a reset has named, each with the id of its latest reset. */
  readonly #resets: Map<string, number> = new Map();
  /** For each sink, the id of the latest reset that has brought it a batch. */
  readonly #served: Map<string, number> = new Map();
  /** The ids of the sinks that skip nothing of `#left`. */
  readonly #reopened: Set<string> = new Set();
  /** Those of the latest batch, and those to which an edit has moved records since. */
  #pipelines: Set<CompiledPipeline> = new Set();

  /** Call this before the first batch. */
  inherit(left: PassedRecords): void {
    this.#left = left;
  }

  /** Notes a new batch, and gives it the passages of its records. `entries` take them. */
  taken(
    batch: InboundBatch,
    findPassages: FindPassages,
    entries: readonly { run: { readonly pipeline: CompiledPipeline } }[],
  ): void {
    const pipelines = entries.map(({ run }) => run.pipeline);
    const isFirst = this.#findPassages === undefined;
    this.#findPassages = findPassages;
    // A mirror drops repeats by itself, and must see whole transactions.
    if (pipelines.some(hasMirror)) return this.#cut(this.#stretches);
    this.#pipelines = new Set(batch.pipelines = pipelines);
    if (isFirst && this.#left !== none) {
      const passages = inOrder(this.#spelled(this.#left.passages), this.#goals);
      this.#left = { prints: this.#left.prints, passages };
    }
    if (batch.rewound) this.#noteRewound(batch.rewound);
    const stretch = {
      batch,
      prints: [],
      passages: [],
      isCut: false,
      round: this.#rewindId,
      chosen: batch.rewound?.sinks,
      resetId: 0,
    };
    this.#stretches.push(stretch);
    this.#open.set(batch, stretch);
    if (this.#left !== none) batch.passages = this.#recognise(batch);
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
    this.#fill([[batch, stretch]]);
    this.#joinAt(stretches.lastIndexOf(stretch));
  }

  /** A reset sends the records again to the sinks with these ids, or to all. Its batches can come before this call. */
  reset({ id, sinks }: Pick<Rewound, "id" | "sinks">): void {
    if (sinks === undefined) {
      return this.#cut(this.#stretches.filter(({ round = 0 }) => round < id));
    }
    for (const stretch of this.#stretches) stretch.resetId = id;
    for (const sink of sinks) {
      this.#resets.set(sink, id);
      this.#reopened.add(sink);
    }
  }

  /** Empty if the next read has nothing to skip. */
  passed(): PassedRecords {
    const all = this.#merged();
    const last = all.passages.findLastIndex((it) => it !== undefined);
    return {
      prints: all.prints.slice(0, last + 1),
      passages: inOrder(all.passages.slice(0, last + 1), this.#goals),
    };
  }

  /** These records must all come again, and so must the later ones until these are settled. */
  #cut(stretches: readonly Stretch[]): void {
    this.#left = none;
    for (const stretch of stretches) stretch.isCut = true;
  }

  /** The stretches that the next read brings again. */
  get #present(): Stretch[] {
    return this.#stretches.filter(({ round = 0 }) => round >= this.#wholeRound);
  }

  #merged(): PassedRecords {
    const stretches = this.#present;
    this.#fill([...this.#open]);
    const [first = [], ...later] = Map.groupBy(stretches, (it) => it.round)
      .values();
    const cut = stretches.findIndex((it) => it.isCut);
    if (cut >= 0 && later.length > 0) return none;
    const own = later.reduce<PassedRecords | undefined>(
      (earlier, it) =>
        earlier && withRound(earlier, this.#roundOf(it), this.#goals),
      this.#roundOf(cut < 0 ? first : first.slice(0, cut)),
    );
    if (own === undefined) return none;
    const from = cut < 0 ? this.#next ?? 0 : Infinity;
    const passedBy = this.#goals.filter((it) => this.#resent.hasAny(it));
    return {
      prints: own.prints.concat(this.#left.prints.slice(from)),
      passages: this.#without(own.passages, this.#unserved)
        .concat(withoutHolders(this.#leftPassages(from), passedBy)),
    };
  }

  get #goals(): StagePlace[] {
    return [...this.#pipelines].flatMap(goalsIn);
  }

  #roundOf(stretches: readonly Stretch[]): Round {
    return {
      prints: stretches.flatMap((it) => it.prints),
      passages: this.#spelled(stretches.flatMap((it) => it.passages)),
      chosen: stretches.flatMap((it) => it.prints.map(() => it.chosen)),
    };
  }

  /** Names the goals of the settled records, so that a later sink is owed these too. */
  #spelled(passages: Passages): Passages {
    const everywhere = settledIn(this.#pipelines);
    return mapped(
      passages,
      (it) =>
        it.isSupersetOf(settled)
          ? it.difference(settled).union(everywhere)
          : it,
    );
  }

  /** The ids of the sinks whose reset covers records of the trail, and has brought them no batch yet. */
  get #unserved(): string[] {
    const resetId = this.#present[0]?.resetId ?? 0;
    return [...this.#resets]
      .filter(([sink, id]) =>
        id <= resetId && id > (this.#served.get(sink) ?? 0)
      )
      .map(([sink]) => sink);
  }

  #noteRewound({ id, sinks }: Rewound): void {
    for (const sink of sinks ?? []) this.#served.set(sink, id);
    if (id !== this.#rewindId && sinks === undefined) this.#wholeRound = id;
    this.#rewindId = id;
  }

  #recognise(batch: InboundBatch): InboundBatch["passages"] {
    const left = this.#left, chosen = batch.rewound?.sinks;
    const prints = printsOf(batch.view.serialized(), batch.count);
    const from = this.#next ?? startIn(left.prints, prints);
    const other = from < 0
      ? 0
      : prints.findIndex((print, at) => print !== left.prints[from + at]);
    const count = other < 0 ? batch.count : other;
    const passages = this.#leftPassages(from, from + count);
    if (from >= 0) this.#next = from + count;
    if (other >= 0) {
      // Another record disturbs the order only at the sinks that get it.
      for (const sink of chosen ?? []) this.#reopened.add(sink);
      if (chosen === undefined) this.#left = none;
    }
    batch.resent = this.#resent;
    // A record that has nothing behind it can still land behind a newer one.
    return count > 0 ? passages.map((it) => it ?? this.#nothing) : undefined;
  }

  #leftPassages(from: number, to?: number): Passages {
    const passages = this.#left.passages.slice(from, to);
    return this.#without(passages, [...this.#reopened]);
  }

  #without(
    passages: Passages,
    ids: readonly string[],
  ): Passages {
    if (ids.length === 0) return passages;
    const goals = this.#goals;
    return mapped(passages, (it) => withoutSinks(it, ids, goals));
  }

  #fill(all: readonly (readonly [InboundBatch, Stretch])[]): void {
    const found = this.#findPassages?.(all.map(([batch]) => batch));
    for (const [at, [batch, stretch]] of all.entries()) {
      const passages = found![at];
      stretch.prints = printsOf(batch.view.serialized(), batch.count);
      stretch.passages = [...passages ?? Array(batch.count)];
      stretch.isCut ||= passages === undefined;
      for (const it of batch.pipelines ?? []) this.#pipelines.add(it);
    }
  }

  /** Keeps the list as short as the number of open batches. */
  #joinAt(at: number): void {
    const stretches = this.#stretches;
    for (const index of [at, at - 1]) {
      const [first, second] = [stretches[index], stretches[index + 1]];
      if (!first || !second || !canJoin(first, second)) continue;
      for (const print of second.prints) first.prints.push(print);
      for (const passage of second.passages) first.passages.push(passage);
      first.isCut ||= second.isCut;
      first.resetId = Math.max(first.resetId, second.resetId);
      stretches.splice(index + 1, 1);
    }
  }
}

function canJoin(first: Stretch, second: Stretch): boolean {
  return !first.batch && !second.batch && first.round === second.round &&
    first.chosen?.join() === second.chosen?.join();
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
