/**
 * Finds the updates after which a target that replaces by a key would have a row under its old key too.
 *
 *   the source's key         the target's key     result
 *   {"id":1} -> {"id":2}     2, or {"id":2}       refused, because row 1 would stay
 *   {"id":1} -> {"id":2}     "ada@example.com"    written, because it replaces the old row
 *   {"id":1} -> {"id":2}     2 and a time         written, because the target keeps a history
 */
import { Code, ConveyorError } from "../../../base/errors.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";
import {
  newKeyEntry,
  oldKeyEntry,
} from "../../../core/records/removal_marks.ts";

/** Saves a look at the metadata of each update. */
const mayHaveKeys = new WeakMap<BatchView, boolean>();

/** `targetKey` gives the key of record `i` in the target's table. */
export function refuseKeyUpdate(
  batch: BatchView,
  i: number,
  target: string,
  targetKey: (batch: BatchView, i: number) => readonly unknown[],
): void {
  if (!batch.recordType(i).endsWith(".update")) return;
  if (!mayHaveKeys.has(batch)) {
    mayHaveKeys.set(batch, batch.mayHaveMetadata(oldKeyEntry));
  }
  if (!mayHaveKeys.get(batch)) return;
  const { [oldKeyEntry]: oldKey, [newKeyEntry]: newKey } = batch.metadata(i);
  if (!oldKey || !newKey) return;
  const before = valuesOf(oldKey), after = valuesOf(newKey);
  // Two columns of a key can have the same value.
  const places: number[] = [];
  for (const text of targetKey(batch, i).map(textOf)) {
    places.push(after.findIndex((it, n) => it === text && !places.includes(n)));
  }
  if (places.includes(-1) || places.every((n) => before[n] === after[n])) {
    return;
  }
  throw new ConveyorError(
    Code.InvalidArgument,
    `The record changes the key ${oldKey} to ${newKey}, and the sink does not delete the old row of ${target}. ` +
      "Change the row there, or use a mirror. To keep both rows, let a function return another recordType",
  );
}

/** The whole key, and the text of each of its values. Any client can send such metadata, so it may be no JSON. */
function valuesOf(key: string): readonly string[] {
  const keepDigits = (_: string, value: unknown, at?: { source: string }) =>
    typeof value === "number" ? at!.source : value;
  try {
    return [key, ...Object.values(JSON.parse(key, keepDigits)).map(textOf)];
  } catch {
    return [];
  }
}

function textOf(value: unknown): string {
  return typeof value === "string" ? value : JSON.stringify(value);
}
