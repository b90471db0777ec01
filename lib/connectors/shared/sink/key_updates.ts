/**
 * Decides what the update of a source's key means for a target that replaces by a key.
 *
 *   the source's key         the target's key          result
 *   {"id":1} -> {"id":2}     id: 2, or {"id":2}        the row moves from 1 to 2
 *   {"id":1} -> {"id":2}     mail: "ada@example.com"   written, because it replaces the old row
 *   {"id":1} -> {"id":2}     id: 2 and a time          written, because the target keeps a history
 *   {"id":1} -> {"id":2}     owner: 2, or id: "u2"     blocked, because the target's old key is unknown
 *
 * Such an update is no dead letter. The next update of its row would pass it, and the target would have both rows.
 */
import { ConveyorError } from "../../../base/errors.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import { fieldJson } from "../../../core/records/field.ts";
import { JsonFlag, scanJson } from "../../../core/records/json/json_scan.ts";
import {
  newKeyEntry,
  oldKeyEntry,
} from "../../../core/records/removal_marks.ts";
import { unknownFault } from "./unknown_fault.ts";

/** The sink throws it for the whole batch, so that no later record passes the update. */
export class BlockedKeyUpdate extends ConveyorError {}

/** Both keys are JSON objects. */
export interface KeyUpdate {
  readonly oldKey: string;
  readonly newKey: string;
}

/** A value of a record's key in the target, with the names of its column and its field. */
export interface KeyPart {
  readonly names: readonly string[];
  readonly value: unknown;
}

/** A field of the source's key, or that whole key, which has no name. */
interface SourcePart {
  readonly name?: string;
  readonly before: unknown;
  readonly after: unknown;
}

/** Saves a look at the metadata of each update. */
const mayHaveKeys = new WeakMap<BatchView, boolean>();

/** Undefined unless record `i` changes the key of its source. */
export function keyUpdateOf(
  batch: BatchView,
  i: number,
): KeyUpdate | undefined {
  if (!batch.recordType(i).endsWith(".update")) return undefined;
  if (!mayHaveKeys.has(batch)) {
    mayHaveKeys.set(batch, batch.mayHaveMetadata(oldKeyEntry));
  }
  if (!mayHaveKeys.get(batch)) return undefined;
  const { [oldKeyEntry]: oldKey, [newKeyEntry]: newKey } = batch.metadata(i);
  return oldKey && newKey ? { oldKey, newKey } : undefined;
}

/** The values under which the target has the row. Undefined if the row need not move. */
export function oldValuesOf(
  update: KeyUpdate,
  targetKey: readonly KeyPart[],
): readonly unknown[] | "unknown" | undefined {
  const fields = fieldsOf(update);
  if (fields.length === 0) return undefined;
  const whole: SourcePart = { before: update.oldKey, after: update.newKey };
  const origins = targetKey.map((part) => originsOf(part, fields, whole));
  if (origins.some(({ length }) => length === 0)) return undefined;
  if (origins.flat().every(({ before, after }) => isSame(before, after))) {
    return undefined;
  }
  const parts = origins.map(([first]) => first!);
  const areCertain = parts.every((part, k) =>
    isSame(part.after, targetKey[k]!.value) &&
    (part === whole || hasName(targetKey[k]!, part))
  );
  // Several rows of the source can share a part of their key.
  const areAll = parts.includes(whole) ||
    fields.every((it) => parts.includes(it));
  return areCertain && areAll ? parts.map(({ before }) => before) : "unknown";
}

/** For a sink that moves no rows. `targetKey` gives the key of record `i` in the target. */
export function blockKeyUpdate(
  batch: BatchView,
  i: number,
  target: string,
  targetKey: (batch: BatchView, i: number) => readonly KeyPart[],
): void {
  const update = keyUpdateOf(batch, i);
  if (update && oldValuesOf(update, targetKey(batch, i))) {
    throw unmovedRow(update, target);
  }
}

export function unmovedRow(update: KeyUpdate, target: string): Error {
  return blocked(
    update,
    `and the sink cannot move the old row of ${target}. ` +
      "Delete that row there, and let a function return another recordType for this record",
  );
}

/** The error to throw for a refused record. Undefined unless it changes its key. */
export function refusedUpdate(
  batch: BatchView,
  i: number,
  refusal: Error,
): Error | undefined {
  if (refusal instanceof BlockedKeyUpdate) return refusal;
  const update = keyUpdateOf(batch, i);
  return update &&
    blocked(update, `so later records wait for it: ${refusal.message}`);
}

function blocked({ oldKey, newKey }: KeyUpdate, rest: string): Error {
  return new BlockedKeyUpdate(
    unknownFault,
    `The record changes the key ${oldKey} to ${newKey}, ${rest}`,
  );
}

/** The parts of the source's key that a part of the target's key can come from. */
function originsOf(
  part: KeyPart,
  fields: readonly SourcePart[],
  whole: SourcePart,
): readonly SourcePart[] {
  const named = fields.find((field) => hasName(part, field));
  if (named && isSame(named.after, part.value)) return [named];
  // A key from the old row replaces that row.
  if (named && isSame(named.before, part.value)) return [];
  const equal = [whole, ...fields].filter(({ after }) =>
    isSame(after, part.value)
  );
  return equal.length === 0 && named ? [named] : equal;
}

function hasName({ names }: KeyPart, { name }: SourcePart): boolean {
  return names.some((each) => each.toLowerCase() === name?.toLowerCase());
}

function fieldsOf({ oldKey, newKey }: KeyUpdate): readonly SourcePart[] {
  const before = objectIn(oldKey);
  const fields = Object.entries(objectIn(newKey))
    .map(([name, after]) => ({ name, before: before[name], after }));
  return fields.every((it) => it.before !== undefined) ? fields : [];
}

/** Any client can send such metadata, so it may be no JSON. */
function objectIn(key: string): Record<string, unknown> {
  const json = new ByteWriter().text(key);
  return scanJson(json.view, 0, json.length) & JsonFlag.Object
    ? Object(fieldJson(json, 0, json.length))
    : {};
}

function isSame(a: unknown, b: unknown): boolean {
  return textOf(a) === textOf(b);
}

function textOf(value: unknown): string {
  return typeof value === "string" ? value : JSON.stringify(value);
}
