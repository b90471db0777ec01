/** Tests the contents of a dead letter: for a text, and for the condition `where`. Both see all that is stored. */
import { RecordView } from "../../../proto/record_view.ts";
import { recordCodec } from "../../../proto/shared_codecs.ts";
import { WireError } from "../../../proto/wire.ts";
import { RecordFilter, type Verdict } from "../topology/record_filter.ts";
import type { KeptLetter } from "./letter.ts";

/** Levels of JSON inside strings of JSON whose escapes a search of dead letters resolves. */
const searchedEscapeLevelsMax = 4;

export type LetterMatch = (letter: KeptLetter) => Verdict;

const decoder = new TextDecoder();
/** A text without such a character is in its normal form. */
const beyondLatin1 = /[\u0100-\uffff]/;
const jsonEscape = /\\(?:u[\da-fA-F]{4}|["\\/bfnrt])/g;

/** An empty `text` or `where` matches all. Throws InvalidArgument if `where` is no condition. */
export function letterMatch(text: string, where: string): LetterMatch {
  const hasText = text === "" ? undefined : textMatch(text);
  const holds = where === "" ? undefined : whereMatch(where);
  return (letter) => (hasText?.(letter) ?? true) && (holds?.(letter) ?? true);
}

function textMatch(text: string): (letter: KeptLetter) => boolean {
  const sought = new RegExp(RegExp.escape(text.normalize()), "iu");
  return (letter) => {
    const { id, errorMessage, firstError = "" } = letter;
    return [id, errorMessage, firstError, ...recordsOf(letter).flatMap(textsOf)]
      .some((each) => contains(each, sought));
  };
}

/** A string of JSON can hold JSON again, so each level of escapes is resolved in turn. */
function contains(text: string, sought: RegExp): boolean {
  for (let level = 0; level <= searchedEscapeLevelsMax; level++) {
    if (sought.test(beyondLatin1.test(text) ? text.normalize() : text)) {
      return true;
    }
    if (!text.includes("\\")) break;
    const plain = text.replace(jsonEscape, (each) => JSON.parse(`"${each}"`));
    if (plain === text) break;
    text = plain;
  }
  return false;
}

/** The fields are read one by one, because the tags and lengths between them can look like text. */
function textsOf(bytes: Uint8Array): string[] {
  try {
    const { id, recordType, key, payload, metadata } = recordCodec.decode(
      bytes,
    );
    return [
      ...[payload, key, id?.idempotencyKey].map((each) => decoder.decode(each)),
      ...Object.entries(metadata).flat(),
      recordType,
      id?.sourceId ?? "",
    ];
  } catch (error) {
    if (error instanceof WireError) return [decoder.decode(bytes)];
    throw error;
  }
}

function whereMatch(where: string): LetterMatch {
  const filter = new RecordFilter(where);
  const view = new RecordView();
  const test = (record: Uint8Array): Verdict => {
    try {
      return filter.test(view.reset(record).addRecord(), 0);
    } catch (error) {
      if (error instanceof WireError) return error.message;
      throw error;
    }
  };
  return (letter) => {
    const verdicts = recordsOf(letter).map(test);
    return verdicts.includes(true) || (verdicts.find(Boolean) ?? false);
  };
}

function recordsOf({ record, sourceRecord }: KeptLetter): Uint8Array[] {
  return sourceRecord ? [record, sourceRecord] : [record];
}
