/**
 * The values of a dead letter in the KV:
 *
 *     ["m", "id"]                      owner and format
 *     ["m", "note"]                    see letter_note.ts
 *     ["d", id]                        the head: everything but the record, or with a small record
 *     ["p", id, generation, part]      a larger record, in parts
 *     ["w", id, generation]            an intent: parts that may have no head, to be deleted at the start
 *
 * Most dead letters take one value, so a commit holds hundreds. The parts of a record have a number
 * that is used only once. So the parts of two records never mix when a dead letter is stored again.
 */
import { kvKeyBytes, kvValueBytesMax } from "../cluster/limits.ts";
import type { LetterWrite } from "./erasing_kv.ts";
import type { LetterHead } from "./letter.ts";
import {
  joinBytes,
  openRecord,
  readInteger,
  RecordError,
  recordKind,
  seal,
  unseal,
} from "../cluster/store/record.ts";

/** A larger record is stored in separate values next to its dead letter. */
export const letterInlineBytesMax = 40_000;

/** Place of a record. */
export interface LetterBody {
  readonly generation: number;
  /** Number of values besides the head; 0 if the head has the record. */
  readonly parts: number;
  readonly bytes: number;
}

/** A decoded head. */
export interface StoredHead {
  readonly head: LetterHead;
  readonly body: LetterBody;
  /** The record, if it is in the head. */
  readonly inline: Uint8Array;
}

const headPrefix = "d";
const partPrefix = "p";
const intentPrefix = "w";
const none = new Uint8Array(0);
/** Bytes of a record in one value. The rest of the value has its numbers. */
const partBytesMax = kvValueBytesMax - 128;
/** Approximate size of a head without its texts and its record. */
const headBytes = 96;

export const headsKey: Deno.KvKey = [headPrefix];
export const intentsKey: Deno.KvKey = [intentPrefix];

export function headKey(id: string): Deno.KvKey {
  return [headPrefix, id];
}

export function partKey(
  id: string,
  generation: number,
  part: number,
): Deno.KvKey {
  return [partPrefix, id, generation, part];
}

function intentKey(id: string, generation: number): Deno.KvKey {
  return [intentPrefix, id, generation];
}

/** Chooses how to store a record of this size. */
export function bodyOf(bytes: number, generation: number): LetterBody {
  const parts = bytes <= letterInlineBytesMax
    ? 0
    : Math.ceil(bytes / partBytesMax);
  return { generation, parts, bytes };
}

/** Approximate bytes of a dead letter in the store. */
export function storedBytes(head: LetterHead, body: LetterBody): number {
  return headBytes + kvKeyBytes * (1 + 2 * body.parts) + body.bytes +
    head.errorMessage.length + head.pipelineId.length + head.stageId.length;
}

/** The writes that store a dead letter, in order. They replace the body `old`. */
export function* keepWrites(
  head: LetterHead,
  body: LetterBody,
  record: Uint8Array,
  old: LetterBody | undefined,
): Generator<LetterWrite, void, void> {
  const { id } = head;
  if (body.parts > 0) yield intent(id, body);
  for (let part = 0; part < body.parts; part++) {
    yield {
      key: partKey(id, body.generation, part),
      value: encodePart(id, body.generation, part, record),
    };
  }
  if (old && old.parts > 0) yield intent(id, old);
  const value = encodeHead(head, body, record);
  yield { key: headKey(id), value, erases: old !== undefined };
  if (body.parts > 0) yield remove(intentKey(id, body.generation));
  if (old) yield* partRemovals(id, old);
}

/** The writes that delete a dead letter, in order. */
export function* removeWrites(
  id: string,
  body: LetterBody,
): Generator<LetterWrite, void, void> {
  if (body.parts > 0) yield intent(id, body);
  yield { ...remove(headKey(id)), erases: true };
  yield* partRemovals(id, body);
}

/** Deletes parts without a head, and their intent. */
export function* partRemovals(
  id: string,
  { generation, parts }: Pick<LetterBody, "generation" | "parts">,
): Generator<LetterWrite, void, void> {
  if (parts === 0) return;
  for (let part = 0; part < parts; part++) {
    yield { ...remove(partKey(id, generation, part)), erases: true };
  }
  yield remove(intentKey(id, generation));
}

/** Deletes only the intent: a head owns the parts. */
export function intentRemoval(id: string, generation: number): LetterWrite {
  return remove(intentKey(id, generation));
}

function intent(id: string, { generation, parts }: LetterBody): LetterWrite {
  const value = seal(
    openRecord(recordKind.letterIntent)
      .string(id).uint64(generation).uint64(parts),
  );
  return { key: intentKey(id, generation), value };
}

function remove(key: Deno.KvKey): LetterWrite {
  return { key, value: undefined };
}

/** Number of parts in an intent. RecordError if it is damaged or misplaced. */
export function decodeIntent(
  sealed: Uint8Array,
  id: string,
  generation: number,
): number {
  return unseal(recordKind.letterIntent, sealed, (read) => {
    checkPlace(read.string() === id && readInteger(read) === generation);
    return readInteger(read);
  });
}

function encodePart(
  id: string,
  generation: number,
  part: number,
  record: Uint8Array,
): Uint8Array {
  const from = part * partBytesMax;
  return seal(
    openRecord(recordKind.letterPart, partBytesMax + 128)
      .string(id).uint64(generation).uint64(part)
      .bytes(record.subarray(from, from + partBytesMax)),
  );
}

/** The bytes of a part. RecordError if it is damaged or misplaced. */
export function decodePart(
  sealed: Uint8Array,
  id: string,
  generation: number,
  part: number,
): Uint8Array {
  return unseal(recordKind.letterPart, sealed, (read) => {
    checkPlace(
      read.string() === id && readInteger(read) === generation &&
        readInteger(read) === part,
    );
    return read.bytes();
  });
}

/** Joins parts to a record. RecordError if it does not match the head. */
export function joinParts(
  { bytes }: LetterBody,
  parts: readonly Uint8Array[],
): Uint8Array {
  const record = joinBytes(parts);
  if (record.length === bytes) return record;
  throw new RecordError(
    `has a record of ${record.length} bytes instead of ${bytes}`,
  );
}

function encodeHead(
  head: LetterHead,
  body: LetterBody,
  record: Uint8Array,
): Uint8Array {
  return seal(
    openRecord(recordKind.letter)
      .string(head.id)
      .string(head.pipelineId)
      .string(head.stageId)
      .string(head.errorCode)
      .string(head.errorMessage)
      .uint64(head.attempts)
      .double(head.firstFailureMs)
      .double(head.lastFailureMs)
      .double(head.expiresAtMs)
      .double(head.lineage)
      .uint64(body.generation)
      .uint64(body.parts)
      .uint64(body.bytes)
      .bytes(body.parts === 0 ? record : none),
  );
}

/** A dead letter as a head that has its record, whatever the size. That is the form of a spare. */
export function encodeWhole(head: LetterHead, record: Uint8Array): Uint8Array {
  const body = { generation: 0, parts: 0, bytes: record.length };
  return encodeHead(head, body, record);
}

/** Decodes the head of the dead letter `id`. RecordError if it is damaged or misplaced. */
export function decodeHead(sealed: Uint8Array, id: string): StoredHead {
  return unseal(recordKind.letter, sealed, (read) => {
    checkPlace(read.string() === id);
    const head: LetterHead = {
      id,
      pipelineId: read.string(),
      stageId: read.string(),
      errorCode: read.string(),
      errorMessage: read.string(),
      attempts: readInteger(read),
      firstFailureMs: read.double(),
      lastFailureMs: read.double(),
      expiresAtMs: read.double(),
      lineage: read.double(),
    };
    const body: LetterBody = {
      generation: readInteger(read),
      parts: readInteger(read),
      bytes: readInteger(read),
    };
    const inline = read.bytes();
    if (body.parts === 0) joinParts(body, [inline]);
    return { head, body, inline };
  });
}

function checkPlace(right: boolean): void {
  if (!right) throw new RecordError("is the value of another key");
}
