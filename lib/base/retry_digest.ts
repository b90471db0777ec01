/**
 * Defines when two attempts are one record: both have the same idempotency key and the same **content**. That is the
 * type, the key, the payload, the event time, and the metadata that does not describe an attempt. The flow, the ports,
 * the client and the buffer all use this definition.
 */
import { createHash } from "node:crypto";
import { crc32cIn } from "./crc32c.ts";

export interface Attempt {
  readonly idempotencyKey: Uint8Array | undefined;
  readonly recordType: string | undefined;
  readonly key: Uint8Array | undefined;
  readonly payload: Uint8Array | undefined;
  /** Serialized. */
  readonly eventTime: Uint8Array | undefined;
  readonly metadata: Iterable<readonly [string, string | undefined]>;
}

/** The value of a delimited field in a serialized record, as a `FieldReader` has it. */
interface FieldValue {
  readonly buf: Uint8Array;
  readonly view: DataView;
  readonly pos: number;
  readonly valueEnd: number;
}

/** The fields of a Record. */
const typeTag = 0x12;
const keyTag = 0x1a;
const payloadTag = 0x22;
const metadataTag = 0x2a;
const eventTimeTag = 0x32;
/** The name in an entry of the metadata. */
const nameTag = 0x0a;

/** Metadata that describes one attempt, and not the record: its trace, its signature, and its count. */
const attemptName =
  /^(trace(parent|state)|stripe-signature|(webhook|svix)-(signature|timestamp)|x-slack-(signature|request-timestamp|retry-(num|reason)))$/;
/** The first letters of these names. They spare most names their decoding. */
const attemptLetters = new TextEncoder().encode("tswx");
const decoder = new TextDecoder();

/** Equal for two attempts of one record with the same `scope`. The order of the metadata does not count. */
export function retryDigest(attempt: Attempt, scope: string = ""): string {
  const { idempotencyKey, recordType = "", key, payload, eventTime } = attempt;
  const fields = [idempotencyKey, key, payload, eventTime];
  const entries = [...attempt.metadata]
    .filter(([name]) => !attemptName.test(name))
    .sort(([a], [b]) => a < b ? -1 : 1);
  const lengths = fields.map((bytes) => bytes?.length ?? 0);
  const hash = createHash("sha256");
  hash.update(JSON.stringify([scope, recordType, entries, lengths]));
  for (const bytes of fields) if (bytes?.length) hash.update(bytes);
  return hash.digest("base64");
}

/** A checksum of one field of a serialized record, or 0 if that is no content. Two attempts have the same sum over their fields. */
export function contentSum(value: FieldValue, tag: number): number {
  const { view, pos, valueEnd } = value;
  const isContent = tag === metadataTag
    ? !namesAttempt(value)
    : tag === payloadTag || tag === typeTag || tag === keyTag ||
      tag === eventTimeTag;
  return isContent && pos < valueEnd ? crc32cIn(view, pos, valueEnd, tag) : 0;
}

/** The names of an attempt are short, so one byte has their length. */
function namesAttempt({ buf, pos }: FieldValue): boolean {
  const start = pos + 2;
  return buf[pos] === nameTag && attemptLetters.includes(buf[start]!) &&
    attemptName.test(
      decoder.decode(buf.subarray(start, start + buf[pos + 1]!)),
    );
}
