// Pure: no I/O, no clock, no randomness.
/** Reads and writes the `traceparent` of W3C Trace Context. Ids are in lowercase hex. */
import type { Random } from "../../../base/random.ts";

/** Identifies a span, and says whether its trace is recorded. */
export interface TraceContext {
  readonly traceId: string;
  readonly spanId: string;
  readonly isSampled: boolean;
}

const form =
  /^(?!ff)([\da-f]{2})-(?!0{32})([\da-f]{32})-(?!0{16})([\da-f]{16})-([\da-f]{2})(-|$)/;

/** Undefined if the text is missing or invalid. Versions after 00 may have more fields. */
export function parseTraceparent(
  text: string | undefined,
): TraceContext | undefined {
  const found = text && form.exec(text);
  if (!found) return undefined;
  const [, version, traceId, spanId, flags, more] = found;
  if (version === "00" && more) return undefined;
  const isSampled = (parseInt(flags!, 16) & 1) === 1;
  return { traceId: traceId!, spanId: spanId!, isSampled };
}

/** The `traceparent` for children of a recorded span. */
export function traceparentOf(
  { traceId, spanId }: Omit<TraceContext, "isSampled">,
): string {
  return `00-${traceId}-${spanId}-01`;
}

/** An id of a span, which is never zero. Two of them are the id of a trace. */
export function randomId(random: Random): string {
  const word = (): string =>
    (1 + Math.floor(random() * 0xffff_ffff)).toString(16).padStart(8, "0");
  return word() + word();
}
