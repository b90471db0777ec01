/**
 * Reads dead letters from the KV. A call of the KV costs as much as ten values, so neighbours share a call.
 * Take the small dead letters a to z, and a read of a, b, d and z:
 *
 *   One call reads the heads from a to d, and c is ignored. If b and d are large, a second call reads their parts.
 *   z is too far away, and gets its own call.
 *   b was replaced between the two calls, so its parts are missing. It is read again, alone.
 *
 * A dead letter is reported as damaged only if it still exists and cannot be read.
 */
import { messageOf } from "../../base/errors.ts";
import type { Scheduler } from "../../base/scheduler.ts";
import type { ErasingKv } from "./erasing_kv.ts";
import type { KeptLetter } from "./letter.ts";
import type { IndexedLetter, LetterIndex } from "./letter_index.ts";
import {
  decodeHead,
  decodePart,
  headKey,
  joinParts,
  partKey,
  type StoredHead,
} from "./letter_record.ts";
import { splitRecords } from "./letter_source.ts";
import { bytesOf, RecordError } from "../cluster/store/record.ts";
import { StorageError } from "../cluster/store/storage_error.ts";
import type { LetterWriter } from "./letter_writer.ts";

/** Dead letters that are read from the disk at a time, and their bytes. A larger one goes alone. */
const letterReadsAtOnce = 125;
const letterReadBytesAtOnce = 1024 * 1024;
/** Bytes of unwanted dead letters that a read takes along between two wanted ones. More would cost more than a further read. */
const letterGapBytesMax = 4 * 1024;

/** Undefined if the dead letter was deleted meanwhile. An error if it is damaged. */
export type Reading = KeptLetter | undefined | StorageError;

export interface LetterReaderParts {
  readonly kv: Pick<ErasingKv, "range">;
  /** Name of the store in messages. */
  readonly place: string;
  readonly nodeId: number;
  readonly index: Pick<LetterIndex, "get" | "after">;
  readonly scheduler: Scheduler;
  readonly writer: Pick<LetterWriter, "caughtUp">;
}

/** Dead letters that one call reads. */
interface Span {
  readonly letters: IndexedLetter[];
  /** Their number, with the unwanted ones between them. */
  heads: number;
}

/** Returns the value of a key. RecordError if it has none. */
type Values = (key: Deno.KvKey) => Uint8Array;

export class LetterReader {
  readonly #parts: LetterReaderParts;
  readonly #reads: Set<Promise<unknown>> = new Set();

  constructor(parts: LetterReaderParts) {
    this.#parts = parts;
  }

  /** Reads a portion of dead letters. Their ids must ascend. */
  read(letters: readonly IndexedLetter[]): Promise<Reading[]> {
    const spans = spansOf(letters, this.#parts.index);
    const reading = Promise.all(spans.map((span) => this.#readChanging(span)))
      .then((read) => read.flat())
      .finally(() => this.#reads.delete(reading));
    this.#reads.add(reading);
    return reading;
  }

  /** Resolves when all present reads are done. */
  async idle(): Promise<void> {
    await Promise.allSettled(this.#reads);
  }

  async #readChanging(span: Span): Promise<Reading[]> {
    const read = await this.#read(span);
    if (!read.some((each) => each instanceof RecordError)) {
      return read as KeptLetter[];
    }
    return await Promise.all(
      read.map((each, at) =>
        each instanceof RecordError ? this.#readAgain(span.letters[at]!) : each
      ),
    );
  }

  async #readAgain(letter: IndexedLetter): Promise<Reading> {
    const { place, index, scheduler, writer } = this.#parts, { id } = letter;
    let expected = letter, fault: RecordError | undefined;
    for (;;) {
      // A read can see a commit before its writer does. The index is updated a moment after that.
      await writer.caughtUp();
      await new Promise<void>((resolve) => scheduler.soon(resolve));
      const found = index.get(id);
      if (found === undefined) return undefined;
      if (found === expected && fault) {
        const what = `dead letter ${id} ${fault.message}; discard it`;
        return damagedLetters(place, what, fault);
      }
      const [read] = await this.#read({ letters: [found], heads: 1 });
      if (!(read instanceof RecordError)) return read;
      fault = found === expected ? read : undefined;
      expected = found;
    }
  }

  async #read({ letters, heads }: Span): Promise<(KeptLetter | RecordError)[]> {
    const [first, last] = [letters[0]!.id, letters.at(-1)!.id];
    const headValues = await this.#values(headKey(first), headKey(last), heads);
    const stored = letters.map(({ id }) =>
      orFault(() => decodeHead(headValues(headKey(id)), id))
    );
    const keys = stored.flatMap((each) =>
      each instanceof RecordError ? [] : partKeysOf(each)
    );
    const parts = await this.#values(keys[0]!, keys.at(-1)!, keys.length);
    return stored.map((each) =>
      each instanceof RecordError
        ? each
        : orFault(() => letterOf(each, parts, this.#parts.nodeId))
    );
  }

  async #values(
    first: Deno.KvKey,
    last: Deno.KvKey,
    count: number,
  ): Promise<Values> {
    const values = new Map<string, unknown>();
    let fault = "is incomplete";
    try {
      const entries = count > 0
        ? await this.#parts.kv.range(first, last, count)
        : [];
      for (const { key, value } of entries) values.set(key.join(), value);
    } catch (error) {
      fault = `cannot be read: ${messageOf(error)}`;
    }
    return (key) => {
      const value = values.get(key.join());
      if (value === undefined) throw new RecordError(fault);
      return bytesOf(value);
    };
  }
}

function spansOf(
  letters: readonly IndexedLetter[],
  index: LetterReaderParts["index"],
): Span[] {
  const spans: Span[] = [];
  for (let at = 0; at < letters.length;) {
    const span: Span = { letters: [letters[at++]!], heads: 1 };
    spans.push(span);
    let gap = 0, gapBytes = 0;
    for (const { id, bytes } of index.after(span.letters[0]!.id)) {
      const wanted = letters[at];
      if (wanted === undefined || id > wanted.id) break;
      if (id === wanted.id) {
        span.letters.push(letters[at++]!);
        span.heads += gap + 1;
        gap = gapBytes = 0;
      } else if ((gapBytes += bytes) <= letterGapBytesMax) gap++;
      else break;
    }
  }
  return spans;
}

function partKeysOf({ head, body }: StoredHead): Deno.KvKey[] {
  const keys: Deno.KvKey[] = [];
  for (let part = 0; part < body.parts; part++) {
    keys.push(partKey(head.id, body.generation, part));
  }
  return keys;
}

function letterOf(
  stored: StoredHead,
  values: Values,
  nodeId: number,
): KeptLetter {
  const { head, body, inline } = stored;
  const parts = partKeysOf(stored).map((key, part) =>
    decodePart(values(key), head.id, body.generation, part)
  );
  const record = body.parts === 0 ? inline : joinParts(body, parts);
  // A spread that adds fields would cost more than the decoding.
  return Object.assign(head, { nodeId }, splitRecords(record));
}

function orFault<T>(decode: () => T): T | RecordError {
  try {
    return decode();
  } catch (error) {
    if (error instanceof RecordError) return error;
    throw error;
  }
}

/** The dead letters that still exist. Throws if one is damaged. */
export function undamaged(readings: readonly Reading[]): KeptLetter[] {
  const letters: KeptLetter[] = [];
  for (const each of readings) {
    if (each instanceof StorageError) throw each;
    if (each) letters.push(each);
  }
  return letters;
}

/** Groups dead letters that are read at once. */
export function* portions<Letter extends Pick<IndexedLetter, "bytes">>(
  letters: readonly Letter[],
  most = letterReadsAtOnce,
): Generator<readonly Letter[], void, void> {
  let from = 0;
  let bytes = 0;
  for (const [at, letter] of letters.entries()) {
    const full = at - from === most ||
      bytes + letter.bytes > letterReadBytesAtOnce;
    if (at > from && full) {
      yield letters.slice(from, at);
      from = at;
      bytes = 0;
    }
    bytes += letter.bytes;
  }
  if (from < letters.length) yield letters.slice(from);
}

/** The error for dead letters that are damaged. */
export function damagedLetters(
  place: string,
  what: string,
  cause?: unknown,
): StorageError {
  return new StorageError("corrupt", `Cannot use ${place}: ${what}`, cause);
}
