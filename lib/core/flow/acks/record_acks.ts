/**
 * Writes RecordAck messages for pushing clients and pulled sources. As every record needs one, they
 * are written directly from columns, in one pass.
 */
import type { RecordIds } from "../../../../proto/record_ids.ts";
import type { WireWriter } from "../../../../proto/wire_writer.ts";
import { type InboundBatch, Outcome } from "./inbound_batch.ts";
import { Rejection, rejectionMessage } from "./rejection.ts";

/** Up to this size of the source id, each length in an ack without an error takes one byte. */
const shortNameBytesMax = 104;
/** Largest size of such an ack, with the bytes that `putShortAck` overwrites after it. */
const shortAckBytesMax = 144;
const pageBytes = 64 * 1024;
/** Buffer for short acks. One call of the writer for each field takes several times as long. */
const page = new Uint8Array(pageBytes);
const pageView = new DataView(page.buffer);
/** The source id of the acks that are being written, if it is short. */
const shortName = new Uint8Array(shortNameBytesMax);
const shortNameView = new DataView(shortName.buffer);
/** conveyor.sidecar.RecordAck.duplicate */
const duplicateTag = 20 << 3;
const encoder = new TextEncoder();
const noText = new Uint8Array(0);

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
  statusOf: StatusOf = sameNumber,
  /** A better text for one reason. */
  override?: { readonly reason: Rejection; readonly text: string },
): void {
  const overrideText = override && encoder.encode(override.text);
  let source: string | undefined;
  let name = noText;
  let isShort = false;
  let at = 0;
  for (let n = 0; n < freshCount; n++) {
    const i = fresh[n]!;
    if (ids.sourceIds[i] !== source) {
      source = ids.sourceIds[i]!;
      name = nameOf(source);
      isShort = tag < 128 && source !== "" && name.length <= shortNameBytesMax;
      if (isShort) shortName.set(name);
    }
    const reason = reasons[i]!;
    const status = statusOf(outcomes[i]!, reason);
    // The acks of sidecars have no status for a duplicate, but a field.
    const isFlagged = outcomes[i] === Outcome.Duplicate &&
      status !== Outcome.Duplicate;
    if (isShort && reason === Rejection.None && !isFlagged) {
      if (at + shortAckBytesMax > pageBytes) at = flush(writer, at);
      at = putShortAck(at, tag, name.length, ids, i, status);
      continue;
    }
    at = flush(writer, at);
    const error = reason === override?.reason ? overrideText! : errorOf(reason);
    writeId(writer.uint32(tag).fork(), name, ids, i);
    writer.uint32(0x10).uint32(status);
    if (error.length > 0) writer.uint32(0x1a).bytes(error);
    if (isFlagged) writer.uint32(duplicateTag).bool(true);
    writer.ldelim();
  }
  flush(writer, at);
}

/** Most acks have the source of the one before. */
let latest = { source: "", name: noText };

function nameOf(source: string): typeof noText {
  if (source !== latest.source) {
    latest = { source, name: encoder.encode(source) };
  }
  return latest.name;
}

function sameNumber(outcome: Outcome): number {
  return outcome;
}

function writeId(
  writer: WireWriter,
  name: Uint8Array,
  ids: RecordIds,
  i: number,
): void {
  const partition = ids.partitions[i]!;
  const sequence = ids.sequence(i);
  writer.uint32(0x0a).fork();
  if (name.length > 0) writer.uint32(0x0a).bytes(name);
  if (partition > 0) writer.uint32(0x10).uint32(partition);
  if (sequence > 0n) writer.uint32(0x18).uint64(sequence);
  writer.ldelim();
}

/** Moves the page up to `at` to the writer. Returns the new position, 0. */
function flush(writer: WireWriter, at: number): number {
  if (at > 0) writer.raw(page.subarray(0, at));
  return 0;
}

/** Writes an ack without an error to the page, with `shortName` as its source. Returns its end. */
function putShortAck(
  start: number,
  tag: number,
  nameBytes: number,
  ids: RecordIds,
  i: number,
  status: number,
): number {
  pageView.setUint16(start + 4, 0x0a | nameBytes << 8, true);
  for (let n = 0; n < nameBytes; n += 8) {
    const bytes = shortNameView.getBigInt64(n, true);
    pageView.setBigInt64(start + 6 + n, bytes, true);
  }
  let at = putNumber(start + 6 + nameBytes, 0x10, 0, ids.partitions[i]! | 0);
  at = putNumber(at, 0x18, ids.sequenceHighs[i]! | 0, ids.sequenceLows[i]! | 0);
  pageView.setUint16(at, 0x10 | status << 8, true);
  // The tags and lengths of the ack and its id come first.
  const size = at - start;
  pageView.setInt32(start, tag | size << 8 | 0x0a << 16 | size - 4 << 24, true);
  return at + 2;
}

/** Writes a field with the two halves of a uint64 to the page, unless it is 0. Returns its end. */
function putNumber(at: number, tag: number, high: number, low: number): number {
  if ((high | low) === 0) return at;
  pageView.setUint8(at++, tag);
  for (; (high | low >>> 7) !== 0; high >>>= 7) {
    pageView.setUint8(at++, low | 128);
    low = low >>> 7 | high << 25;
  }
  pageView.setUint8(at, low);
  return at + 1;
}

const errors: Uint8Array[] = [noText];

function errorOf(reason: Rejection): Uint8Array {
  return errors[reason] ??= encoder.encode(rejectionMessage(reason));
}
