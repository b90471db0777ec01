/** Tells from the first bytes of an input whether it is text. */
import { Buffer } from "node:buffer";
import { optionText } from "../../../base/option_words.ts";
import { decoderFor } from "../../../base/typed_text.ts";
import { binarySampleBytes } from "./limits.ts";

/** Each pattern has a byte that a text does not have there, or is too long to be an accident. */
const signatures: readonly (readonly [string, RegExp])[] = Object.entries({
  "ZIP or Excel": "PK\x03\x04",
  "Parquet": "PAR1\x15",
  "Arrow": "ARROW1\0",
  "Avro": "Obj\x01",
  "SQLite": "SQLite format 3\0",
  "PDF": "%PDF-\\d\\.\\d",
  "PNG": "\x89PNG\r\n",
  "JPEG": "\xff\xd8\xff",
  "gzip": "\x1f\x8b\x08",
  "Zstandard": "\\(\xb5/\xfd",
  "bzip2": "BZh\\d1AY&SY",
  "xz": "\xfd7zXZ\0",
  "LZ4": '\x04"M\x18',
  "7-Zip": "7z\xbc\xaf",
  "UTF-32": "(\xff\xfe\0\0|\0\0\xfe\xff)",
  "tar": ".{256}\0ustar",
}).map(([name, start]) => [name, new RegExp(`^${start}`, "s")]);

/** Says why an input that begins with these bytes has no rows. Returns undefined for a text. */
export function binaryFault(
  start: Uint8Array,
  label: string | undefined,
): string | undefined {
  const sample = start.subarray(0, binarySampleBytes);
  const latin = Buffer.from(sample).toString("latin1");
  if (latin.startsWith("\xd0\xcf\x11\xe0")) {
    return "it is a binary file (.xls, .doc, or a workbook with a password); " +
      "save a workbook as .xlsx without a password, or leave the file out of the input";
  }
  const name = signatures.find(([, pattern]) => pattern.test(latin))?.[0];
  const first = startText(sample.subarray(0, 4), label);
  if (name === undefined && /^\0?[^\0]\0[^\0]/.test(first)) {
    return `its start ${zeroByteFault()}`;
  }
  if (name === undefined && !isNoise(sample, label)) return undefined;
  return `it is a binary file${name ? ` (${name})` : ""}; ` +
    "convert it to JSON, CSV or text, or leave it out of the input";
}

/** A text can have invalid bytes or many control characters, but hardly both. */
function isNoise(sample: Uint8Array, label: string | undefined): boolean {
  // A log that was truncated under its writer begins with zeros.
  const text = startText(sample, label).replace(/^\0+/, "");
  const controls = text.match(/[^\P{Cc}\t-\r]/gu)?.length ?? 0;
  return text.includes("\ufffd") && controls >= Math.max(8, text.length / 20);
}

/** UTF-16 without a byte order mark is often valid UTF-8, so it would be misread without an error. */
export function zeroByteFault(): string {
  return `has a zero byte; if the input is UTF-16, set ${
    optionText("source", "encoding", "utf-16le")
  }`;
}

/** Excel saves "CSV" in the encoding of its region, and the file does not name it. */
export function encodingFault(encoding: string): string {
  if (encoding !== "utf-8") {
    return `is not valid ${encoding}; set ${optionText("source", "encoding")}`;
  }
  const western = optionText("source", "encoding", "windows-1252");
  return `is not valid utf-8; set ${western} for Excel in Western Europe or the Americas, or name another encoding`;
}

/** True if the reason of a dead letter has an `encodingFault`. */
export function blamesEncoding(reason: string): boolean {
  return /\bis not valid \S+; set .*encoding/.test(reason);
}

/** For a look at the first bytes, which can end inside a character. */
export function startText(
  start: Uint8Array,
  label: string | undefined,
): string {
  return decoderFor(start, label, { fatal: false })
    .decode(start, { stream: true });
}
