/** Reads the fields of an event, and never beyond its end. */

/** The binlog has bytes that no server writes. */
export class DamagedBinlog extends Error {}

/** The binlog has something that this decoder does not know. The message names it. */
export class UnknownInBinlog extends Error {}

const utf8 = new TextDecoder("utf-8", { ignoreBOM: true });

export class Bytes {
  constructor(
    readonly view: DataView,
    public at = 0,
    readonly end = view.byteLength,
  ) {}

  get hasMore(): boolean {
    return this.at < this.end;
  }

  /** Returns the start of the skipped bytes. */
  skip(size: number): number {
    if (!(size >= 0 && size <= this.end - this.at)) {
      throw new DamagedBinlog("a field is longer than its event");
    }
    return (this.at += size) - size;
  }

  /** Little-endian. It is exact below 2^53. */
  uint(size: number): number {
    return littleEndian(this.view, this.skip(size), size);
  }

  uint64(): bigint {
    return this.view.getBigUint64(this.skip(8), true);
  }

  /** The integer of the client protocol, whose first byte says its length. */
  packed(): number {
    const first = this.uint(1);
    return first < 251 ? first : this.uint(first < 254 ? first - 250 : 8);
  }

  part(size = this.end - this.at): Bytes {
    return new Bytes(this.view, this.skip(size), this.at);
  }

  /** The bytes are not copied. */
  take(size = this.end - this.at): Uint8Array {
    return rangeOf(this.view, this.skip(size), this.at);
  }

  text(size?: number): string {
    return utf8.decode(this.take(size));
  }
}

export function rangeOf(
  { buffer, byteOffset }: DataView,
  start: number,
  end: number,
): Uint8Array {
  return new Uint8Array(buffer, byteOffset + start, end - start);
}

export function littleEndian(view: DataView, at: number, size: number): number {
  let value = 0;
  for (let i = size - 1; i >= 0; i--) {
    value = value * 256 + view.getUint8(at + i);
  }
  return value;
}

export function bigEndian(view: DataView, at: number, size: number): number {
  let value = 0;
  for (let i = 0; i < size; i++) value = value * 256 + view.getUint8(at + i);
  return value;
}

/** Bit `n` of the bitmap at `at`. */
export function hasBit(view: DataView, at: number, n: number): boolean {
  return (view.getUint8(at + (n >> 3)) >> (n & 7) & 1) === 1;
}
