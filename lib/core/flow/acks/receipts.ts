// Pure: no I/O, no clock, no randomness.
/**
 * Notes which stages are done with a record while its other branches are still in flight. If an edit makes the record
 * start again, it skips those stages. A record with one branch needs no receipt, because its ack follows at once.
 */
import type { StagePlace } from "../../topology/places.ts";
import type { InboundBatch } from "./inbound_batch.ts";

/** Confirmed parts of split records that a flow remembers for an edit. Each takes 24 bytes. */
export const partReceiptsMax = 500_000;

/** A sink that has confirmed records, or a stage that has stored them as dead letters. */
export interface Giver extends StagePlace {
  /** True for the dead letters of records that had passed the stage, and that its routes did not take. */
  readonly isUnrouted: boolean;
}

/** What tells a record from the others that were made of the same source record. See `RecordBuffer`. */
export interface Marks {
  readonly part: number;
  readonly lineage: number;
}

/** The receipts that one stage has given for one batch. */
class Book {
  /** The place in the batch, the part and the lineage of each record. */
  readonly rows: number[] = [];
  /** The number of receipts beyond the first of a split record. */
  further = 0;
  /** True if a receipt had no room. */
  isPartial = false;
  /** Made when a record that has started again needs it. */
  index: Set<string> | undefined;
}

const rowLength = 3;

export class Receipts {
  readonly #books: Map<InboundBatch, Map<Giver, Book>> = new Map();
  #furtherCount = 0;

  /** Returns the function that notes a record of the batch. */
  writerOf(
    batch: InboundBatch,
    giver: Giver,
  ): (place: number, part: number, lineage: number) => void {
    const book = this.#books.getOrInsertComputed(
      batch,
      () => new Map<Giver, Book>(),
    )
      .getOrInsertComputed(giver, () => new Book());
    const { rows } = book;
    book.index = undefined;
    return (place, part, lineage) => {
      if (part !== 0 && rows[rows.length - rowLength] === place) {
        if (this.#furtherCount >= partReceiptsMax) {
          book.isPartial = true;
          return;
        }
        this.#furtherCount++;
        book.further++;
      }
      rows.push(place, part, lineage);
    };
  }

  /** The stages that have given a receipt, by the place of the record. */
  giversIn(batch: InboundBatch): readonly (readonly Giver[] | undefined)[] {
    const givers: Giver[][] = [];
    for (const [giver, { rows }] of this.#books.get(batch) ?? []) {
      for (let at = 0; at < rows.length; at += rowLength) {
        const own = givers[rows[at]!] ??= [];
        if (own.at(-1) !== giver) own.push(giver);
      }
    }
    return givers;
  }

  /** Calls `each` for all receipts of the batch. Returns false if some had no room. */
  forEach(
    batch: InboundBatch,
    each: (giver: Giver, place: number, marks: Marks) => void,
  ): boolean {
    let isWhole = true;
    for (const [giver, { rows, isPartial }] of this.#books.get(batch) ?? []) {
      isWhole &&= !isPartial;
      for (let at = 0; at < rows.length; at += rowLength) {
        each(giver, rows[at]!, { part: rows[at + 1]!, lineage: rows[at + 2]! });
      }
    }
    return isWhole;
  }

  /** True if the stage has given a receipt for a record with this mark. */
  has(
    { batch, place }: { readonly batch: InboundBatch; readonly place: number },
    giver: Giver,
    mark: keyof Marks,
    value: number,
  ): boolean {
    const book = this.#books.get(batch)!.get(giver)!;
    book.index ??= indexOf(book.rows);
    return book.index.has(`${place} ${mark} ${value}`);
  }

  /** Call this when all records of the batch have their acks. */
  forget(batch: InboundBatch): void {
    if (this.#books.size === 0) return;
    for (const { further } of this.#books.get(batch)?.values() ?? []) {
      this.#furtherCount -= further;
    }
    this.#books.delete(batch);
  }
}

function indexOf(rows: readonly number[]): Set<string> {
  const index = new Set<string>();
  for (let at = 0; at < rows.length; at += rowLength) {
    index.add(`${rows[at]} part ${rows[at + 1]}`);
    index.add(`${rows[at]} lineage ${rows[at + 2]}`);
  }
  return index;
}
