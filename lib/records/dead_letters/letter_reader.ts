/**
 * Reads dead letters from the KV. They may change or be deleted during a read. A dead letter is
 * reported as damaged only if it still exists and cannot be read.
 */
import { messageOf } from "../../base/errors.ts";
import { letterReadBytesAtOnce, letterReadsAtOnce } from "../limits.ts";
import type { Scheduler } from "../../base/scheduler.ts";
import type { ErasingKv } from "./erasing_kv.ts";
import type { LetterHead } from "./letter.ts";
import type { IndexedLetter, LetterIndex } from "./letter_index.ts";
import {
  decodeHead,
  decodePart,
  headKey,
  joinParts,
  partKey,
} from "./letter_record.ts";
import { type LetterRecords, splitRecords } from "./letter_source.ts";
import { bytesOf, RecordError } from "../../metadata/store/record.ts";
import { StorageError } from "../../metadata/store/storage_error.ts";
import type { LetterWriter } from "./letter_writer.ts";

/** A stored dead letter. */
export type ReadLetter = LetterHead & LetterRecords;

export class LetterReader {
  readonly #kv: Pick<ErasingKv, "get">;
  readonly #place: string;
  readonly #index: LetterIndex;
  readonly #scheduler: Scheduler;
  readonly #writer: Pick<LetterWriter, "caughtUp">;
  readonly #reads: Set<Promise<unknown>> = new Set();

  constructor(
    kv: Pick<ErasingKv, "get">,
    place: string,
    index: LetterIndex,
    scheduler: Scheduler,
    writer: Pick<LetterWriter, "caughtUp">,
  ) {
    this.#writer = writer;
    this.#kv = kv;
    this.#place = place;
    this.#index = index;
    this.#scheduler = scheduler;
  }

  /** Reads a dead letter; undefined if it was deleted meanwhile. */
  read(letter: IndexedLetter): Promise<ReadLetter | undefined> {
    const reading = this.#readChanging(letter)
      .finally(() => this.#reads.delete(reading));
    this.#reads.add(reading);
    return reading;
  }

  /** Resolves when all present reads are done. */
  async idle(): Promise<void> {
    await Promise.allSettled(this.#reads);
  }

  async #readChanging(
    letter: IndexedLetter,
  ): Promise<ReadLetter | undefined> {
    const { id } = letter;
    let expected = letter;
    for (let again = false;;) {
      try {
        return await this.#read(id);
      } catch (error) {
        if (!(error instanceof RecordError)) throw error;
        // A read can see a commit before its writer does. The index is updated a moment after that.
        await this.#writer.caughtUp();
        await new Promise<void>((resolve) => this.#scheduler.soon(resolve));
        const found = this.#index.get(id);
        if (found === undefined) return undefined;
        if (found === expected && again) {
          throw damagedLetters(
            this.#place,
            `dead letter ${id} ${error.message}; discard it`,
            error,
          );
        }
        again = found === expected;
        expected = found;
      }
    }
  }

  async #read(id: string): Promise<ReadLetter> {
    const { head, body, inline } = decodeHead(
      await this.#value(headKey(id)),
      id,
    );
    if (body.parts === 0) return { ...head, ...splitRecords(inline) };
    const { generation } = body;
    const parts: Uint8Array[] = [];
    for (let part = 0; part < body.parts; part++) {
      const value = await this.#value(partKey(id, generation, part));
      parts.push(decodePart(value, id, generation, part));
    }
    return { ...head, ...splitRecords(joinParts(body, parts)) };
  }

  async #value(key: Deno.KvKey): Promise<Uint8Array> {
    let value: unknown;
    try {
      ({ value } = await this.#kv.get(key));
    } catch (error) {
      throw new RecordError(`cannot be read: ${messageOf(error)}`);
    }
    if (value === null) throw new RecordError("is incomplete");
    return bytesOf(value);
  }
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
