/**
 * Blocks as one buffer, which moves between the threads of a router without a copy. It never leaves the process.
 * Its first byte is zero, with which no protobuf message begins. Each part has:
 *
 *   six numbers of 32 bits: zero, and the bytes of the five sections
 *   shape (JSON) | first id and tail (JSON) | numbers | borders | lines
 *
 * Each section starts at a multiple of 8. A part of records has only the last one, with a serialized RecordBatch.
 */
import { takeSpare } from "../../../base/byte_pool.ts";
import type { FirstId } from "../batch_builder.ts";
import { Block, type BlockShape } from "./block.ts";
import { recordsOf } from "./block_records.ts";

/** A block in the flow. */
export interface NumberedBlock {
  readonly block: Block;
  readonly first: FirstId;
  /** The serialized fields that the router has added to each record. */
  readonly tail?: Uint8Array | undefined;
}

/** A block, or a serialized RecordBatch. */
export type WirePart = NumberedBlock | Uint8Array;

const headBytes = 24;
/** Shapes that a thread remembers. With more, it forgets all. */
const shapesMax = 64;

const none = new Uint8Array(0);
const encoder = new TextEncoder(), decoder = new TextDecoder();
const shapeTexts = new WeakMap<BlockShape, Uint8Array>();
const shapes = new Map<string, BlockShape>();

export function hasBlocks(message: Uint8Array): boolean {
  return message[0] === 0;
}

export function writeParts(parts: readonly WirePart[]): Uint8Array {
  const all = parts.map(sectionsOf);
  const size = all.flat()
    .reduce((sum, each) => sum + padded(each.length), headBytes * all.length);
  const out = takeSpare(size);
  let at = 0;
  for (const sections of all) {
    new Uint32Array(out.buffer, at, 6)
      .set([0, ...sections.map(({ length }) => length)]);
    at += headBytes;
    for (const section of sections) {
      out.set(section, at);
      at += padded(section.length);
    }
  }
  return out;
}

/** The parts share the memory of the message, which must start at a multiple of 8. */
export function* readParts(message: Uint8Array): Generator<WirePart, void> {
  const { buffer, byteOffset } = message;
  for (let at = 0; at < message.length;) {
    const sizes = new Uint32Array(buffer, byteOffset + at + 4, 5);
    at += headBytes;
    const [shape, place, numbers, borders, lines] = Array.from(
      sizes,
      (size) => {
        const section = message.subarray(at, at + size);
        at += padded(size);
        return section;
      },
    ) as [Uint8Array, Uint8Array, Uint8Array, Uint8Array, Uint8Array];
    if (shape.length === 0) {
      yield lines;
      continue;
    }
    const block = new Block(
      shapeIn(decoder.decode(shape)),
      lines,
      new Uint32Array(buffer, borders.byteOffset, borders.length / 4),
      new Float64Array(buffer, numbers.byteOffset, numbers.length / 8),
    );
    const [sourceId, partition, number, tail] = JSON.parse(
      decoder.decode(place),
    );
    const first = { sourceId, partition, sequenceNumber: BigInt(number) };
    yield { block, first, tail: Uint8Array.fromHex(tail) };
  }
}

export function sliceOf(
  { block, first, tail }: NumberedBlock,
  from: number,
  to: number,
): NumberedBlock {
  const sequenceNumber = first.sequenceNumber + BigInt(from);
  return {
    block: block.slice(from, to),
    first: { ...first, sequenceNumber },
    tail,
  };
}

/** The records of a block as a serialized RecordBatch. */
export function serializedRecords(
  { block, first, tail }: NumberedBlock,
): Uint8Array {
  const batch = recordsOf(block, tail), bytes = batch.serialize(first);
  batch.release();
  return bytes;
}

function sectionsOf(part: WirePart): readonly Uint8Array[] {
  if (part instanceof Uint8Array) return [none, none, none, none, part];
  const { block, first, tail = none } = part, { shape, lines } = block;
  if (!shapeTexts.has(shape)) {
    shapeTexts.set(shape, encoder.encode(JSON.stringify(shape)));
  }
  const { sourceId, partition, sequenceNumber } = first;
  const place = [sourceId, partition, `${sequenceNumber}`, tail.toHex()];
  return [
    shapeTexts.get(shape)!,
    encoder.encode(JSON.stringify(place)),
    bytesOf(block.numbers),
    bytesOf(fromZero(block.borders)),
    lines,
  ];
}

function fromZero(borders: Uint32Array): Uint32Array {
  const start = borders[0]!;
  if (start === 0) return borders;
  const moved = borders.slice();
  for (let i = 0; i < moved.length; i++) moved[i]! -= start;
  return moved;
}

function shapeIn(text: string): BlockShape {
  if (!shapes.has(text)) {
    if (shapes.size >= shapesMax) shapes.clear();
    shapes.set(text, JSON.parse(text));
  }
  return shapes.get(text)!;
}

function bytesOf(array: Uint32Array | Float64Array): Uint8Array {
  return new Uint8Array(array.buffer, array.byteOffset, array.byteLength);
}

function padded(size: number): number {
  return size + 7 & ~7;
}
