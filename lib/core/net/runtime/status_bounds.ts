/**
 * Shortens the text and the details of an error, so that every gRPC client can read them. They are
 * sent as metadata. Clients in Python, C++ and Java accept 8 KiB of it. Above that, the caller gets
 * neither the code nor the reason.
 */
import type { FieldViolation } from "../../../base/errors.ts";
import type { Related } from "../../../../proto/messages/common.ts";

/** Size of an error's text and details when sent. The rest is cut and counted. */
export const statusBytesMax = 4 * 1024;

/** An error without its code. */
export interface StatusText {
  readonly message: string;
  readonly details: readonly FieldViolation[];
  readonly retryDelayMs?: number | undefined;
  readonly related?: readonly Related[];
}

/** Bytes added to each violation, and to all of them together. */
const violationOverhead = 12;
const detailsOverhead = 128;
/** Bytes of an entry of related names, without the names. */
const relatedOverhead = 128;

/** Shortens the text and the details until they fit, and adds how much is missing. */
export function boundedStatus(
  { message, details, retryDelayMs, related = [] }: StatusText,
): StatusText {
  const hasDetails = details.length + related.length > 0 ||
    retryDelayMs !== undefined;
  // With details, the text is sent twice, because clients check that both are equal.
  const text = shortened(
    message.toWellFormed(),
    hasDetails ? statusBytesMax / 2 : statusBytesMax,
    hasDetails ? textBytes : escapedBytes,
  );
  if (!hasDetails) return { message: text, details };
  const leftBytes = statusBytesMax - textBytes(text) - detailsOverhead;
  const namesBytes = relatedBytes(related);
  // A command with only some of its names would do something else.
  if (namesBytes === 0 || namesBytes > leftBytes) {
    return { message: text, details: fitting(details, leftBytes) };
  }
  const fitted = fitting(details, leftBytes - namesBytes);
  return { message: text, details: fitted, related };
}

/** As many `details` as fit into `bytesMax`, and the number of the others. */
function fitting(
  details: readonly FieldViolation[],
  bytesMax: number,
): readonly FieldViolation[] {
  let left = bytesMax;
  const fits = details.findIndex((each) => (left -= violationBytes(each)) < 0);
  if (fits < 0) return details;
  if (fits > 0) return [...details.slice(0, fits), more(details.length - fits)];
  const [{ field, description }] = details as [FieldViolation];
  const half = bytesMax / 2 - violationOverhead;
  const first = {
    field: shortened(field, half, encodedBytes),
    description: shortened(description, half, encodedBytes),
  };
  return details.length === 1 ? [first] : [first, more(details.length - 1)];
}

function more(count: number): FieldViolation {
  return { field: "", description: `and ${count} more` };
}

/** The beginning of `text` that fits into `bytesMax`, with the number of missing characters. */
function shortened(
  text: string,
  bytesMax: number,
  sizeOf: (text: string) => number,
): string {
  if (text.length <= bytesMax && sizeOf(text) <= bytesMax) return text;
  const note = (length: number): string =>
    `… and ${text.length - length} more characters`;
  let left = bytesMax - sizeOf(note(0));
  let length = 0;
  for (const character of text) {
    left -= sizeOf(character);
    if (left < 0) break;
    length += character.length;
  }
  return text.slice(0, length) + note(length);
}

function relatedBytes(related: readonly Related[]): number {
  // Each name has a tag and a length.
  const names = related.flatMap(({ names }) => names).map((it) => `..${it}`);
  return encodedBytes(names.join("")) + related.length * relatedOverhead;
}

function violationBytes({ field, description }: FieldViolation): number {
  return encodedBytes(field) + encodedBytes(description) + violationOverhead;
}

/** Bytes of a text in `grpc-message` and in the details together. */
function textBytes(text: string): number {
  return escapedBytes(text) + encodedBytes(text);
}

/** Bytes of a text in `grpc-message`, where most characters are escaped. */
function escapedBytes(text: string): number {
  return encodeURI(text).length;
}

/** Bytes of a text in the details, which are sent as base64. */
function encodedBytes(text: string): number {
  return new TextEncoder().encode(text).length * 4 / 3;
}
