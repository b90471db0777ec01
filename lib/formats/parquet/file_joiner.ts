/**
 * Joins Parquet files of this writer that have the same schema. Their row groups are copied as they
 * are, so only the positions in the footer change.
 */
import { ByteWriter, viewOf } from "../../data/byte_writer.ts";
import { ByteReader } from "../byte_reader.ts";
import { magic } from "./codes.ts";
import { appendFooter } from "./file_builder.ts";
import { type Fields, readStruct, writeStruct } from "./thrift.ts";

/** The parts of a footer that depend on the rows. */
type Footer = Fields & {
  readonly 3: bigint;
  readonly 4: readonly (Fields & { readonly 1: readonly Chunk[] })[];
};
type Chunk = Fields & { readonly 3: Fields & { readonly 9: bigint } };

/** Yields the joined file piece by piece. It holds one of the files at a time. */
export async function* joinedFile(
  files: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const groups: Fields[] = [];
  let last: Footer | undefined, count = 0n, shift = 0n;
  yield magic;
  for await (const file of files) {
    const start = footerStart(file);
    last = footerOf(file);
    count += last[3];
    for (const group of last[4]) {
      const chunks = group[1].map((chunk) => (
        { ...chunk, 3: { ...chunk[3], 9: chunk[3][9] + shift } }
      ));
      groups.push({ ...group, 1: chunks });
    }
    shift += BigInt(start - magic.length);
    yield file.subarray(magic.length, start);
  }
  yield appendFooter(new ByteWriter(), { ...last, 3: count, 4: groups });
}

/** Files can be joined if these bytes are equal. */
export function schemaBytes(file: Uint8Array): Uint8Array {
  const rest = { ...footerOf(file), 3: undefined, 4: undefined };
  return writeStruct(new ByteWriter(), rest).written;
}

export function footerStart(file: Uint8Array): number {
  return file.length - 8 - viewOf(file).getUint32(file.length - 8, true);
}

/** Reads a copy, because views into the file would keep all of it in memory. */
function footerOf(file: Uint8Array): Footer {
  const copy = Uint8Array.from(file.subarray(footerStart(file)));
  return readStruct(new ByteReader(copy)) as Footer;
}
