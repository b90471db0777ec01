// Pure: no I/O, no clock, no randomness.
/**
 * The stored form of passed records: a line of JSON, and then 8 bytes for each record. These are its print in 6 bytes,
 * and the number of its passage in 2. Number 0 means none, and those from 2 on count in `passages`. Release 0.3.0
 * wrote 1 for a settled record.
 */
import type { PassedRecords } from "../flow/acks/trail_rounds.ts";
import { type Passage, settled } from "../flow/dues/passage.ts";

/** Records that the cluster stores for the next read of a partition, and the size of their passages. Later records come again. */
export const passedRecordsMax = 115_000;
const passagesBytesMax = 100_000;
const recordBytes = 8;
const newline = 0x0a;

interface Head {
  /** Names the stored cursor to which the records belong. */
  readonly mark: string;
  readonly passages: readonly (readonly string[])[];
}

export function encodePassed(
  mark: string,
  { prints, passages }: PassedRecords,
): Uint8Array {
  const encoder = new TextEncoder();
  const body = new DataView(
    new ArrayBuffer(Math.min(prints.length, passedRecordsMax) * recordBytes),
  );
  /** By the JSON of a passage. */
  const numbers = new Map<string, number>();
  const texts = new Map<Passage, string>();
  let length = 0, headBytes = 0;
  for (let at = 0; length < body.byteLength; at++, length += recordBytes) {
    const passage = passages[at];
    let number = 0;
    if (passage !== undefined) {
      const json = texts.getOrInsertComputed(passage, jsonOf);
      if (!numbers.has(json)) headBytes += encoder.encode(json).length + 1;
      if (headBytes > passagesBytesMax) break;
      number = numbers.getOrInsert(json, numbers.size + 2);
    }
    body.setUint16(length, Math.floor(prints[at]! / 2 ** 32));
    body.setUint32(length + 2, prints[at]! >>> 0);
    body.setUint16(length + 6, number);
  }
  const head: Head = {
    mark,
    passages: Array.from(numbers.keys(), (json) => JSON.parse(json)),
  };
  const line = encoder.encode(`${JSON.stringify(head)}\n`);
  const bytes = new Uint8Array(line.length + length);
  bytes.set(line);
  bytes.set(new Uint8Array(body.buffer, 0, length), line.length);
  return bytes;
}

function jsonOf(passage: Passage): string {
  return JSON.stringify([...passage].sort());
}

/** Undefined if the records belong to another cursor. */
export function decodePassed(
  bytes: Uint8Array,
  mark: string,
): PassedRecords | undefined {
  const start = bytes.indexOf(newline) + 1;
  const head: Head = JSON.parse(
    new TextDecoder().decode(bytes.subarray(0, start)),
  );
  if (head.mark !== mark) return undefined;
  const known: (Passage | undefined)[] = [undefined, settled];
  for (const notes of head.passages) known.push(new Set(notes));
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const prints: number[] = [], passages: (Passage | undefined)[] = [];
  for (let at = start; at < bytes.length; at += recordBytes) {
    prints.push(view.getUint16(at) * 2 ** 32 + view.getUint32(at + 2));
    passages.push(known[view.getUint16(at + 6)]);
  }
  return { prints, passages };
}
