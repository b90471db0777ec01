/**
 * The format of a backup: eight magic bytes, a header with a checksum, and the snapshot of the
 * state, which has its own checksums and an end mark. A cut or damaged backup is DataLoss. One of a
 * newer version is FailedPrecondition.
 */
import type { BackupHead } from "../../../../proto/messages/state.ts";
import { codecNamed } from "../../../../proto/schema.ts";
import { WireError } from "../../../../proto/wire.ts";
import { crc32c } from "../../../base/crc32c.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";

/** Raise it if the previous release could not read the new form. */
const formatVersion = 1;
const magic = new TextEncoder().encode("CONVEYOR");
/** Magic, length of the header, and its CRC-32C, both little-endian. */
const fixedBytes = magic.length + 8;
const headBytesMax = 4_096;

const codec = codecNamed<BackupHead>("conveyor.state.BackupHead");

/** Encodes everything before the snapshot of the state. */
export function encodeHead(head: Omit<BackupHead, "version">): Uint8Array {
  const body = codec.encode({ ...head, version: formatVersion });
  const bytes = new Uint8Array(fixedBytes + body.length);
  bytes.set(magic);
  const view = new DataView(bytes.buffer, magic.length);
  view.setUint32(0, body.length, true);
  view.setUint32(4, crc32c(body), true);
  bytes.set(body, fixedBytes);
  return bytes;
}

/** Splits a backup into header and snapshot as its bytes arrive. */
export class BackupReader {
  #start: Uint8Array = new Uint8Array(0);
  #head: BackupHead | undefined;

  /** The header. DataLoss if it has not arrived yet. */
  get head(): BackupHead {
    if (this.#head) return this.#head;
    throw damaged("it ends inside its header");
  }

  /** Reads the next bytes of a backup. Returns the bytes of the state snapshot in them. */
  push(piece: Uint8Array): Uint8Array {
    if (this.#head) return piece;
    const start = new Uint8Array(this.#start.length + piece.length);
    start.set(this.#start);
    start.set(piece, this.#start.length);
    this.#start = start;
    const end = this.#readHead(start);
    return start.subarray(end);
  }

  /** End of the header; the end of `bytes` if it has not fully arrived. */
  #readHead(bytes: Uint8Array): number {
    const known = Math.min(bytes.length, magic.length);
    if (magic.subarray(0, known).some((byte, at) => byte !== bytes[at])) {
      throw damaged("it does not begin like a backup");
    }
    if (bytes.length < fixedBytes) return bytes.length;
    const view = new DataView(bytes.buffer, magic.length, 8);
    const length = view.getUint32(0, true);
    if (length > headBytesMax) throw damaged(`its header has ${length} bytes`);
    const end = fixedBytes + length;
    if (bytes.length < end) return bytes.length;
    const body = bytes.subarray(fixedBytes, end);
    if (crc32c(body) !== view.getUint32(4, true)) {
      throw damaged("its header has a wrong checksum");
    }
    this.#head = checkedHead(body);
    return end;
  }
}

function checkedHead(body: Uint8Array): BackupHead {
  let head: BackupHead;
  try {
    head = codec.decode(body);
  } catch (error) {
    if (error instanceof WireError) throw damaged(error.message);
    throw error;
  }
  if (head.version <= formatVersion) return head;
  throw new ConveyorError(
    Code.FailedPrecondition,
    `Cannot read the backup: its format ${head.version} is newer than ` +
      `${formatVersion}, the newest that this version reads`,
  );
}

function damaged(what: string): ConveyorError {
  return new ConveyorError(
    Code.DataLoss,
    `Cannot read the backup: ${what}`,
  );
}
