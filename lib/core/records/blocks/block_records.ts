/** Makes the records that a block stands for. They are those that its source would have made of the same rows. */
import {
  BatchBuilder,
  fieldBytes,
  type FirstId,
  idHead,
  NumberedFields,
  sharedFields,
} from "../batch_builder.ts";
import {
  type Block,
  BlockCells,
  type BlockShape,
  hasPayloads,
  widthOf,
} from "./block.ts";
import { append, type ByteWriter, constant, viewOf } from "../byte_writer.ts";
import { writeCellJson } from "../cell_json.ts";

const nullValue = constant("null");
/** The tags and lengths of a record, its id and its numbers take about this many bytes. */
const framingBytes = 64;

/** `tail` has further serialized fields for each record. The records are added to `batch`. */
export function recordsOf(
  block: Block,
  tail?: Uint8Array,
  batch: BatchBuilder = new BatchBuilder(),
): BatchBuilder {
  const { shape, borders, numbers, count } = block;
  const { columns, key, keyNumbers = 1, numbered } = shape;
  const { recordType = "", metadata = {} } = shape;
  const { labels, keyStart, before, after, fields } = textsOf(shape);
  const numberedFields = numbered === undefined
    ? undefined
    : new NumberedFields({ recordType, metadata }, numbered);
  const { payload, idempotencyKey } = batch;
  const cells = new BlockCells(block), width = widthOf(shape);
  /** The start and the end of each value of the row in `payload`. */
  const places = new Int32Array(2 * columns.length);
  for (let i = 0; i < count; i++) {
    append(payload, before);
    if (hasPayloads(shape)) {
      payload.range(cells.view, borders[i]!, borders[i + 1]!);
    }
    for (let n = 0; n < columns.length; n++) {
      places[2 * n] = writeLabel(payload, labels[n]!, n).length;
      if (!cells.next()) append(payload, nullValue);
      else {
        const { view, start, end } = cells;
        writeCellJson(payload, columns[n]!.form, view, start, end);
      }
      places[2 * n + 1] = payload.length;
    }
    append(payload, after);
    if (key) {
      for (let k = 0; k < key.length; k++) {
        const n = key[k]!;
        writeLabel(batch.key, labels[n]!, k)
          .range(payload.view, places[2 * n]!, places[2 * n + 1]!);
      }
      batch.key.byte(0x7d);
    }
    writeRowKey(idempotencyKey, block, i, keyStart);
    numberedFields?.write(batch.fields, numbers[i * width + keyNumbers]!);
    append(batch.fields, fields);
    if (tail?.length) batch.fields.raw(tail);
    batch.end();
  }
  return batch;
}

/** Appends the idempotency key of row `i`. */
export function writeRowKey(
  out: ByteWriter,
  { shape, numbers }: Block,
  i: number,
  keyStart: DataView = textsOf(shape).keyStart,
): void {
  const { keyNumbers = 1 } = shape, first = i * widthOf(shape);
  append(out, keyStart).decimal(numbers[first]!);
  for (let k = 1; k < keyNumbers; k++) {
    out.byte(0x3a).decimal(numbers[first + k]!);
  }
}

export function asRecords(rows: BatchBuilder | Block): BatchBuilder {
  return rows instanceof BatchBuilder ? rows : recordsOf(rows);
}

/** About the bytes that the record of a row has besides its line. */
export function extraBytesOf(shape: BlockShape): number {
  return textsOf(shape).extraBytes;
}

/**
 * The bytes of the records before each border. They are exact for a block of payloads, so a batch ends at the same
 * row as a batch of records, and chooses the same types.
 */
export function recordBorders(block: Block, first: FirstId): Uint32Array {
  const { count, borders, shape } = block;
  if (hasPayloads(shape)) return exactBorders(block, first);
  const sums = new Uint32Array(count + 1), extra = extraBytesOf(shape);
  for (let i = 1; i <= count; i++) sums[i] = borders[i]! + i * extra;
  return sums;
}

function exactBorders(block: Block, first: FirstId): Uint32Array {
  const { count, borders, numbers, shape } = block;
  const { recordType = "", metadata, keyNumbers = 1, numbered } = shape;
  const { keyStart, fields } = textsOf(shape), width = widthOf(shape);
  const numberedBytes = numbered === undefined
    ? 0
    : sharedFields({ recordType, metadata: { ...metadata, [numbered]: "" } })
      .length;
  const sharedBytes = fields.byteLength + numberedBytes;
  const sharedKeyBytes = keyStart.byteLength + keyNumbers - 1;
  const headBytes = idHead(first).length;
  const sequence = Number(first.sequenceNumber);
  const sums = new Uint32Array(count + 1);
  for (let i = 0; i < count; i++) {
    const at = i * width, keyEnd = at + keyNumbers;
    const keyBytes = sharedKeyBytes + digitsIn(numbers, at, keyEnd);
    const idBytes = headBytes + lengthOf(sequence + i, 128) +
      fieldBytes(keyBytes);
    sums[i + 1] = sums[i]! + fieldBytes(idBytes) +
      fieldBytes(borders[i + 1]! - borders[i]!) + sharedBytes +
      digitsIn(numbers, keyEnd, at + width);
  }
  return sums;
}

function digitsIn(numbers: Float64Array, from: number, to: number): number {
  let digits = 0;
  for (let at = from; at < to; at++) digits += lengthOf(numbers[at]!, 10);
  return digits;
}

/** The digits of an integer. A varint has the base 128. */
function lengthOf(value: number, base: number): number {
  let digits = 1;
  for (let next = base; next <= value; next *= base) digits++;
  return digits;
}

function writeLabel(
  out: ByteWriter,
  label: DataView,
  place: number,
): ByteWriter {
  return append(out.byte(place === 0 ? 0x7b : 0x2c), label);
}

interface Texts {
  /** `"id":` for each column. */
  readonly labels: readonly DataView[];
  readonly keyStart: DataView;
  readonly before: DataView;
  readonly after: DataView;
  /** The serialized fields that follow the numbered ones. */
  readonly fields: DataView;
  readonly extraBytes: number;
}

const known = new WeakMap<BlockShape, Texts>();

function textsOf(shape: BlockShape): Texts {
  let texts = known.get(shape);
  if (texts) return texts;
  const { columns, key = [], around = ["", ""], numbered, eventTime } = shape;
  const labels = columns.map(({ name }) =>
    constant(`${JSON.stringify(name)}:`)
  );
  const time = eventTime &&
    { ...eventTime, seconds: BigInt(eventTime.seconds) };
  const all = sharedFields({ ...shape, key: undefined, eventTime: time });
  const parts = {
    keyStart: constant(shape.keyStart),
    before: constant(around[0]),
    after: constant(hasPayloads(shape) ? "" : `}${around[1]}`),
  };
  const extraBytes = [
    ...labels,
    ...key.flatMap((n) => [labels[n]!, labels[n]!]),
    ...Object.values(parts),
  ].reduce((sum, each) => sum + each.byteLength + 1, all.length + framingBytes);
  const fields = numbered === undefined
    ? all
    : sharedFields({ eventTime: time });
  texts = { ...parts, labels, fields: viewOf(fields), extraBytes };
  known.set(shape, texts);
  return texts;
}
