// Pure: no I/O, no clock, no randomness.
/**
 * What a record from a replaced version owes in the new one.
 *
 * Take `in -> mail` and `in -> split -> book`, and an order of whose three parts book has confirmed the first. A mask
 * is put before both branches, so the order starts again. The edge to mail is closed for it. Book gets all
 * parts, unless one has exactly the content of the confirmed one.
 */
import { coversAll, type JointEdit } from "../../topology/joint_edit.ts";
import {
  isSinkPlace,
  mayReplace,
  nextStages,
  pathsTo,
  placesIn,
  type StagePlace,
  wayDigest,
} from "../../topology/places.ts";
import type { CompiledPipeline } from "../../topology/types.ts";
import type { Giver, Receipt } from "../acks/receipts.ts";
import {
  type Ahead,
  type ClosedEdges,
  type Dues,
  onlyPath,
  type Paths,
} from "./dues.ts";
import { owedAmong, proofsIn, wasKeptFrom } from "./proofs.ts";

/** What a record has behind it, and ahead, in the old versions. */
export interface History {
  readonly receipts: readonly Receipt[];
  readonly ahead: Ahead;
  /** What an earlier edit has closed. That still holds for the branches that stay. */
  readonly closed: ClosedEdges | undefined;
}

/** By the id of a stage and the print of a part: how many such parts the stage has, and has not been offered again. */
export type PartCounts = ReadonlyMap<string, Map<number, number>>;

/** Compares the history of a record with a new version. Records with the same history share it. */
export class Course {
  /** The indexes of the stages that the record passes again. Undefined if it has not begun, or does not start again. */
  readonly way: ReadonlySet<number> | undefined;
  /** The old sinks that have given a receipt, and still lack something of a record that starts again. */
  readonly owedGivers: readonly Giver[];
  /** The indexes of the sinks that have all of the record. */
  readonly #covered: ReadonlySet<number>;
  readonly #uncovered: readonly StagePlace[];
  readonly #after: CompiledPipeline;
  readonly #edit: JointEdit;
  readonly #history: History;
  readonly #owed: readonly StagePlace[];
  readonly #whole: readonly Receipt[];

  constructor(
    after: CompiledPipeline,
    edit: JointEdit,
    history: History,
    way: ReadonlySet<number> | undefined,
  ) {
    const { receipts, ahead } = history, places = placesIn(after);
    const owed = this.#owed = ahead.open.filter(isSinkPlace);
    const { whole, givers } = proofsIn(receipts, ahead.again);
    this.owedGivers = way ? owedAmong(receipts, ahead) : [];
    this.way = way;
    this.#after = after;
    this.#edit = edit;
    this.#history = history;
    this.#whole = whole;
    const isCovered = (place: StagePlace) =>
      givers.some((giver) =>
        edit.standsFor(place, giver, owed) && coversAll(giver, place, owed) &&
        (!wasKeptFrom(receipts, giver) || wayDigest(giver) === wayDigest(place))
      );
    this.#covered = new Set(
      places.filter(isCovered).map(({ stage }) => stage.index),
    );
    this.#uncovered = places.filter((it) => !this.#covered.has(it.stage.index));
  }

  /** The indexes of the stages that the record may reach, and that lack it. */
  get lacking(): ReadonlySet<number> {
    const open = this.#history.ahead.open
      .flatMap((it) =>
        it.pipeline.id === this.#after.id && this.#edit.presentOf(it) || []
      )
      .map(({ stage }) => stage.index);
    return (this.way ?? new Set(open)).difference(this.#covered);
  }

  /** `lacking` is that of all records that move with it. Behind one of them, a sink can need this record again. */
  duesBeside(lacking: ReadonlySet<number>): Dues {
    const { stages } = this.#after;
    const holders = [...this.#covered]
      .filter((at) => lacking.has(at) && mayReplace(stages[at]!))
      .filter((at) =>
        !this.#hasLetter({ pipeline: this.#after, stage: stages[at]! })
      );
    return {
      closed: this.#closed(this.#covered.difference(new Set(holders))),
      taken: this.#paths(false),
      unrouted: this.#paths(true),
      holders: new Set(holders.map((at) => stages[at]!.id)),
    };
  }

  /**
   * The parts that the stages have of a record with these receipts. Only its further parts come to a stage that it
   * does not pass again. So there, `left` counts: what an earlier edit has left.
   */
  partsOf(
    receipts: readonly Receipt[],
    isUnrouted: boolean,
    left: PartCounts | undefined,
  ): PartCounts {
    const all = new Map<string, Map<number, number>>();
    for (const { giver, prints } of receipts) {
      if (giver.isUnrouted !== isUnrouted) continue;
      for (const place of prints.length > 0 ? this.#uncovered : []) {
        if (!this.#edit.standsFor(place, giver, this.#owed)) continue;
        const { id, index } = place.stage;
        if (!this.way?.has(index)) {
          all.set(id, left?.get(id) ?? new Map());
          continue;
        }
        const counts = all.getOrInsert(id, new Map());
        for (const it of prints) counts.set(it, (counts.get(it) ?? 0) + 1);
      }
    }
    return all;
  }

  #hasLetter(place: StagePlace): boolean {
    return this.#whole.some(({ giver }) =>
      giver.isLetter && this.#edit.standsFor(place, giver, this.#owed)
    );
  }

  #paths(isUnrouted: boolean): Paths {
    return new Map(this.#uncovered.map((place) => [
      place.stage.id,
      this.#whole.filter(({ giver }) =>
        giver.isUnrouted === isUnrouted &&
        this.#edit.standsFor(place, giver, this.#owed)
      )
        .map(({ giver, mark }) =>
          pathsTo(giver) > 1 || pathsTo(place) > 1 ? mark : onlyPath
        ),
    ]));
  }

  /** Closes the edges that leave the way, or that lead only to the sinks with these indexes. */
  #closed(sinks: ReadonlySet<number>): ClosedEdges {
    const { way } = this, { stages, order } = this.#after;
    const next = nextStages(this.#after);
    const closed = new Map<string, Set<string>>(), done = new Set(sinks);
    for (const index of order.toReversed()) {
      const { id, selector } = stages[index]!;
      const before = this.#history.closed?.get(id);
      const shut = next[index]!.filter((to) =>
        done.has(to) ||
        (way?.has(index) ? !way.has(to) : before?.has(stages[to]!.id))
      );
      if (shut.length === 0) continue;
      closed.set(id, new Set(shut.map((to) => stages[to]!.id)));
      // A dedupe stage remembers a key only if it sees the record.
      const isDedupe = selector.hosted?.kind === "dedupe";
      if (shut.length === next[index]!.length && !isDedupe) done.add(index);
    }
    return closed;
  }
}
