/** Reads the bytes of one binary value. Each read checks the end, and throws a Misfit there. */
import { type ByteWriter, viewOf } from "../../../core/records/byte_writer.ts";
import { decodedBytesMax, valueDepthMax } from "./limits.ts";
import { Misfit } from "./misfit.ts";

/** A value in the JSON output, and the branch of its Avro union. */
export interface BranchMark {
  readonly at: number;
  readonly name: string;
}

/** Gets the type of a Protobuf message, and the number of a field that the type lacks. */
export type NoteSkipped = (type: string, number: number) => void;

export class ByteReader {
  readonly bytes: Uint8Array;
  readonly view: DataView;
  at = 0;
  end: number;
  /** The length that the JSON output may reach. A few bytes can stand for a huge value. */
  outMax = 0;
  /** The branches that the JSON of the present value does not show. */
  branches: BranchMark[] | undefined;
  noteSkipped: NoteSkipped | undefined;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
    this.view = viewOf(bytes);
    this.end = bytes.length;
  }

  /** Begins a value whose JSON will be appended to `out`. */
  limit(out: ByteWriter): void {
    this.outMax = out.length + decodedBytesMax;
    this.branches = undefined;
  }

  /** Throws if the value is too deep, or if its JSON has no room for `more` bytes. */
  requireRoom(out: ByteWriter, depth: number, more = 0): void {
    if (depth > valueDepthMax) throw tooDeep();
    if (out.length + more <= this.outMax) return;
    throw new Misfit(`is larger than ${decodedBytesMax >> 20} MiB as JSON`);
  }

  /** Moves over some bytes, and returns their start. */
  skip(size: number): number {
    const start = this.at;
    if (!(size >= 0 && size <= this.end - start)) throw cutOff();
    this.at = start + size | 0;
    return start;
  }

  take(size: number): Uint8Array {
    return this.bytes.subarray(this.skip(size), this.at);
  }

  byte(): number {
    if (this.at >= this.end) throw cutOff();
    return this.bytes[this.at++]!;
  }

  /** A zigzag varint of 64 bits. It is a bigint only if a number would round it. */
  long(): number | bigint {
    const start = this.at;
    let byte = this.byte();
    const isNegative = byte & 1;
    let value = (byte & 127) >> 1;
    for (let factor = 64; byte > 127; factor *= 128) {
      if (factor > 2 ** 62) throw tooLong();
      byte = this.byte();
      value += (byte & 127) * factor;
    }
    if (value < Number.MAX_SAFE_INTEGER) return isNegative ? -value - 1 : value;
    this.at = start;
    const zigzag = BigInt(this.varint());
    return zigzag >> 1n ^ -(zigzag & 1n);
  }

  /** A zigzag varint that counts or selects something. */
  count(): number {
    const value = this.long();
    return typeof value === "number" ? value : Number(value);
  }

  /** An unsigned varint of 64 bits. It is a bigint only if a number would round it. */
  varint(): number | bigint {
    const start = this.at;
    let value = 0;
    for (let factor = 1, byte = 128; byte > 127; factor *= 128) {
      if (factor > 2 ** 63) throw tooLong();
      byte = this.byte();
      value += (byte & 127) * factor;
    }
    if (value <= Number.MAX_SAFE_INTEGER) return value;
    let exact = 0n;
    for (let at = this.at - 1; at >= start; at--) {
      exact = exact << 7n | BigInt(this.bytes[at]! & 127);
    }
    if (exact >> 64n) throw tooLong();
    return exact;
  }
}

/** The bytes end inside a value. */
export class CutValue extends Misfit {}

export function tooDeep(): Misfit {
  return new Misfit(`is nested deeper than ${valueDepthMax} levels`);
}

function cutOff(): Misfit {
  return new CutValue("does not end within the bytes");
}

function tooLong(): Misfit {
  return new Misfit("has a number of more than 64 bits");
}
