// Pure: no I/O, no clock, no randomness.
/**
 * Joins records from any number of views into one message for the next hop. The bytes of each
 * record are copied once and unchanged, into one buffer for the whole message. Neighbours in a
 * source batch are copied together.
 */
import { takeMessage } from "../lib/base/byte_pool.ts";
import type { WriteOptions } from "./messages/sink.ts";
import { varintSize } from "./field_reader.ts";
import { WireWriter } from "./wire_writer.ts";

/** RecordBatch.records */
const recordTag = 0x12;
const none = new Uint8Array(0);
const noneView = viewFrom(none);
/** Bytes that `copyBlocks` copies in one step. */
const blockBytes = 32;
/** Positions in a block copy fit these bits. With that mask, the compiler omits checks for overflow. */
const positionBits = 0x3fff_ffff;
/** Longer runs are copied by the built-in copy. */
const blockCopyBytesMax = 1_024;
/** The field `accepts_not_tried` with the value true. It has the same number in all requests. */
const acceptsNotTriedField = new WireWriter().uint32(20 << 3).bool(true)
  .finish();

/** Serialized records in one buffer; a RecordView is one. */
export interface RecordRanges {
  readonly bytes: Uint8Array;
  /** By record, without tag and length. */
  readonly starts: Uint32Array;
  readonly ends: Uint32Array;
  readonly count: number;
  /** True if the records follow each other in `bytes`, framed as in a RecordBatch. */
  readonly packed: boolean;
  /**
   * Serialized fields that are added after the bytes of every record. Copying is faster if the
   * buffer continues after them.
   */
  readonly tail: Uint8Array;
  /** If it is defined, only its result has the bytes. */
  serialized?(): RecordRanges;
}

export function withBytes(records: RecordRanges): RecordRanges {
  return records.serialized?.() ?? records;
}

/** Records that are neighbours in one view. */
interface Neighbours {
  readonly view: RecordRanges;
  readonly from: number;
  /** One past the last one. */
  to: number;
}

/** Records in the order added. The views must stay unchanged until the message is made. */
export class RecordJoin {
  /** How many records were added. */
  count = 0;
  /** Size of the records in a batch, with their tags and lengths. */
  byteLength = 0;
  readonly #parts: Neighbours[] = [];

  /** Adds record `i` of `view`. */
  add(view: RecordRanges, i: number): this {
    return this.addRange(view, i, i + 1);
  }

  /** Adds all records of `view`. */
  addAll(view: RecordRanges): this {
    return this.addRange(view, 0, view.count);
  }

  /** Adds the records from index `from` to before `to`. */
  addRange(records: RecordRanges, from: number, to: number): this {
    if (from === to) return this;
    const view = withBytes(records);
    this.count += to - from;
    this.byteLength += framedLength(view, from, to);
    const last = this.#parts[this.#parts.length - 1];
    if (last?.view === view && last.to === from) last.to = to;
    else this.#parts.push({ view, from, to });
    return this;
  }

  /** Removes all records, so that the object can be reused. */
  clear(): void {
    this.count = this.byteLength = this.#parts.length = 0;
  }

  /** The records as a serialized conveyor.common.RecordBatch. */
  batch(batchId: string): Uint8Array {
    return this.#message(stringField(0x0a, batchId), none);
  }

  /** The records as a serialized conveyor.transform.ProcessBatchRequest. */
  processRequest(
    transformId: string,
    batchId: string,
    config: Readonly<Record<string, string>> = {},
    acceptsNotTried = false,
  ): Uint8Array {
    const entries = Object.entries(config);
    const last = acceptsNotTried ? acceptsNotTriedField : none;
    if (entries.length === 0) return this.#request(transformId, batchId, last);
    const tail = new WireWriter();
    for (const [key, value] of entries) {
      tail.uint32(0x1a).fork().uint32(0x0a).string(key)
        .uint32(0x12).string(value).ldelim();
    }
    return this.#request(transformId, batchId, tail.raw(last).finish());
  }

  /** The records as a serialized conveyor.sink.WriteBatchRequest. */
  writeRequest(
    sinkId: string,
    batchId: string,
    options: Partial<WriteOptions> = {},
  ): Uint8Array {
    const tail = new WireWriter().uint32(0x1a).fork();
    if (options.requireAck) tail.uint32(0x08).bool(true);
    if (options.timeoutMs) tail.uint32(0x10).uint32(options.timeoutMs);
    if (options.guarantee) tail.uint32(0x18).int32(options.guarantee);
    if (options.acceptsNotTried) tail.raw(acceptsNotTriedField);
    return this.#request(sinkId, batchId, tail.ldelim().finish());
  }

  /** The records as a serialized conveyor.lookup.BatchLookupRequest. */
  lookupRequest(
    lookupId: string,
    keyFields: readonly string[],
    acceptsNotTried = false,
  ): Uint8Array {
    const tail = new WireWriter();
    for (const field of keyFields) tail.uint32(0x1a).string(field);
    if (acceptsNotTried) tail.raw(acceptsNotTriedField);
    return this.#message(stringField(0x0a, lookupId), tail.finish());
  }

  /**
   * The records as a serialized conveyor.sidecar.ReceiveRecordsRequest. It has the lineage of each
   * record, unless all are unchanged since their source.
   */
  receiveRequest(
    to: {
      readonly pipelineId: string;
      readonly stageId: string;
      /** Sidecar that sends. */
      readonly sender: string;
    },
    batchId: string,
    lineages: Float64Array | undefined,
    checksums?: Uint32Array,
  ): Uint8Array {
    const batchHead = stringField(0x0a, batchId);
    const head = new WireWriter().raw(stringField(0x0a, to.pipelineId))
      .raw(stringField(0x12, to.stageId)).raw(stringField(0x1a, to.sender))
      .uint32(0x22).uint32(batchHead.length + this.byteLength).raw(batchHead);
    const tail = new WireWriter();
    if (lineages) tail.raw(packedDoubles(lineages));
    if (checksums) {
      tail.uint32(23 << 3 | 2).fork();
      for (const checksum of checksums) tail.uint32(checksum);
      tail.ldelim();
    }
    return this.#message(head.finish(), tail.finish());
  }

  /**
   * Both requests have the same fields: 1 is the id of the service, 2 the batch, and 3 is in
   * `tail`.
   */
  #request(serviceId: string, batchId: string, tail: Uint8Array): Uint8Array {
    const batchHead = stringField(0x0a, batchId);
    const head = new WireWriter();
    if (serviceId !== "") head.uint32(0x0a).string(serviceId);
    head.uint32(0x12).uint32(batchHead.length + this.byteLength).raw(batchHead);
    return this.#message(head.finish(), tail);
  }

  /** The whole message: `head`, the records, and `tail`. */
  #message(head: Uint8Array, tail: Uint8Array): Uint8Array {
    const message = takeMessage(head.length + this.byteLength + tail.length);
    message.set(head);
    const end = this.#write(message, head.length);
    message.set(tail, end);
    return message;
  }

  /** Writes the records to `message` at `pos`. Returns their end. */
  #write(message: Uint8Array, pos: number): number {
    const target = viewFrom(message);
    let bytes: Uint8Array = none;
    let source = noneView;
    let tail: Uint8Array = none;
    let ending = noneView;
    for (const part of this.#parts) {
      const { view } = part;
      if (view.bytes !== bytes) {
        bytes = view.bytes;
        source = viewFrom(bytes);
      }
      if (view.tail !== tail && view.tail.length > 0) {
        tail = view.tail;
        ending = viewFrom(tail);
      }
      pos = writePart(target, pos, part, source, ending);
    }
    return pos;
  }
}

/** Whether records that are neighbours in `view` can be copied together. */
function isOnePiece({ packed, tail }: RecordRanges): boolean {
  return packed && tail.length === 0;
}

/** Size of the records from one index to before another, with their tags and lengths. */
function framedLength(view: RecordRanges, from: number, to: number): number {
  const { starts, ends, tail } = view;
  if (isOnePiece(view)) {
    const start = starts[from]!;
    return 1 + varintSize(ends[from]! - start) + ends[to - 1]! - start;
  }
  let sum = to - from;
  for (let i = from; i < to; i++) {
    const length = ends[i]! - starts[i]! + tail.length;
    sum += varintSize(length) + length;
  }
  return sum;
}

/**
 * Writes neighbours in one piece if possible. Otherwise it writes the tag and length, the bytes,
 * and the tail of each record. `source` has the bytes of the view, and `ending` its tail. Returns
 * the end of the records.
 */
function writePart(
  target: DataView,
  to: number,
  part: Neighbours,
  source: DataView,
  ending: DataView,
): number {
  const { view, from, to: end } = part;
  const { starts, ends } = view;
  const tailLength = view.tail.length;
  const step = isOnePiece(view) ? end - from : 1;
  // Block copies must end before these positions. Reading `byteLength` is a call, so it is done once.
  const sourceMax = blockEndMax(source);
  const targetMax = tailLength <= blockEndMax(ending) || tailLength === 0
    ? blockEndMax(target)
    : 0;
  let pos = to | 0;
  for (let i = from; i < end; i += step) {
    const start = starts[i]! | 0;
    const length = ends[i + step - 1]! - start | 0;
    target.setUint8(pos++, recordTag);
    let rest = ends[i]! - start + tailLength | 0;
    for (; rest > 127; rest >>>= 7) target.setUint8(pos++, rest | 128);
    target.setUint8(pos++, rest);
    const tailAt = pos + length;
    const hasRoom = tailAt + tailLength <= targetMax;
    if (hasRoom && length <= blockCopyBytesMax && start + length <= sourceMax) {
      copyBlocks(target, pos, source, start, length);
    } else copy(target, pos, source, start, length);
    if (hasRoom) copyBlocks(target, tailAt, ending, 0, tailLength);
    else copy(target, tailAt, ending, 0, tailLength);
    pos = tailAt + tailLength;
  }
  return pos;
}

function blockEndMax(view: DataView): number {
  return Math.min(view.byteLength, positionBits) - blockBytes;
}

function copy(
  target: DataView,
  to: number,
  source: DataView,
  from: number,
  length: number,
): void {
  bytesAt(target, to, length).set(bytesAt(source, from, length));
}

function bytesAt(
  { buffer, byteOffset }: DataView,
  start: number,
  length: number,
): Uint8Array {
  return new Uint8Array(buffer, byteOffset + start, length);
}

/**
 * Copies `length` bytes in whole blocks. The next write overwrites the surplus of the last block.
 * For a few bytes, this is faster than a call of the built-in copy.
 */
function copyBlocks(
  target: DataView,
  to: number,
  source: DataView,
  from: number,
  length: number,
): void {
  for (let i = 0; i < length; i += blockBytes) {
    const a = from + i & positionBits;
    const b = to + i & positionBits;
    const first = source.getBigInt64(a, true);
    const second = source.getBigInt64(a + 8, true);
    const third = source.getBigInt64(a + 16, true);
    const fourth = source.getBigInt64(a + 24, true);
    target.setBigInt64(b, first, true);
    target.setBigInt64(b + 8, second, true);
    target.setBigInt64(b + 16, third, true);
    target.setBigInt64(b + 24, fourth, true);
  }
}

/**
 * The buffer of `bytes`, from the start of `bytes` to the end of the buffer. So `copyBlocks` can
 * read whole blocks.
 */
function viewFrom({ buffer, byteOffset }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset);
}

function stringField(tag: number, text: string): Uint8Array {
  if (text === "") return none;
  return new WireWriter().uint32(tag).string(text).finish();
}

/** Field 20, packed. */
function packedDoubles(values: Float64Array): Uint8Array {
  const size = values.length * 8;
  const head = new WireWriter().uint32(20 << 3 | 2).uint32(size).finish();
  const field = new Uint8Array(head.length + size);
  field.set(head);
  const view = new DataView(field.buffer, head.length);
  values.forEach((value, i) => view.setFloat64(i * 8, value, true));
  return field;
}
