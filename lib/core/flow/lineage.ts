// Pure: no I/O, no clock, no randomness.
/**
 * Identifies records that were made of the same source record, by the stages that made them and their place among the
 * outputs. A record that is made again after a retry or restart has the same lineage. Idempotency keys rely on this.
 *
 * A lineage is an integer of 53 bits. Two records that one stage made of one record never have the same lineage. The
 * highest bit is set if other outputs have the same idempotency_key.
 */
import type { RecordView } from "../../../proto/record_view.ts";

const highBits = 0x0f_ffff;
const sharesKeyBit = 0x10_0000;
const twoTo32 = 0x1_0000_0000;

/** The lineage of a record that came directly from its source. */
export const sourceLineage = 0;

/** True if other records have the same idempotency_key as a record with this lineage. */
export function sharesKey(lineage: number): boolean {
  return lineage >= sharesKeyBit * twoTo32;
}

/** The lineage of the output at `place` that a stage made of a record. */
export function childLineage(
  parent: number,
  stageHash: number,
  place: number,
  sharing: boolean = sharesKey(parent),
): number {
  const low = parent | 0;
  const high = Math.floor(parent / twoTo32);
  const salted = mixed(low ^ stageHash);
  // Different places always give different values here.
  const childLow = mixed(salted + place | 0) >>> 0;
  const childHigh = mixed(high ^ salted ^ 0x5bd1e995) & highBits;
  return ((sharing ? sharesKeyBit : 0) + childHigh) * twoTo32 + childLow;
}

export function hashOfNames(...names: readonly string[]): number {
  let hash = 0x811c9dc5;
  for (const name of names) {
    for (let i = 0; i < name.length; i++) {
      hash = Math.imul(hash ^ name.charCodeAt(i), 0x01000193);
    }
    hash = Math.imul(hash ^ 0xffff, 0x01000193);
  }
  return mixed(hash);
}

/** The finalizer of MurmurHash3. Different inputs give different results. */
export function mixed(value: number): number {
  let x = value;
  x = Math.imul(x ^ x >>> 16, 0x85ebca6b);
  x = Math.imul(x ^ x >>> 13, 0xc2b2ae35);
  return x ^ x >>> 16;
}

/** The record that the outputs were made of. */
export interface Parent {
  readonly view: RecordView;
  readonly index: number;
  readonly lineage: number;
}

/**
 * Returns a function that tells whether an output has the same idempotency_key as another one. It compares the
 * outputs from `start` to before `end`, and the records that share a key with `parent`. Most transforms copy the id
 * when they split a record. A sink that stores one record for each key would then lose the other parts.
 */
export function sharedKeys(
  { view, index, lineage }: Parent,
  outputs: RecordView,
  start: number,
  end: number,
): (output: number) => boolean {
  const counts = new Map<string, number>();
  if (sharesKey(lineage)) counts.set(view.idempotencyKey(index).toHex(), 1);
  const keys: string[] = [];
  for (let output = start; output < end; output++) {
    const key = outputs.idempotencyKey(output).toHex();
    keys.push(key);
    if (key !== "") counts.set(key, 1 + (counts.get(key) ?? 0));
  }
  return (output) => (counts.get(keys[output - start]!) ?? 0) > 1;
}
