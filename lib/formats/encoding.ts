/** Tells from the first bytes of an input whether it is text, and in which encoding. */
import { Buffer } from "node:buffer";
import { binarySampleBytes } from "./limits.ts";

/** A byte order mark overrides `label`. */
export function encodingOf(
  bytes: Uint8Array,
  label: string | undefined,
): string {
  const [first, second] = bytes;
  if (first === 0xff && second === 0xfe) return "utf-16le";
  if (first === 0xfe && second === 0xff) return "utf-16be";
  if (first === 0xef && second === 0xbb) return "utf-8";
  if (label !== undefined) return label;
  // UTF-16 without a mark is often valid UTF-8, so it would be misread without an error.
  if (first && second === 0) return "utf-16le";
  return first === 0 && second ? "utf-16be" : "utf-8";
}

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
  if (name === undefined && !isNoise(sample, label)) return undefined;
  return `it is a binary file${name ? ` (${name})` : ""}; ` +
    "convert it to JSON, CSV or text, or leave it out of the input";
}

/** A text can have invalid bytes or many control characters, but hardly both. */
function isNoise(sample: Uint8Array, label: string | undefined): boolean {
  // A log that was truncated under its writer begins with zeros.
  const text = new TextDecoder(encodingOf(sample, label))
    .decode(sample, { stream: true }).replace(/^\0+/, "");
  const controls = text.match(/[^\P{Cc}\t-\r]/gu)?.length ?? 0;
  return text.includes("\ufffd") && controls >= Math.max(8, text.length / 20);
}

/**
 * A word beyond ASCII, if the bytes look like Windows-1252, in which Excel saves CSV in the West. Other
 * scripts have longer runs of such bytes, and damaged UTF-8 has valid ones too.
 */
export function westernWord(start: Uint8Array): string | undefined {
  if (encodingOf(start, undefined) !== "utf-8") return undefined;
  const text = new TextDecoder("utf-8", { ignoreBOM: true })
    .decode(start, { stream: true });
  const at = text.indexOf("\ufffd");
  if (at < 0 || /[\x80-\ufffc]|\ufffd{3}/.test(text)) return undefined;
  const around = start.subarray(Math.max(0, at - 20), at + 20);
  return /\w*[^\p{ASCII}][\p{L}\d]*/u
    .exec(new TextDecoder("windows-1252").decode(around))?.[0];
}
