// Pure: no I/O, no clock, no randomness.
/**
 * Python writes `NaN`, `Infinity` and `-Infinity` as bare words, which JSON does not have. They become texts,
 * as the doubles of the binary formats do.
 */
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import { scanJson } from "../../../core/records/json/json_scan.ts";

/** An escape, a quote, or one of the words at the end of a value. A name is followed by a colon. */
const tokens = /\\.|"|(?:NaN|-?Infinity)(?=\s*(?:[,\]}]|$))/g;

/** The text with quotes around these words. Undefined unless that makes it JSON. */
export function withQuotedNonFinite(text: string): ByteWriter | undefined {
  if (!/NaN|Infinity/.test(text)) return undefined;
  let isInString = false;
  const json = new ByteWriter().text(text.replace(tokens, (token) => {
    if (token === '"') isInString = !isInString;
    return isInString || /^["\\]/.test(token) ? token : `"${token}"`;
  }));
  return scanJson(json.view, 0, json.length) === 0 ? undefined : json;
}
