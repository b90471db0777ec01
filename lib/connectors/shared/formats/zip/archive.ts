/**
 * Opens a zip, and unpacks its members in bounded memory. No byte of a member is passed on before its
 * checksum is verified, so a damaged member gives no wrong row.
 */
import { Buffer, isUtf8 } from "node:buffer";
import { pipeline, Readable } from "node:stream";
import { crc32, createInflateRaw } from "node:zlib";
import { messageOf, quote } from "../../../../base/errors.ts";
import { type BinaryInput, CutFile } from "../binary_format.ts";
import { DamagedFile } from "../format.ts";
import {
  binaryReadBytes,
  readChunkBytes,
  zipAnyRatioBytes,
  zipDirectoryBytesMax,
  zipHeldBytesMax,
  zipMembersMax,
  zipRatioMax,
} from "../limits.ts";
import type { Reached } from "../row.ts";
import { type Entry, yauzl, type ZipFile } from "./yauzl.ts";

export interface Member
  extends Pick<Entry, "crc32" | "compressedSize" | "uncompressedSize"> {
  readonly name: string;
  readonly method: number;
  readonly isEncrypted: boolean;
  readonly relativeOffsetOfLocalHeader: number;
}

const stored = 0, deflated = 8;
const unpackIt = "unpack the zip, and read its files";

export class Archive {
  /** In the order of the zip's directory. */
  readonly members: readonly Member[];
  readonly #reader: WindowReader;
  readonly #zip: ZipFile;
  readonly #reached: Reached | undefined;
  /** The packed bytes of each member that are done, and their sum. */
  readonly #passed = new Map<Member, number>();
  #passedBytes = 0;

  private constructor(
    reader: WindowReader,
    zip: ZipFile,
    members: Member[],
    reached: Reached | undefined,
  ) {
    this.#reached = reached;
    this.#reader = reader;
    this.#zip = zip;
    this.members = members;
  }

  /** Reads only the directory. Throws DamagedFile. */
  static async open(input: BinaryInput): Promise<Archive> {
    const reader = new WindowReader(input);
    const zip = await yauzl.fromRandomAccessReaderPromise(reader, input.size, {
      autoClose: false,
      decodeStrings: false,
    }).catch((error) => reader.fail(error, CutFile));
    if (zip.entryCount > zipMembersMax) {
      throw new DamagedFile(
        `it has ${zip.entryCount} members, and the limit is ${zipMembersMax}; ${unpackIt}`,
      );
    }
    const members = await membersOf(zip).catch((error) => reader.fail(error));
    return new Archive(reader, zip, members, input.reached);
  }

  /** Throws DamagedFile if these members are far larger than the `packedBytes` that hold them. */
  static requireUsualSize(
    members: readonly Member[],
    packedBytes: number,
  ): void {
    const bytes = members.reduce((sum, each) => sum + each.uncompressedSize, 0);
    if (bytes <= unpackedBytesMax(packedBytes)) return;
    throw new DamagedFile(
      `it unpacks to ${bytes} bytes, which is more than ${zipRatioMax} times its size; if that is right, ` +
        "unpack the zip, or save the workbook as CSV",
    );
  }

  /** Yields the bytes of a member. `look` gets all of them first. Throws DamagedFile. */
  async *chunks(
    member: Member,
    look?: (chunk: Uint8Array) => void,
  ): AsyncGenerator<Uint8Array> {
    const isSmall = member.uncompressedSize <= binaryReadBytes;
    const held: Uint8Array[] = [];
    for await (const chunk of this.#unpacked(member)) {
      look?.(chunk);
      if (isSmall) held.push(chunk);
    }
    const whole = held.length > 0 ? [Buffer.concat(held)] : [];
    let size = 0;
    for await (const chunk of isSmall ? whole : this.#unpacked(member)) {
      yield chunk;
      size += chunk.length;
      this.pass(member, size / member.uncompressedSize);
    }
  }

  /** Notes that a share of a member is read or left out, for the progress of a run. */
  pass(member: Member, share = 1): void {
    const bytes = share * member.compressedSize;
    this.#passedBytes += bytes - (this.#passed.get(member) ?? 0);
    this.#passed.set(member, bytes);
    this.#reached?.(this.#passedBytes);
  }

  /** Holds a member in memory, for a format whose reader jumps around. Throws DamagedFile. */
  async whole(member: Member): Promise<BinaryInput> {
    const size = member.uncompressedSize;
    if (size > zipHeldBytesMax) {
      throw new DamagedFile(
        `it has ${size} bytes, and the limit for its format in a zip is ${zipHeldBytesMax}; ${unpackIt}`,
      );
    }
    const bytes = new Uint8Array(size);
    let at = 0;
    for await (const chunk of this.#unpacked(member)) {
      bytes.set(chunk, at);
      at += chunk.length;
    }
    return { size, readAt: (at, length) => bytes.subarray(at, at + length) };
  }

  /** Yields no more bytes than the directory states, and throws at the end if the checksum differs. */
  async *#unpacked(member: Member): AsyncGenerator<Uint8Array> {
    if (member.isEncrypted) {
      throw new DamagedFile(`it has a password; ${unpackIt}`);
    }
    if (member.method !== stored && member.method !== deflated) {
      throw new DamagedFile(
        `it has the compression method ${member.method}, and only Deflate is read; ${unpackIt}`,
      );
    }
    const { fileDataStart } = await this.#zip
      .readLocalFileHeaderPromise(member, { minimal: true })
      .catch((error) => this.#reader.fail(error));
    const packed = this.#reader.range(fileDataStart, member.compressedSize);
    const chunks = member.method === stored ? packed : inflated(packed);
    let size = 0, checksum = 0;
    for await (const chunk of chunks) {
      if ((size += chunk.length) > member.uncompressedSize) break;
      checksum = crc32(chunk, checksum);
      yield chunk;
    }
    if (size !== member.uncompressedSize || checksum !== member.crc32) {
      throw new DamagedFile(
        `the zip is damaged: ${
          quote(member.name)
        } has a wrong size or checksum`,
      );
    }
  }
}

export function unpackedBytesMax(packedBytes: number): number {
  return Math.max(zipAnyRatioBytes, zipRatioMax * packedBytes);
}

async function membersOf(zip: ZipFile): Promise<Member[]> {
  const members: Member[] = [];
  let bytes = 0;
  for await (const entry of zip.eachEntry()) {
    const { fileNameRaw: name, generalPurposeBitFlag: flags } = entry;
    bytes += name.length + entry.extraFieldLength + entry.fileCommentLength;
    if (bytes > zipDirectoryBytesMax) {
      throw new DamagedFile(
        `its directory has more than ${zipDirectoryBytesMax} bytes; ${unpackIt}`,
      );
    }
    members.push({
      // macOS writes UTF-8 without the flag that says so.
      name: yauzl.getFileNameLowLevel(
        isUtf8(name) ? 0x800 : flags,
        name,
        entry.extraFields,
        false,
      ),
      method: entry.compressionMethod,
      isEncrypted: entry.isEncrypted(),
      crc32: entry.crc32,
      compressedSize: entry.compressedSize,
      uncompressedSize: entry.uncompressedSize,
      relativeOffsetOfLocalHeader: entry.relativeOffsetOfLocalHeader,
    });
  }
  return members;
}

async function* inflated(
  packed: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  try {
    yield* pipeline(
      Readable.from(packed, { objectMode: false }),
      createInflateRaw({ chunkSize: readChunkBytes }),
      () => {},
    );
  } catch (error) {
    if (!String(Object(error).code).startsWith("Z_")) throw error;
    throw new DamagedFile(`the zip is damaged: ${messageOf(error)}`);
  }
}

/** Serves many small reads from one read of the input, which can be a request to a server. */
class WindowReader extends yauzl.RandomAccessReader {
  readonly #input: BinaryInput;
  #start = 0;
  #bytes: Uint8Array = new Uint8Array(0);
  /** An error of the disk or the server, which says nothing about the zip. */
  #failure: unknown;

  constructor(input: BinaryInput) {
    super();
    this.#input = input;
  }

  /** The library calls this. */
  read(
    buffer: Uint8Array,
    offset: number,
    length: number,
    position: number,
    done: (error: unknown, count?: number) => void,
  ): void {
    this.#bytesAt(position, length).then((bytes) => {
      buffer.set(bytes, offset);
      done(null, bytes.length);
    }, (error) => done(this.#failure = error));
  }

  async *range(start: number, length: number): AsyncGenerator<Uint8Array> {
    for (let at = 0; at < length; at += readChunkBytes) {
      const bytes = Math.min(readChunkBytes, length - at);
      yield await this.#bytesAt(start + at, bytes);
    }
  }

  /** Throws an error of the library as damage. */
  fail(error: unknown, Fault = DamagedFile): never {
    if (error === this.#failure || error instanceof DamagedFile) throw error;
    throw new Fault(`the zip is damaged or cut off: ${messageOf(error)}`);
  }

  async #bytesAt(byte: number, length: number): Promise<Uint8Array> {
    const { size } = this.#input, end = Math.min(byte + length, size);
    if (byte >= size) return new Uint8Array(0);
    if (byte < this.#start || end > this.#start + this.#bytes.length) {
      const bytes = Math.max(length, binaryReadBytes);
      const start = Math.max(0, Math.min(byte, size - bytes));
      this.#bytes = await this.#input.readAt(start, Math.min(bytes, size));
      this.#start = start;
    }
    return this.#bytes.subarray(byte - this.#start, end - this.#start);
  }
}
