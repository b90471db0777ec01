/**
 * Converts the chunks of a snapshot to one stream of bytes and back. In the stream, each chunk
 * follows its length. Stores and transfers can cut the stream anywhere.
 */
import { Code, ConveyorError } from "../../../base/errors.ts";
import { snapshotChunkBytesMax, snapshotFrameBytesMax } from "../limits.ts";
import { joined } from "../state/snapshot_reader.ts";

const lengthBytes = 4;

/** Yields the stream in pieces of 256 KiB, and a smaller last one. */
export function* frames(
  chunks: Iterable<Uint8Array>,
): Generator<Uint8Array, void, void> {
  let piece = new Uint8Array(snapshotChunkBytesMax);
  let used = 0;
  for (const chunk of chunks) {
    const length = new Uint8Array(lengthBytes);
    new DataView(length.buffer).setUint32(0, chunk.length);
    for (const part of [length, chunk]) {
      let at = 0;
      while (at < part.length) {
        const end = Math.min(part.length, at + piece.length - used);
        piece.set(part.subarray(at, end), used);
        used += end - at;
        at = end;
        if (used < piece.length) continue;
        yield piece;
        piece = new Uint8Array(snapshotChunkBytesMax);
        used = 0;
      }
    }
  }
  if (used > 0) yield piece.subarray(0, used);
}

/** Yields the chunks of a stream that arrives in `pieces`. Throws DataLoss if it is incomplete. */
export async function* unframed(
  pieces: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void, void> {
  let rest: Uint8Array = new Uint8Array(0);
  for await (const piece of pieces) {
    rest = joined(rest, piece);
    for (;;) {
      const length = lengthOf(rest);
      if (length === undefined || rest.length < lengthBytes + length) break;
      yield rest.subarray(lengthBytes, lengthBytes + length);
      rest = rest.subarray(lengthBytes + length);
    }
  }
  if (rest.length > 0) {
    throw damaged(`it ends ${rest.length} bytes after the start of a frame`);
  }
}

function lengthOf(bytes: Uint8Array): number | undefined {
  if (bytes.length < lengthBytes) return undefined;
  const length = new DataView(bytes.buffer, bytes.byteOffset).getUint32(0);
  if (length > snapshotFrameBytesMax) {
    throw damaged(
      `it has a frame of ${length} bytes, and the limit is ${snapshotFrameBytesMax}`,
    );
  }
  return length;
}

/** The error for a damaged snapshot. */
export function damaged(reason: string): ConveyorError {
  return new ConveyorError(
    Code.DataLoss,
    `Cannot restore the snapshot: ${reason}`,
  );
}
