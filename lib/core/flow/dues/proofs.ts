// Pure: no I/O, no clock, no randomness.
/** Decides from the receipts of a record what a stage has of it. Edits, stops and replays ask the same questions. */
import {
  haveSameIds,
  isSameSink,
  isSinkPlace,
  pathsTo,
  placesFrom,
  type StagePlace,
} from "../../topology/places.ts";
import { type Giver, Mark, type Receipt } from "../acks/receipts.ts";
import type { Ahead } from "./dues.ts";

/** The receipts of a record that count. */
export interface Proofs {
  /** Each says that a stage has the whole record from one path. */
  readonly whole: readonly Receipt[];
  /** A sink among these has all of the record once no branch is on the way to it. */
  readonly givers: readonly Giver[];
}

/** `again` are the sinks that need the record again. */
export function proofsIn(
  receipts: readonly Receipt[],
  again: readonly StagePlace[],
): Proofs {
  const isValid = ({ giver }: Receipt) =>
    !again.some((it) => isSameSink(it, giver)) &&
    !receipts.some((it) => it.giver === giver && it.mark === Mark.Owed);
  return {
    whole: receipts.filter((it) =>
      it.mark > Mark.Part && (isValid(it) || pathsTo(it.giver) > 1)
    ),
    givers: receipts.filter((it) => it.mark >= Mark.Part && isValid(it))
      .map(({ giver }) => giver),
  };
}

/** The sinks with a receipt that still lack something of the record. */
export function owedAmong(
  receipts: readonly Receipt[],
  { open, again }: Ahead,
): Giver[] {
  return receipts.filter(({ giver, mark }) => {
    const isAll = mark > Mark.Part && pathsTo(giver) === 1;
    return mark >= Mark.Part && isSinkPlace(giver) &&
      (isAll ? again : open).some((it) => isSameSink(it, giver));
  }).map(({ giver }) => giver);
}

/** True if a filter or a condition has kept a part from the sink. On another way, that part may reach it. */
export function wasKeptFrom(
  receipts: readonly Receipt[],
  sink: StagePlace,
): boolean {
  return receipts.some(({ giver, mark }) =>
    mark === Mark.Kept && placesFrom(giver).some((it) => haveSameIds(it, sink))
  );
}
