/**
 * Finds the reading of a column whose values have kinds of their own, as in JSON and SQLite. Its strings are
 * judged as cells are, but a string never becomes a number or a boolean.
 *
 *   9.9, "n/a", ""            numbers, with "n/a" and "" for NULL
 *   "31/01/2024", "-"         dates, with a format
 *   "1565", "1570"            text, with a remark
 *   9.9, "55.9"               text, with a warning
 *   "Emma", "Dune", 1984      text, with a remark
 */
import { quote } from "../../../../base/errors.ts";
import { isNumeric } from "../../column_types/data_type.ts";
import type { WrittenRule } from "./given_types.ts";
import {
  asText,
  type ColumnSample,
  isBlank,
  nameOf,
  type Reading,
  text,
  warnedText,
} from "./readings.ts";

export interface ValueSample extends ColumnSample {
  readonly booleans: number;
  /** Objects and arrays. */
  readonly nested: number;
}

/** `ofCells` is the reading that the strings would have as cells. */
export function valueReading(column: ValueSample, ofCells: Reading): Reading {
  const { numbers, booleans, nested } = column, texts = [...column.texts];
  const nulls = texts.filter(isBlank), word = texts.find((it) => !isBlank(it));
  if (numbers > 0 && booleans + nested > 0) {
    const cause = "it has numbers beside booleans, objects or arrays";
    return { ...text, warning: { cause, choices: [asText] } };
  }
  if (nested > 0) return text;
  if (word === undefined) {
    if (numbers > 0 && column.earlier.type?.kind === "string") {
      const cause = "its numbers follow rows with text";
      return { ...text, remark: { cause, choices: [] } };
    }
    if (numbers > 0) return withNulls({ type: { kind: "bigDecimal" } }, nulls);
    if (booleans > 0) return withNulls({ type: { kind: "boolean" } }, nulls);
    return { type: { kind: "null" } };
  }
  const { type, assumed } = ofCells, rule = assumed ?? { type: nameOf(type) };
  const quoted = isNumeric(type)
    ? warnedText(word, "is a number in quotes", [rule, asText])
    : type.kind === "boolean" && booleans > 0
    ? warnedText(word, "is a boolean in quotes", [rule, asText])
    : ofCells;
  if (numbers + booleans > 0) {
    if (quoted.warning) return quoted;
    const isMostlyText = texts.length - nulls.length > numbers + booleans;
    const cause = `${quote(word)} is unlike its ${
      numbers > 0 ? "numbers" : "booleans"
    }`;
    return isMostlyText
      ? { ...text, remark: { cause, choices: [] } }
      : { ...text, warning: { cause, choices: [asText] } };
  }
  if (type.kind === "time") {
    const isPlain = !assumed?.format && nulls.length === 0;
    return isPlain ? { type } : withNulls(ofCells, nulls);
  }
  // A program that puts all its numbers in quotes may mean codes.
  const choices = quoted.warning?.choices.filter(isForNumbers) ?? [];
  if (choices.length === 0) return quoted.warning ? quoted : text;
  const cause = `${quote(word)} has quotes`;
  return { ...text, remark: { cause, choices } };
}

/** The reading after more words that mean NULL. */
export function withNulls(known: Reading, words: readonly string[]): Reading {
  if (words.length === 0) return known;
  const assumed = { type: nameOf(known.type), ...known.assumed, nulls: words };
  return { ...known, assumed };
}

function isForNumbers({ type }: WrittenRule): boolean {
  return type === "integer" || type === "decimal";
}
