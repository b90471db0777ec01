/**
 * The JSON reader of functions, conditions and sinks. `JSON.parse` builds the value. The caller gets
 * the text of each number whose digits a double may not give back, and decides what it becomes.
 */
import { messageOf } from "../../../base/errors.ts";
import type { JsonMembers } from "./json_members.ts";
import {
  type Holder,
  JsonFlag,
  type JsonSource,
  scanJson,
  surplusBytes,
} from "./json_scan.ts";

/** Returns the value for an odd number (see `JsonFlag`), which becomes `holder[name]`. */
export type NumberReader = (
  text: string,
  holder: Holder,
  name: string | number,
) => unknown;

/** While a text is parsed, this number plus n stands for its nth odd number. No other is as large. */
const firstMark = 1e15;
/** The scan has checked the bytes, and a decoder that is not fatal takes half the time. */
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** Parses a range of bytes. Undefined if it is not JSON. `members` gets the results of the scan. */
export function readJson(
  { bytes, view }: JsonSource,
  start: number,
  end: number,
  readNumber: NumberReader,
  members?: JsonMembers,
): unknown {
  const odd: number[] = [];
  const flags = scanJson(view, start, end, members, odd);
  if (members) members.flags = flags;
  if (flags === 0) return undefined;
  const text = members?.take(view, start, end) ??
    decoder.decode(bytes.subarray(start, end));
  if (odd.length === 0) {
    return members?.read(text, view, start) ?? JSON.parse(text);
  }
  const numbers: string[] = [];
  let marked = "";
  let done = 0;
  for (
    let i = 0, at = start, to = 0;
    i < odd.length;
    at = odd[i + 1]!, i += 2
  ) {
    const from = to + odd[i]! - at -
      (flags & JsonFlag.NonAscii ? surplusBytes(view, at, odd[i]!) : 0);
    const number = text.slice(from, to = from + odd[i + 1]! - odd[i]!);
    // Most long numbers are doubles that a program has printed.
    if (
      number.length > 15 && Math.abs(+number) < firstMark &&
      `${+number}` === number
    ) continue;
    marked += text.slice(done, from) + (firstMark + numbers.length);
    numbers.push(number);
    done = to;
  }
  const root = { "": JSON.parse(marked + text.slice(done)) };
  eachNumber(root, (value, holder, name) => {
    if (value < firstMark) return;
    holder[name] = readNumber(numbers[value - firstMark]!, holder, name);
  });
  return root[""];
}

/** Visits the numbers in a result of `JSON.parse`, at any depth. */
export function eachNumber(
  root: Holder,
  visit: (value: number, holder: Holder, name: string | number) => void,
): void {
  const open = [root];
  const step = (
    value: unknown,
    holder: Holder,
    name: string | number,
  ): void => {
    if (typeof value === "number") visit(value, holder, name);
    else if (typeof value === "object" && value) open.push(value as Holder);
  };
  for (let holder; (holder = open.pop());) {
    if (Array.isArray(holder)) {
      for (let i = 0; i < holder.length; i++) step(holder[i], holder, i);
    } else for (const name in holder) step(holder[name], holder, name);
  }
}

/** Why a text is not JSON, in the words of `JSON.parse`. */
export function syntaxFault(text: string): string | undefined {
  try {
    JSON.parse(text);
  } catch (error) {
    return messageOf(error);
  }
}
