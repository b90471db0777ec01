/** Tells from the first bytes of a file whether it has another format than its name says. */
import { scanJson } from "../data/json_scan.ts";
import type { ReadOptions } from "./format.ts";
import { LineSplitter } from "./line_splitter.ts";
import { trimmedEnd, trimmedStart } from "./white_space.ts";

/** A line that opens an indented value, or that has one value directly after another. */
const ofStream = /[{[]\s*$|[}\]]\s*[{[]/;

/** True if the first line is a whole value. An array that is alone is a document. */
export function hasJsonLines(start: Uint8Array, options: ReadOptions): boolean {
  let lines = 0, isArray = false, isStream = false;
  const splitter = new LineSplitter(options.encoding, (line) => {
    const { view, start, end } = line.text;
    const from = trimmedStart(view, start, end);
    if (line.line <= options.skip_lines || from === end) return true;
    if (++lines === 1) isArray = view.getUint8(from) === 0x5b;
    isStream = scanJson(view, from, trimmedEnd(view, from, end)) === 0 &&
      (lines === 1 || ofStream.test(line.toString()));
    return !isStream;
  });
  splitter.push(start, false);
  return !isStream && lines > (isArray ? 1 : 0);
}

/** True if the first line has the delimiters of CSV. Earlier versions wrote such `.tsv` files. */
export function hasCsv(start: Uint8Array, options: ReadOptions): boolean {
  let first = "";
  new LineSplitter(options.encoding, (line) => {
    if (line.line > options.skip_lines) first = line.toString();
    return first.trim() === "";
  }).push(start, false);
  return !first.includes("\t") && /[,;|]/.test(first);
}
