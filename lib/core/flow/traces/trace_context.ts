// Pure: no I/O, no clock, no randomness.
/** Reads and writes the `traceparent` of W3C Trace Context. Ids are in lowercase hex. */
import type { Random } from "../../../base/random.ts";

/** Identifies a span. */
export interface TraceContext {
  readonly traceId: string;
  readonly spanId: string;
}

/** Length of a `traceparent` of version 00. Later versions may have more fields. */
export const traceparentBytes = 55;
const traceIdEnd = 35;
const form =
  /^(?!ff)([\da-f]{2})-(?!0{32})([\da-f]{32})-(?!0{16})([\da-f]{16})-[\da-f]{2}(-|$)/;

/** Undefined if the text is missing or invalid. */
export function parseTraceparent(
  text: string | undefined,
): TraceContext | undefined {
  const found = text && form.exec(text);
  if (!found) return undefined;
  const [, version, traceId, spanId, more] = found;
  if (version === "00" && more) return undefined;
  return { traceId: traceId!, spanId: spanId! };
}

/** The `traceparent` for children of a recorded span. */
export function traceparentOf({ traceId, spanId }: TraceContext): string {
  return `00-${traceId}-${spanId}-01`;
}

/** Reads the flag "sampled" in place. Decoding the text would cost more than routing its record. */
export function isSampled(traceparent: Uint8Array): boolean {
  return (digitAt(traceparent, traceparentBytes - 1) & 1) === 1;
}

/** Reads the random end of the trace id in place, as a number from 0 to below 1. */
export function randomnessOf(traceparent: Uint8Array): number {
  let number = 0;
  for (let at = traceIdEnd - 8; at < traceIdEnd; at++) {
    number = number * 16 + digitAt(traceparent, at);
  }
  return number / 2 ** 32;
}

function digitAt(hex: Uint8Array, at: number): number {
  const code = hex[at]!;
  return (code > 0x39 ? code + 9 : code) & 15;
}

/** An id of a span, which is never zero. Two of them are the id of a trace. */
export function randomId(random: Random): string {
  const word = (): string =>
    (1 + Math.floor(random() * 0xffff_ffff)).toString(16).padStart(8, "0");
  return word() + word();
}
