// Pure: no I/O, no clock, no randomness.
/**
 * The stored form of passed records: a line of JSON, and then 8 bytes for each record. These are its print in 6 bytes,
 * and the number of its passage in 2. Number 0 means none, and those from 2 on count in `passages`. Release 0.3.0
 * wrote 1 for a settled record.
 */
import type { PassedRecords } from "../flow/acks/trail_rounds.ts";
import { isKnownTo030, type Passage, settled } from "../flow/dues/passage.ts";

/** Records that the cluster stores for the next read of a partition, and the size of their passages. Later records come again. */
export const passedRecordsMax = 115_000;
const passagesBytesMax = 100_000;
const recordBytes = 8;
const newline = 0x0a;
const encoder = new TextEncoder();

interface Head {
  /** Names the stored cursor to which the records belong. */
  readonly mark: string;
  /** The notes of each passage that release 0.3.0 knows. */
  readonly passages: (readonly string[])[];
  /** Its other notes, as indexes in `notes`. */
  readonly more?: (readonly number[])[];
  readonly notes?: readonly string[];
}

/** Gives each passage its number, while the head has room. */
class PassageTable {
  readonly #numbers: Map<Passage, number | undefined> = new Map();
  /** By the JSON of the passage's two lists. */
  readonly #rows: Map<string, number> = new Map();
  readonly #notes: Map<string, number> = new Map();
  #bytes = 0;

  numberOf(passage: Passage): number | undefined {
    return this.#numbers.getOrInsertComputed(passage, () => this.#add(passage));
  }

  headWith(mark: string): Head {
    const rows = Array.from(this.#rows.keys(), (json) => JSON.parse(json));
    const passages = rows.map(([known]) => known);
    const more = rows.map(([, others]) => others);
    return { mark, passages, more, notes: [...this.#notes.keys()] };
  }

  #add(passage: Passage): number | undefined {
    const all = [...passage].sort(),
      others = all.filter((it) => !isKnownTo030(it));
    this.#bytes += bytesOf(others.filter((it) => !this.#notes.has(it)));
    if (this.#bytes > passagesBytesMax) return undefined;
    const row = [
      all.filter(isKnownTo030),
      others.map((it) => this.#notes.getOrInsert(it, this.#notes.size)),
    ];
    const json = JSON.stringify(row);
    if (!this.#rows.has(json)) this.#bytes += bytesOf(row);
    if (this.#bytes > passagesBytesMax) return undefined;
    return this.#rows.getOrInsert(json, this.#rows.size + 2);
  }
}

export function encodePassed(
  mark: string,
  { prints, passages }: PassedRecords,
): Uint8Array {
  const body = new DataView(
    new ArrayBuffer(Math.min(prints.length, passedRecordsMax) * recordBytes),
  );
  const table = new PassageTable();
  let length = 0;
  for (let at = 0; length < body.byteLength; at++, length += recordBytes) {
    const passage = passages[at],
      number = passage ? table.numberOf(passage) : 0;
    if (number === undefined) break;
    body.setUint16(length, Math.floor(prints[at]! / 2 ** 32));
    body.setUint32(length + 2, prints[at]! >>> 0);
    body.setUint16(length + 6, number);
  }
  const head = table.headWith(mark);
  const line = encoder.encode(`${JSON.stringify(head)}\n`);
  const bytes = new Uint8Array(line.length + length);
  bytes.set(line);
  bytes.set(new Uint8Array(body.buffer, 0, length), line.length);
  return bytes;
}

function bytesOf(list: readonly unknown[]): number {
  return list.length === 0 ? 0 : encoder.encode(JSON.stringify(list)).length;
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
  for (const [at, notes] of head.passages.entries()) {
    const others = head.more?.[at]!.map((it) => head.notes![it]!) ?? [];
    known.push(new Set([...notes, ...others]));
  }
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const prints: number[] = [], passages: (Passage | undefined)[] = [];
  for (let at = start; at < bytes.length; at += recordBytes) {
    prints.push(view.getUint16(at) * 2 ** 32 + view.getUint32(at + 2));
    passages.push(known[view.getUint16(at + 6)]);
  }
  return { prints, passages };
}
