/** The compressions of a batch of messages. */
import {
  gunzipSync,
  gzip,
  zstdCompressSync,
  zstdDecompressSync,
} from "node:zlib";
import { ByteReader } from "../../shared/formats/byte_reader.ts";
import { lz4Frame, unlz4Frames } from "../../shared/formats/lz4.ts";
import { snappy, unsnappy } from "../../shared/formats/snappy.ts";
import { unzstd } from "../../shared/formats/zstd.ts";
import { joined } from "../../shared/connection/node_buffer.ts";

interface Codec {
  pack(bytes: Uint8Array): Uint8Array | Promise<Uint8Array>;
  unpack(bytes: Uint8Array): Uint8Array;
}

/** By their numbers in the attributes of a batch. */
export const compressions = ["none", "gzip", "snappy", "lz4", "zstd"] as const;
/** The protocol has sizes of 31 bits. */
const bytesMax = 2 ** 31 - 1;

export const codecs: Record<typeof compressions[number], Codec> = {
  none: { pack: (bytes) => bytes, unpack: (bytes) => bytes },
  gzip: {
    pack: (bytes) =>
      new Promise((resolve, reject) =>
        gzip(bytes, (error, packed) => error ? reject(error) : resolve(packed))
      ),
    unpack: gunzipSync,
  },
  snappy: { pack: snappy, unpack: unsnappyBlocks },
  lz4: { pack: lz4Frame, unpack: unlz4Frames },
  zstd: { pack: zstdCompressSync, unpack: unzstdFrames },
};

/**
 * The runtime's function is faster for a small batch, but it stops after the first frame. It also accepts
 * data that is cut off. The batch then has too few messages, which its reader notices.
 */
function unzstdFrames(bytes: Uint8Array): Uint8Array {
  const first = zstdDecompressSync(bytes, { info: true }) as unknown as {
    readonly buffer: Uint8Array;
    readonly engine: { readonly bytesWritten: number };
  };
  const isAll = first.engine.bytesWritten === bytes.length;
  return isAll ? first.buffer : unzstd(bytes, bytesMax);
}

/** Java's client writes a head of 16 bytes, and blocks with their sizes. Other clients write one block. */
function unsnappyBlocks(bytes: Uint8Array): Uint8Array {
  if (String.fromCharCode(...bytes.subarray(0, 8)) !== "\x82SNAPPY\0") {
    return unsnappy(bytes, bytesMax);
  }
  const input = new ByteReader(bytes), blocks: Uint8Array[] = [];
  for (input.skip(16); input.at < input.end;) {
    const size = input.view.getInt32(input.skip(4));
    blocks.push(unsnappy(input.take(size), bytesMax));
  }
  return joined(blocks);
}
