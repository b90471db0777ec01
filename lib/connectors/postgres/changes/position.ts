/**
 * The position of a change, and its cursor. The server sends transactions in the order of their
 * commits, so the LSN of a change alone can go backwards.
 */
import { ByteWriter, viewOf } from "../../../core/records/byte_writer.ts";

/** Three big-endian integers of 64 bits, as LSNs are on the wire. A change allocates nothing. */
export type Position = DataView;
export const positionBytes = 24;
/** The LSN of the commit. All transactions that committed before it are complete. */
const commitAt = 0;
/** The LSN of the change. Zero between transactions. */
const changeAt = 8;
/** Counts the changes at one LSN, such as the rows of a COPY. */
const nthAt = 16;
const colon = 58;

/** The position before all changes. */
export function firstPosition(): Position {
  return viewOf(new Uint8Array(positionBytes));
}

/** The position after all transactions that committed before this LSN. */
export function positionAt(lsn: bigint): Position {
  const position = firstPosition();
  position.setBigUint64(commitAt, lsn);
  return position;
}

export function commitLsnOf(position: Position): bigint {
  return position.getBigUint64(commitAt);
}

/** Moves after all transactions that committed before the LSN at `at`. */
export function moveBetween(
  position: Position,
  view: DataView,
  at: number,
): void {
  position.setBigUint64(commitAt, view.getBigUint64(at));
  position.setBigUint64(changeAt, 0n);
  position.setBigUint64(nthAt, 0n);
}

/** Moves to the next change of a transaction, whose LSN is at `at`. */
export function moveToChange(
  position: Position,
  view: DataView,
  at: number,
): void {
  const isLater = view.getBigUint64(at) > position.getBigUint64(changeAt);
  if (isLater) position.setBigUint64(changeAt, view.getBigUint64(at));
  position.setUint32(
    nthAt + 4,
    isLater ? 0 : position.getUint32(nthAt + 4) + 1,
  );
}

/** Moves to `to` and returns true, if that is a later position. */
export function advance(position: Position, to: Position): boolean {
  let at = 0;
  while (position.getUint32(at) === to.getUint32(at)) {
    if ((at += 4) === positionBytes) return false;
  }
  if (position.getUint32(at) > to.getUint32(at)) return false;
  for (; at < positionBytes; at += 4) position.setUint32(at, to.getUint32(at));
  return true;
}

/** `origin` names the server, its timeline, the database and the slot. */
export function cursorOf(origin: string, position: Position): string {
  const parts = [commitAt, changeAt, nthAt].map((at) =>
    position.getBigUint64(at)
  );
  return `${origin}@${parts.join(":")}`;
}

/** Writes the part of a cursor after its `@`. */
export function writePosition(out: ByteWriter, position: Position): void {
  for (let at = 0; at < positionBytes; at += 8) {
    if (at > 0) out.byte(colon);
    const value = position.getUint32(at) * 2 ** 32 + position.getUint32(at + 4);
    if (value <= Number.MAX_SAFE_INTEGER) out.decimal(value);
    else out.text(`${position.getBigUint64(at)}`);
  }
}

/** Undefined if the cursor has another origin. */
export function positionOf(origin: string, cursor = ""): Position | undefined {
  const [, from, ...parts] = /^(.*)@(\d+):(\d+):(\d+)$/s.exec(cursor) ?? [];
  if (from !== origin) return undefined;
  const position = firstPosition();
  parts.forEach((part, i) => position.setBigUint64(8 * i, BigInt(part)));
  return position;
}

/** Writes the LSN of the commit as PostgreSQL does: `16/B374D848`. */
export function writeCommitLsn(
  out: ByteWriter,
  position: Position,
): ByteWriter {
  writeHex(out, position.getInt32(commitAt));
  writeHex(out.text("/"), position.getInt32(commitAt + 4));
  return out;
}

export function commitLsnText(position: Position): string {
  const { written } = writeCommitLsn(new ByteWriter(), position);
  return String.fromCharCode(...written);
}

export function lsnOf(text: string): bigint {
  return BigInt(
    `0x${text.split("/").map((half) => half.padStart(8, "0")).join("")}`,
  );
}

function writeHex(out: ByteWriter, value: number): void {
  for (let shift = 31 - Math.clz32(value | 1) & ~3; shift >= 0; shift -= 4) {
    out.byte("0123456789ABCDEF".charCodeAt(value >>> shift & 15));
  }
}
