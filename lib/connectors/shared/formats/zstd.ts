/** Reads and writes the Zstandard of files and messages. */
import { Buffer } from "node:buffer";
import { constants, zstdCompressSync } from "node:zlib";
import { ZstdDecoder } from "../../../base/zstd_decoder.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import { DamagedFile } from "./format.ts";
import { parquetPagesBytes, readChunkBytes } from "./limits.ts";

/** The level of zstd. Higher levels cost much more CPU for a few percent. */
const zstdLevel = 1;

/** One frame. `freeFrame` can follow. */
export function zstdFrame(bytes: Uint8Array, hasChecksum = true): Uint8Array {
  return zstdCompressSync(bytes, {
    // Several chunks would be joined, and become garbage.
    chunkSize: readChunkBytes + Math.min(bytes.length, parquetPagesBytes),
    params: {
      [constants.ZSTD_c_compressionLevel]: zstdLevel,
      [constants.ZSTD_c_checksumFlag]: Number(hasChecksum),
    },
  });
}

/** A small frame can share its memory. */
export function freeFrame({ buffer }: Uint8Array): void {
  if (buffer.byteLength > Buffer.poolSize) (buffer as ArrayBuffer).transfer(0);
}

/** Throws DamagedFile, or the RangeError of zlib if the result is larger than `bytesMax`. */
export function unzstd(
  bytes: Uint8Array,
  bytesMax: number,
  expected = 256,
): Uint8Array {
  using decoder = zstdDecoder();
  const out = new ByteWriter(new Uint8Array(expected));
  for (const chunk of decoder.push(bytes)) {
    if (out.length + chunk.length > bytesMax) {
      const error = new RangeError(`it has more than ${bytesMax} bytes`);
      throw Object.assign(error, { code: "ERR_BUFFER_TOO_LARGE" });
    }
    out.raw(chunk);
  }
  decoder.finish();
  return out.written;
}

/** A decoder that throws DamagedFile. */
export function zstdDecoder(): ZstdDecoder {
  return new ZstdDecoder((message) => new DamagedFile(message));
}
