/** Compresses and decompresses streams of bytes with gzip or Zstandard. */
import zlib from "node:zlib";
import { pipeline, Readable, type Transform } from "node:stream";
import { Code, ConveyorError, invalidArgument } from "../../../base/errors.ts";
import { ZstdDecoder } from "../../../base/zstd_decoder.ts";
import { CompressionType } from "../../../../proto/messages/backup.ts";

const gzipStart = [0x1f, 0x8b];
const zstdStart = [0x28, 0xb5, 0x2f, 0xfd];

export function compressed(
  bytes: AsyncIterable<Uint8Array>,
  form: CompressionType,
): AsyncIterable<Uint8Array> {
  switch (form) {
    case CompressionType.None:
      return bytes;
    case CompressionType.Gzip:
      return passed(bytes, zlib.createGzip());
    case CompressionType.Zstd:
      return passed(bytes, zlib.createZstdCompress());
    default:
      throw invalidArgument("compression", "must be NONE, GZIP or ZSTD", form);
  }
}

/**
 * Decompresses `bytes`. Their first bytes show the method. DataLoss if the runtime finds damage. It
 * does not find all damage in Zstandard, so callers must check the result.
 */
export async function* decompressed(
  bytes: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void, void> {
  const pieces = bytes[Symbol.asyncIterator]();
  try {
    const { done, value: first } = await pieces.next();
    if (done) return;
    const all = { [Symbol.asyncIterator]: () => from(first, pieces) };
    if (begins(first, gzipStart)) {
      yield* passed(all, zlib.createGunzip());
    } else if (begins(first, zstdStart)) {
      yield* fromZstd(all);
    } else yield* all;
  } finally {
    await pieces.return?.();
  }
}

async function* from(
  first: Uint8Array,
  pieces: AsyncIterator<Uint8Array>,
): AsyncGenerator<Uint8Array, void, void> {
  yield first;
  for (;;) {
    const { done, value } = await pieces.next();
    if (done) return;
    yield value;
  }
}

async function* fromZstd(
  bytes: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void, void> {
  using decoder = new ZstdDecoder(damaged);
  for await (const piece of bytes) {
    for (const chunk of decoder.push(piece)) yield chunk.slice();
  }
  decoder.finish();
}

/** Pipes `bytes` through a transform of the runtime, no faster than its output is read. */
async function* passed(
  bytes: AsyncIterable<Uint8Array>,
  through: Transform,
): AsyncGenerator<Uint8Array, void, void> {
  let failed: unknown;
  pipeline(Readable.from(bytes), through, (error) => failed = error);
  try {
    for await (const piece of through) yield new Uint8Array(piece);
  } catch (error) {
    throw reasonOf(failed ?? error);
  }
}

/** Errors of the source stay as they are. Errors of the runtime mean damaged bytes. */
function reasonOf(error: unknown): unknown {
  if (error instanceof ConveyorError) return error;
  const { code, message } = error as { code?: unknown; message?: string };
  const ofBytes = typeof code === "string" && code.startsWith("Z_");
  return ofBytes ? damaged(`${message}`) : error;
}

function damaged(message: string): ConveyorError {
  return new ConveyorError(
    Code.DataLoss,
    `Cannot decompress the bytes: ${message}`,
  );
}

function begins(bytes: Uint8Array, start: readonly number[]): boolean {
  return start.every((byte, at) => bytes[at] === byte);
}
