// Pure: no I/O, no clock, no randomness.
/**
 * Notes what stages have done with a record while its other branches are still in flight. If the record starts again,
 * these notes say what it owes. A record with one branch needs no receipt, because its ack follows at once.
 */
import type { StagePlace } from "../../topology/places.ts";
import type { RecordBuffer } from "../record_buffer.ts";
import type { InboundBatch } from "./inbound_batch.ts";
import { printOf } from "./record_print.ts";

/** Parts of split records whose content a flow remembers for an edit. Further ones would come again. Each takes 16 bytes. */
export const partPrintsMax = 500_000;

/** A sink that has confirmed records, or a stage that has stored them as dead letters. */
export interface Giver extends StagePlace {
  /** True for all dead letters. */
  readonly isLetter?: boolean;
  /** True for the dead letters of records that had passed the stage, and that its routes did not take. */
  readonly isUnrouted: boolean;
}

/** A mark from 0 on says that the stage has the whole record, and is the lineage of the path that has brought it. */
export const Mark = {
  /** The stage has a part. Only its content tells which, because a service can return its parts in another order. */
  Part: -1,
  /** A filter or a condition has kept a part from the stage, or from all stages behind it. */
  Kept: -2,
  /** The sink still lacked something of the record when an edit took that away from it. */
  Owed: -3,
} as const;

/** A mark from here down is `Part`, with the print of the part's content. */
const firstPrintMark = -4;

export interface Receipt {
  readonly giver: Giver;
  readonly mark: number;
  /** Of the parts, as far as they are known. Equal parts have one entry each. */
  readonly prints: number[];
}

/** Notes a mark for the record at a place of a batch. */
export type WriteReceipt = (place: number, mark: number) => void;

export class Receipts {
  /** Each receipt has two numbers: the place in the batch, and the mark. */
  readonly #rows: Map<InboundBatch, Map<Giver, number[]>> = new Map();
  readonly #prints: Map<InboundBatch, number> = new Map();
  #printCount = 0;

  writerOf(batch: InboundBatch, giver: Giver): WriteReceipt {
    const rows = this.#rows
      .getOrInsertComputed(batch, () => new Map<Giver, number[]>())
      .getOrInsertComputed(giver, () => []);
    return (place, given) => {
      const isPrint = given <= firstPrintMark;
      if (isPrint && this.#takeRoom(batch)) return void rows.push(place, given);
      const mark = isPrint ? Mark.Part : given, { length } = rows;
      if (length > 0 && rows[length - 2] === place) {
        if (rows[length - 1] === mark) return;
      }
      rows.push(place, mark);
    };
  }

  /** By the place of the record. No two have the same giver and mark. */
  of(batch: InboundBatch): readonly (readonly Receipt[] | undefined)[] {
    const all: Receipt[][] = [];
    for (const [giver, rows] of this.#rows.get(batch) ?? []) {
      for (let at = 0; at < rows.length; at += 2) {
        const own = all[rows[at]!] ??= [], given = rows[at + 1]!;
        const mark = given <= firstPrintMark ? Mark.Part : given;
        let receipt = own.find((it) => it.giver === giver && it.mark === mark);
        if (!receipt) own.push(receipt = { giver, mark, prints: [] });
        if (given !== mark) receipt.prints.push(firstPrintMark - given);
      }
    }
    return all;
  }

  /** Call this when all records of the batch have their acks. */
  forget(batch: InboundBatch): void {
    if (this.#rows.size === 0) return;
    this.#printCount -= this.#prints.get(batch) ?? 0;
    this.#prints.delete(batch);
    this.#rows.delete(batch);
  }

  #takeRoom(batch: InboundBatch): boolean {
    if (this.#printCount >= partPrintsMax) return false;
    this.#printCount++;
    this.#prints.set(batch, (this.#prints.get(batch) ?? 0) + 1);
    return true;
  }
}

/** The mark for a stage that has record `i`. */
export function markOf(buffer: RecordBuffer, i: number): number {
  return buffer.isPart(i)
    ? firstPrintMark - printOf(buffer.view.serialized(), i)
    : buffer.lineageOf(i);
}
