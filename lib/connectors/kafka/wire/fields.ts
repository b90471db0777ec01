/**
 * The fields of Kafka's protocol. In the compact versions of a request, a length is a varint that is one
 * too large, and each structure ends with tagged fields.
 */
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import { ByteReader } from "../../shared/formats/byte_reader.ts";
import { int64At, setInt64 } from "../message_format.ts";

/** One version of a request. */
export interface Api {
  readonly key: number;
  readonly version: number;
  readonly isCompact: boolean;
}

/** The forms of one request, the newest first. */
export interface Versions {
  readonly name: string;
  readonly apis: readonly Api[];
}

export function versionsOf(
  name: string,
  key: number,
  versions: readonly number[],
  compactFrom: number,
): Versions {
  const apis = versions.map((version) => (
    { key, version, isCompact: version >= compactFrom }
  ));
  return { name, apis };
}

export const noTopicId = "00000000-0000-0000-0000-000000000000";
const decoder = new TextDecoder(), encoder = new TextEncoder();

export class FieldWriter {
  /** It is no base class, because code that writes records is faster with one class. */
  readonly out: ByteWriter = new ByteWriter();
  api!: Api;

  int8(value: number): this {
    this.out.byte(value);
    return this;
  }

  int16(value: number): this {
    const at = this.skip(2);
    this.out.view.setInt16(at, value);
    return this;
  }

  int32(value: number): this {
    const at = this.skip(4);
    this.out.view.setInt32(at, value);
    return this;
  }

  int64(value: number): this {
    const at = this.skip(8);
    setInt64(this.out.view, at, value);
    return this;
  }

  uuid(value: string): this {
    const at = this.skip(16);
    this.out.bytes.subarray(at).setFromHex(value.replaceAll("-", ""));
    return this;
  }

  /** The length of a list or of bytes, or -1 for null. */
  size(value: number): this {
    if (!this.api.isCompact) return this.int32(value);
    this.out.varint(value + 1);
    return this;
  }

  text(value: string | null): this {
    const size = value === null
      ? -1
      : /^[ -~]*$/.test(value)
      ? value.length
      : encoder.encode(value).length;
    if (this.api.isCompact) this.size(size);
    else this.int16(size);
    if (value) this.out.text(value);
    return this;
  }

  /** Ends a structure. */
  tags(): this {
    return this.api.isCompact ? this.int8(0) : this;
  }

  /** Adds bytes that the caller must fill, and returns their start. */
  skip(size: number): number {
    this.out.reserve(size);
    return (this.out.length += size) - size;
  }
}

export class FieldReader extends ByteReader {
  api!: Api;

  int16(): number {
    return this.view.getInt16(this.skip(2));
  }

  int32(): number {
    return this.view.getInt32(this.skip(4));
  }

  int64(): number {
    return int64At(this.view, this.skip(8));
  }

  bigint(): bigint {
    return this.view.getBigInt64(this.skip(8));
  }

  uuid(): string {
    return this.take(16).toHex()
      .replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
  }

  /** The length of a list or of bytes, or -1 for null. */
  size(): number {
    return this.api.isCompact ? Number(this.varint()) - 1 : this.int32();
  }

  /** Null is read as an empty text. */
  text(): string {
    const size = this.api.isCompact ? this.size() : this.int16();
    return size > 0 ? decoder.decode(this.take(size)) : "";
  }

  /** Ends a structure. Returns the start of the tagged field 0, if it has one. */
  tags(): number | undefined {
    let first: number | undefined;
    if (!this.api.isCompact) return first;
    for (let left = Number(this.varint()); left > 0; left--) {
      const tag = this.varint(), start = this.skip(Number(this.varint()));
      if (tag === 0) first = start;
    }
    return first;
  }
}
