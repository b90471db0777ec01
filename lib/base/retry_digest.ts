/** Defines when a record is a retry of another: both have the same idempotency key and the same content. */
import { createHash } from "node:crypto";

/** Metadata that describes one attempt, and not the record: its trace, its signature, and its count. */
const attemptName =
  /^(trace(parent|state)|stripe-signature|(webhook|svix)-(signature|timestamp)|x-slack-(signature|request-timestamp|retry-(num|reason)))$/;
/** The first letters of these names. They spare most names their decoding. */
const attemptLetters = new TextEncoder().encode("tswx");
const decoder = new TextDecoder();

/** True if the name between `start` and `end` is that of such metadata. */
export function namesAttempt(
  bytes: Uint8Array,
  start: number,
  end: number,
): boolean {
  return attemptLetters.includes(bytes[start]!) &&
    attemptName.test(decoder.decode(bytes.subarray(start, end)));
}

/** Equal for two attempts. The order of the metadata does not count. */
export function retryDigest(
  texts: readonly string[],
  fields: readonly (Uint8Array | undefined)[],
  metadata: Iterable<readonly [string, string | undefined]>,
): string {
  const entries = [...metadata]
    .filter(([name]) => !attemptName.test(name))
    .sort(([a], [b]) => a < b ? -1 : 1);
  const lengths = fields.map((bytes) => bytes?.length ?? 0);
  const hash = createHash("sha256");
  hash.update(JSON.stringify([texts, entries, lengths]));
  for (const bytes of fields) if (bytes?.length) hash.update(bytes);
  return hash.digest("base64");
}
