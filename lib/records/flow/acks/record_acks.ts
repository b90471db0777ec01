/**
 * Writes RecordAck messages for pushing clients and pulled sources. As every record needs one, they
 * are written directly from columns, in one pass.
 */
import { varintSize, type WireWriter } from "../../../../proto/wire_writer.ts";
import type { InboundBatch, Outcome } from "./inbound_batch.ts";
import { type Rejection, rejectionMessage } from "./rejection.ts";

const two32 = 0x1_0000_0000;
/** Largest size of an ack without its texts, with room for the surplus of `putWords`. */
const ackBytesMax = 64;
/**
 * Buffer for acks before they go to the writer. One call of the writer for each field would take
 * three times as long.
 */
const page = new Uint8Array(16_384);
const pageView = new DataView(page.buffer);
const encoder = new TextEncoder();
const noText = new Uint8Array(0);
const noWords: DataView = new DataView(noText.buffer);

/** The records with a new outcome, in the fields of InboundBatch. */
export type KnownOutcomes = Pick<
  InboundBatch,
  "ids" | "fresh" | "freshCount" | "outcomes" | "reasons"
>;

/** Maps an outcome to a status number on the wire. */
export type StatusOf = (outcome: Outcome, reason: Rejection) => number;

/** Writes one RecordAck with this tag for each record with a new outcome. */
export function writeRecordAcks(
  writer: WireWriter,
  tag: number,
  { ids, fresh, freshCount, outcomes, reasons }: KnownOutcomes,
  statusOf: StatusOf = (outcome) => outcome,
  /** A better text for one reason. */
  override?: { readonly reason: Rejection; readonly text: string },
): void {
  const overrideText = override && encoder.encode(override.text);
  let source: string | undefined;
  let name = noText;
  let nameWords = noWords;
  let at = 0;
  for (let n = 0; n < freshCount; n++) {
    const i = fresh[n]!;
    if (ids.sourceIds[i] !== source) {
      source = ids.sourceIds[i]!;
      name = encoder.encode(source);
      nameWords = wordsOf(name);
    }
    const partition = ids.partitions[i]!;
    const high = ids.sequenceHighs[i]!;
    const low = ids.sequenceLows[i]!;
    const hasSequence = high > 0 || low > 0;
    const idSize = fieldSize(name.length) +
      (partition > 0 ? 1 + varintSize(partition) : 0) +
      (hasSequence ? 1 + sequenceSize(high, low) : 0);
    const reason = reasons[i]!;
    const error = reason === 0
      ? noText
      : overrideText && reason === override.reason
      ? overrideText
      : errorOf(reason);
    const room = ackBytesMax + name.length;
    if (at + room > page.length) at = flush(writer, at);
    at = putVarint(at, tag);
    at = putVarint(
      at,
      1 + varintSize(idSize) + idSize + 2 + fieldSize(error.length),
    );
    page[at++] = 0x0a;
    at = putVarint(at, idSize);
    if (name.length > 0) {
      page[at++] = 0x0a;
      at = putVarint(at, name.length);
      at = room > page.length
        ? flush(writer, at, name)
        : putWords(at, nameWords, name.length);
    }
    if (partition > 0) {
      page[at++] = 0x10;
      at = putVarint(at, partition);
    }
    if (hasSequence) {
      page[at++] = 0x18;
      at = putSequence(at, high, low);
    }
    page[at++] = 0x10;
    page[at++] = statusOf(outcomes[i]!, reason);
    if (error.length > 0) {
      page[at++] = 0x1a;
      at = flush(writer, putVarint(at, error.length), error);
    }
  }
  flush(writer, at);
}

/** Moves the buffer up to `at` to the writer, followed by `text`. Returns the new position, 0. */
function flush(
  writer: WireWriter,
  at: number,
  text: Uint8Array = noText,
): number {
  writer.raw(page.subarray(0, at)).raw(text);
  return 0;
}

/**
 * Writes a 32-bit number to the buffer and returns its end. The next functions do the same for
 * other types.
 */
function putVarint(at: number, value: number): number {
  let rest = value;
  for (; rest > 127; rest >>>= 7) page[at++] = rest & 127 | 128;
  page[at++] = rest;
  return at;
}

function putSequence(at: number, high: number, low: number): number {
  for (; high > 0; high >>>= 7) {
    page[at++] = low & 127 | 128;
    low = (low >>> 7 | high << 25) >>> 0;
  }
  return putVarint(at, low);
}

/** Copies eight bytes at a time, which is fastest for short names. The next write overwrites the surplus. */
function putWords(at: number, words: DataView, length: number): number {
  for (let i = 0; i < length; i += 8) {
    pageView.setBigInt64(at + i, words.getBigInt64(i, true), true);
  }
  return at + length;
}

/** A copy of `bytes` that can be read in whole words. */
function wordsOf(bytes: Uint8Array): DataView {
  const words = new Uint8Array(bytes.length + 7);
  words.set(bytes);
  return new DataView(words.buffer);
}

/** Size of a field with its tag and this many bytes; 0 for an empty field. */
function fieldSize(bytes: number): number {
  return bytes > 0 ? 1 + varintSize(bytes) + bytes : 0;
}

const errors: Uint8Array[] = [];

function errorOf(reason: number): Uint8Array {
  return errors[reason] ??= encoder.encode(rejectionMessage(reason));
}

function sequenceSize(high: number, low: number): number {
  if (high === 0) return varintSize(low);
  // The low 28 bits take 4 bytes. The rest is written as a varint.
  const rest = high * 16 + (low >>> 28);
  if (rest < two32) return 4 + varintSize(rest);
  return rest < 2 ** 35 ? 9 : 10;
}
