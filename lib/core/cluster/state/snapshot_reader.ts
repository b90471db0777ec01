/**
 * Reads and verifies the entries of a snapshot. A damaged, missing, repeated or truncated chunk is
 * a DataLoss error that names the position. A format of a newer version is a FailedPrecondition
 * error. The input can be cut in other places than the chunks of the writer.
 */
import type {
  SnapshotEntry,
  SnapshotHeader,
} from "../../../../proto/messages/state.ts";
import { codecNamed } from "../../../../proto/schema.ts";
import { WireError, WireReader } from "../../../../proto/wire.ts";
import { crc32c } from "../../../base/crc32c.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";
import { snapshotChunkBytesMax } from "../limits.ts";
import { frameBytes, snapshotVersion } from "./snapshot_writer.ts";

const codec = codecNamed<SnapshotEntry>("conveyor.state.SnapshotEntry");
const nothing = new Uint8Array(0);

/** Reads a snapshot piece by piece. */
export class SnapshotReader {
  readonly #frames: FrameReader = new FrameReader();
  /** The content after the last complete entry. */
  #rest: Uint8Array = nothing;
  #header: SnapshotHeader | undefined;
  #count = 0;
  #ended = false;

  /** The first entry of the snapshot. Undefined until it was read. */
  get header(): SnapshotHeader | undefined {
    return this.#header;
  }

  /** The entries that `chunk` completes, without the header and the end entry. */
  push(chunk: Uint8Array): SnapshotEntry[] {
    const entries: SnapshotEntry[] = [];
    for (const content of this.#frames.push(chunk)) {
      const reader = new WireReader(joined(this.#rest, content));
      let start = 0;
      for (;;) {
        start = reader.pos;
        const entry = nextMessage(reader);
        if (!entry) break;
        if (this.#take(entry)) entries.push(entry);
      }
      this.#rest = reader.buf.subarray(start);
    }
    return entries;
  }

  /** Verifies that the snapshot is complete. Throws DataLoss if not. */
  end(): void {
    this.#frames.end();
    if (this.#rest.length > 0) throw damaged("it is cut short inside an entry");
    if (!this.#ended) throw damaged("it is cut short");
  }

  /** Returns false for the header and the end entry, which it verifies. */
  #take(entry: SnapshotEntry): boolean {
    if (this.#ended) throw damaged("there is more after its end");
    const count = this.#count++;
    if (count === 0) {
      this.#header = checkedHeader(entry);
      return false;
    }
    if (!entry.end) return true;
    if (entry.end.entries !== count) {
      throw damaged(`it has ${count} entries of ${entry.end.entries}`);
    }
    this.#ended = true;
    return false;
  }
}

function checkedHeader({ header }: SnapshotEntry): SnapshotHeader {
  if (!header) throw damaged("it does not start with its version");
  if (header.version > snapshotVersion) {
    throw new ConveyorError(
      Code.FailedPrecondition,
      `Cannot restore snapshot: its form ${header.version} is newer than ${snapshotVersion}, the newest that this version reads`,
    );
  }
  return header;
}

/** Reads the next message. Undefined if it is not complete yet. */
function nextMessage(reader: WireReader): SnapshotEntry | undefined {
  try {
    const end = reader.delimited();
    const bytes = reader.buf.subarray(reader.pos, end);
    reader.pos = end;
    return decoded(bytes);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    if (error.kind === "length_past_end") return undefined;
    if (error.kind === "truncated_varint") return undefined;
    throw damaged(error.message);
  }
}

function decoded(bytes: Uint8Array): SnapshotEntry {
  try {
    return codec.decode(bytes);
  } catch (error) {
    if (error instanceof WireError) throw damaged(error.message);
    throw error;
  }
}

/** Extracts frames from the input and verifies their checksums. */
class FrameReader {
  #rest: Uint8Array = nothing;
  #offset = 0;
  #crc = 0;

  /** The contents of the frames that `chunk` completes. */
  *push(chunk: Uint8Array): Generator<Uint8Array, void, void> {
    this.#rest = joined(this.#rest, chunk);
    for (;;) {
      const content = this.#next();
      if (!content) return;
      yield content;
    }
  }

  end(): void {
    if (this.#rest.length > 0) throw damaged("it is cut short inside a chunk");
  }

  #next(): Uint8Array | undefined {
    const rest = this.#rest;
    if (rest.length < frameBytes) return undefined;
    const view = new DataView(rest.buffer, rest.byteOffset, frameBytes);
    const length = view.getUint32(0, true);
    if (length === 0 || length > snapshotChunkBytesMax - frameBytes) {
      throw damaged(
        `the chunk at byte ${this.#offset} has the length ${length}`,
      );
    }
    if (rest.length < frameBytes + length) return undefined;
    const content = rest.subarray(frameBytes, frameBytes + length);
    const crc = crc32c(content, this.#crc);
    if (crc !== view.getUint32(4, true)) {
      throw damaged(`the chunk at byte ${this.#offset} fails its checksum`);
    }
    this.#crc = crc;
    this.#rest = rest.subarray(frameBytes + length);
    this.#offset += frameBytes + length;
    return content;
  }
}

export function joined(a: Uint8Array, b: Uint8Array): Uint8Array {
  if (a.length === 0) return b;
  const both = new Uint8Array(a.length + b.length);
  both.set(a);
  both.set(b, a.length);
  return both;
}

function damaged(what: string): ConveyorError {
  return new ConveyorError(
    Code.DataLoss,
    `Cannot restore snapshot: ${what}`,
  );
}
