/**
 * Reads a zip: a workbook, or data files, each by its own format. A position is the member's number
 * times `zipMemberBytesMax`, plus the position in the member. So a resume opens no earlier member.
 */
import { Buffer } from "node:buffer";
import { crc32 } from "node:zlib";
import { optionText } from "../../../../base/option_words.ts";
import {
  type BinaryInput,
  binaryNameOf,
  type BinaryReader,
  binaryReader,
  type BinaryReading,
  textFormat,
} from "../binary_format.ts";
import { DamagedFile } from "../format.ts";
import { isLeftover, tableKindOf } from "../lake_names.ts";
import { readChunkBytes, zipMemberBytesMax } from "../limits.ts";
import { noBytes, type PartOutput } from "../row.ts";
import { RowReader } from "../row_reader.ts";
import { readWholeFile } from "../whole_file.ts";
import { Archive, type Member, unpackedBytesMax } from "./archive.ts";
import { dataMembers, isOwnFile } from "./members.ts";

const workbookModule = new URL("../excel/workbook.ts", import.meta.url);

export const format: BinaryReader = {
  async checksum(input) {
    const { members } = await Archive.open(input);
    return members.reduce(
      (sum, each) => crc32(`${each.name} ${each.crc32}`, sum),
      0,
    );
  },
  async parts(input, options) {
    const archive = await Archive.open(input);
    if (isDocument(archive)) {
      const { sheetNames } = await import(workbookModule.href);
      return { sheets: await sheetNames(archive, input.size) };
    }
    const start = (member: Member) => startOf(archive, member, input.size);
    const members = await dataMembers(archive, options, start);
    return { members: Array.from(members, ({ name }) => name) };
  },
  async *read(input, out, skipped, reading) {
    const archive = await Archive.open(input);
    if (isDocument(archive)) {
      const part = { offset: 0, packedBytes: input.size };
      return yield* workbookRows(archive, out, skipped, reading, part);
    }
    const chosen = await dataMembers(
      archive,
      reading.options,
      (member) => startOf(archive, member, input.size),
    );
    Archive.requireUsualSize([...chosen], input.size);
    out.listMembers?.(Array.from(chosen, ({ name }) => name));
    if (!reading.options.members) requireNoTable(archive.members);
    warnOfLeftovers(archive.members, out);
    const others = archive.members.filter((each) =>
      !chosen.has(each) && isOwnFile(each)
    ).slice(0, 5).map(({ name }) => name).join(", ");
    if (others && !reading.options.members) {
      out.warn('Members without data are left out: see "members"', { others });
    }
    for (const each of archive.members) {
      if (!chosen.has(each)) archive.pass(each);
    }
    for (const [index, member] of archive.members.entries()) {
      const offset = index * zipMemberBytesMax, last = zipMemberBytesMax - 1;
      if (!chosen.has(member) || skipped >= offset + last) {
        archive.pass(member);
        continue;
      }
      const from = Math.max(0, skipped - offset);
      const inner = { ...reading, line: from > 0 ? reading.line : 0 };
      out.enter({ offset, member: member.name });
      try {
        yield* memberRows({ archive, member, offset }, out, from, inner);
      } catch (error) {
        if (!(error instanceof DamagedFile)) throw error;
        out.enter({ offset, member: member.name });
        out.keepFile();
        const end = { byte: last, line: 0, start: last, raw: noBytes };
        yield out.endRow(end, error.message);
      }
      archive.pass(member);
    }
  },
};

/** True for the files of Office and OpenDocument, whose members are no data files. */
function isDocument({ members }: Archive): boolean {
  const has = (name: string) => members.some((each) => each.name === name);
  return has("[Content_Types].xml") ||
    has("mimetype") && has("META-INF/manifest.xml");
}

async function* workbookRows(
  ...given: Parameters<typeof import("../excel/workbook.ts").readWorkbook>
): AsyncGenerator<void> {
  yield* (await import(workbookModule.href)).readWorkbook(...given);
}

function warnOfLeftovers(members: readonly Member[], out: PartOutput): void {
  const names = members.map(({ name }) => name)
    .filter((name) => name.split("/").some((each) => isLeftover(each)));
  if (names.length === 0) return;
  out.warn(
    "Markers and leftovers of jobs are left out",
    { count: names.length, first: names[0]! },
  );
}

/** The files of such a table can have deleted rows. Throws DamagedFile. */
function requireNoTable(members: readonly Member[]): void {
  const kind = members.flatMap(({ name }) => name.split("/"))
    .map((each) => tableKindOf(each)).find(Boolean);
  if (!kind) return;
  throw new DamagedFile(
    `it has a table of ${kind}, whose files can have deleted rows; unpack the zip, and read its folder, or name the data files in ${
      optionText("source", "members")
    }`,
  );
}

/** Empty if the member cannot be read. Throws DamagedFile if it unpacks to too much. */
async function startOf(
  archive: Archive,
  member: Member,
  zipBytes: number,
): Promise<Uint8Array> {
  Archive.requireUsualSize([member], zipBytes);
  const content = new MemberContent(() => archive.chunks(member));
  try {
    return await content.readAt(0);
  } catch (error) {
    if (error instanceof DamagedFile) return new Uint8Array(0);
    throw error;
  } finally {
    await content.close();
  }
}

interface OpenMember {
  readonly archive: Archive;
  readonly member: Member;
  readonly offset: number;
}

async function* memberRows(
  open: OpenMember,
  out: PartOutput,
  skipped: number,
  reading: BinaryReading,
): AsyncGenerator<void> {
  const { archive, member, offset } = open, { line, options } = reading;
  const content = new MemberContent(() => archive.chunks(member));
  try {
    const readAt = (byte: number) => content.readAt(byte);
    const first = await readAt(0);
    if (first.length === 0) return;
    const name = binaryNameOf(first, member.name, options);
    if (name === undefined) {
      // Without the types of its folders, a sink would take `version=1.10` for a number.
      if (member.name.includes("=")) {
        await out.describe?.({ kind: "object", fields: [] });
      }
      const format = textFormat(options, member.name);
      const rows = new RowReader(format, options, out, { byte: skipped, line });
      for await (const _ of readWholeFile(rows, readAt)) {
        requireUsualPosition(rows.nextByte, member);
        yield;
      }
      return;
    }
    const input = await archive.whole(member);
    if (name !== "zip") {
      const reader = await binaryReader(name);
      return yield* reader.read(input, out, skipped, reading);
    }
    const part = {
      offset,
      member: member.name,
      packedBytes: member.compressedSize,
    };
    yield* workbookRows(
      await innerWorkbook(input),
      out,
      skipped,
      reading,
      part,
    );
  } finally {
    await content.close();
  }
}

async function innerWorkbook(input: BinaryInput): Promise<Archive> {
  const inner = await Archive.open(input);
  if (isDocument(inner)) return inner;
  throw new DamagedFile(
    "it is a zip inside a zip; unpack the outer zip, and read its files",
  );
}

/** A member in gzip or zstd unpacks a second time, to a size that the directory does not state. */
function requireUsualPosition(byte: number, member: Member): void {
  const bytesMax = Math.min(
    zipMemberBytesMax - 2,
    Math.max(member.uncompressedSize, unpackedBytesMax(member.compressedSize)),
  );
  if (byte <= bytesMax) return;
  throw new DamagedFile(
    `it unpacks to more than ${bytesMax} bytes; unpack the zip, and read its files`,
  );
}

/** Unpacks a member as far as it is read. An earlier position unpacks it again from its start. */
class MemberContent {
  readonly #open: () => AsyncGenerator<Uint8Array>;
  #chunks: AsyncGenerator<Uint8Array> | undefined;
  #chunk: Uint8Array = new Uint8Array(0);
  #start = 0;

  constructor(open: () => AsyncGenerator<Uint8Array>) {
    this.#open = open;
  }

  async readAt(byte: number): Promise<Uint8Array> {
    if (byte < this.#start) await this.close();
    this.#chunks ??= this.#open();
    // The first chunk is long enough to show the format.
    const wanted = byte === 0 ? readChunkBytes : byte + 1;
    while (this.#start + this.#chunk.length < wanted) {
      const { done, value } = await this.#chunks.next();
      if (done) break;
      if (byte > 0) this.#start += this.#chunk.length;
      this.#chunk = byte > 0 ? value : Buffer.concat([this.#chunk, value]);
    }
    const from = byte - this.#start;
    return this.#chunk.subarray(from, from + readChunkBytes);
  }

  async close(): Promise<void> {
    await this.#chunks?.return(undefined);
    this.#chunks = undefined;
    this.#chunk = new Uint8Array(0);
    this.#start = 0;
  }
}
