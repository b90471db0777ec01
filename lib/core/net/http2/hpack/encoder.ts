/**
 * Encodes header blocks (RFC 7541). Repeated fields, such as path and authority, are sent once.
 * After that, each takes one or two bytes. Fields that change with every call are not stored in the
 * table, because they would replace the others.
 */
import { headerTableBytes } from "../../limits.ts";
import { requestIdKey } from "../../../../base/metadata_keys.ts";
import { DynamicTable } from "./dynamic_table.ts";
import { huffmanBytes, writeHuffman } from "./huffman.ts";
import { writeLatin1 } from "./latin1.ts";
import { staticNames, staticValues } from "./static_table.ts";

/** Longer header values do not enter the table, where they would replace many short ones. */
const indexedHeaderBytesMax = 512;
/** Buffer of a connection for header blocks. A larger block gets its own buffer. */
const headerBlockBytesKept = 2 * 1024;

/** Names of fields whose values change with almost every call. */
const changing: ReadonlySet<string> = new Set([
  "b3",
  "baggage",
  "content-length",
  "date",
  "endpoint-load-metrics-bin",
  "etag",
  "grpc-previous-rpc-attempts",
  "grpc-retry-pushback-ms",
  "grpc-server-stats-bin",
  "grpc-status-details-bin",
  "grpc-tags-bin",
  "grpc-timeout",
  "grpc-trace-bin",
  "idempotency-key",
  "traceparent",
  "tracestate",
  "x-b3-parentspanid",
  "x-b3-spanid",
  "x-b3-traceid",
  "x-request-id",
  requestIdKey,
]);

/**
 * Names of secret fields. Their values are in no table, neither here nor in a proxy, because others
 * could guess them there.
 */
const secret: ReadonlySet<string> = new Set([
  "authorization",
  "cookie",
  "proxy-authorization",
  "set-cookie",
]);

/** Largest size of an integer. */
const integerBytesMax = 6;

/** Indexes of the static table, by name and value. */
const staticIndexes = new Map<string, Map<string, number>>();
for (let index = 1; index < staticNames.length; index++) {
  const name = staticNames[index]!;
  const indexes = staticIndexes.get(name) ?? new Map<string, number>();
  staticIndexes.set(name, indexes.set(staticValues[index]!, index));
}

/** Encodes the header blocks of one connection, in order. */
export class HpackEncoder {
  /** Numbers of the fields in the dynamic table, by name and value. */
  readonly #numbers = new Map<string, Map<string, number>>();
  readonly #table = new DynamicTable(
    headerTableBytes,
    headerTableBytes,
    (name, value) => this.#forget(name, value),
  );
  readonly #kept = new Uint8Array(headerBlockBytesKept);
  #tableSizeMax = headerTableBytes;
  /** The smallest size of the table since the last block. Undefined if it did not change. */
  #smallestSize: number | undefined;
  #block = this.#kept;
  #at = 0;

  /** The size of the table that the peer permits. The encoder may use a smaller table. */
  set tableSizeMax(bytes: number) {
    const size = Math.min(bytes, headerTableBytes);
    if (size !== Math.min(this.#tableSizeMax, headerTableBytes)) {
      this.#table.resize(size);
      this.#smallestSize = Math.min(this.#smallestSize ?? size, size);
    }
    this.#tableSizeMax = bytes;
  }

  /**
   * Encodes one block. `fields` contains name, value, name, value, and so on. Names are in lower
   * case. The result is valid until the next call.
   */
  encode(fields: readonly string[]): Uint8Array {
    let bytesMax = 2 * integerBytesMax;
    for (const text of fields) bytesMax += text.length + integerBytesMax;
    this.#block = bytesMax <= this.#kept.length
      ? this.#kept
      : new Uint8Array(bytesMax);
    this.#at = 0;
    if (this.#smallestSize !== undefined) this.#writeTableSizes();
    for (let i = 0; i < fields.length; i += 2) {
      const name = fields[i]!;
      const value = fields[i + 1]!;
      const number = this.#numbers.get(name)?.get(value);
      const index = number === undefined
        ? staticIndexes.get(name)?.get(value)
        : this.#indexOf(number);
      if (index === undefined) this.#writeField(name, value);
      else this.#writeInteger(0x80, 7, index);
    }
    return this.#block.subarray(0, this.#at);
  }

  /**
   * Announces the new size of the table. If it was smaller meanwhile, that size is announced first,
   * so that the peer drops the same fields.
   */
  #writeTableSizes(): void {
    const size = Math.min(this.#tableSizeMax, headerTableBytes);
    if (this.#smallestSize! < size) {
      this.#writeInteger(0x20, 5, this.#smallestSize!);
    }
    this.#writeInteger(0x20, 5, size);
    this.#smallestSize = undefined;
  }

  /** Writes a field that is in no table. */
  #writeField(name: string, value: string): void {
    const nameIndex = this.#nameIndex(name);
    if (secret.has(name)) {
      this.#writeName(0x10, 4, nameIndex, name);
      this.#writeText(value, false);
    } else if (
      value.length > indexedHeaderBytesMax ||
      // The first value is stored, because later values refer to its name.
      nameIndex > 0 && changing.has(name)
    ) {
      this.#writeName(0, 4, nameIndex, name);
      this.#writeText(value, false);
    } else {
      this.#writeName(0x40, 6, nameIndex, name);
      this.#writeText(value, true);
      this.#remember(name, value);
    }
  }

  /** Finds the index of a field with this name. Returns 0 if there is none. */
  #nameIndex(name: string): number {
    for (const index of staticIndexes.get(name)?.values() ?? []) return index;
    for (const number of this.#numbers.get(name)?.values() ?? []) {
      return this.#indexOf(number);
    }
    return 0;
  }

  #indexOf(number: number): number {
    return staticNames.length + this.#table.added - number;
  }

  #remember(name: string, value: string): void {
    if (!this.#table.add(name, value)) return;
    const numbers = this.#numbers.get(name) ?? new Map<string, number>();
    this.#numbers.set(name, numbers.set(value, this.#table.added));
  }

  #forget(name: string, value: string): void {
    const numbers = this.#numbers.get(name);
    numbers?.delete(value);
    if (numbers?.size === 0) this.#numbers.delete(name);
  }

  #writeName(
    flags: number,
    prefixBits: number,
    index: number,
    name: string,
  ): void {
    this.#writeInteger(flags, prefixBits, index);
    if (index === 0) this.#writeText(name, true);
  }

  /**
   * Writes a text. If it is sent only once, Huffman code is used when it is shorter. For other
   * texts, that would cost too much time.
   */
  #writeText(text: string, isSentOnce: boolean): void {
    const bytes = isSentOnce ? huffmanBytes(text) : text.length;
    if (bytes < text.length) {
      this.#writeInteger(0x80, 7, bytes);
      this.#at = writeHuffman(text, this.#block, this.#at);
    } else {
      this.#writeInteger(0, 7, text.length);
      this.#at = writeLatin1(text, this.#block, this.#at);
    }
  }

  /**
   * Writes an integer into the last bits of a byte, after the flags, and into further bytes
   * (section 5.1).
   */
  #writeInteger(flags: number, prefixBits: number, value: number): void {
    const most = (1 << prefixBits) - 1;
    if (value < most) {
      this.#block[this.#at++] = flags | value;
      return;
    }
    this.#block[this.#at++] = flags | most;
    let rest = value - most;
    for (; rest >= 0x80; rest >>>= 7) {
      this.#block[this.#at++] = rest & 0x7f | 0x80;
    }
    this.#block[this.#at++] = rest;
  }
}
