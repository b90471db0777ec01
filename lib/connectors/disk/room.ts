// Pure: no I/O, no clock, no randomness.
/** Decides whether a buffer may grow, and when its file shrinks. */
import { diskSlackBytes } from "./limits.ts";
import type { Sizes } from "./tables.ts";

/** The room that buffers leave on their disk: this share of it, within these bounds. Then sources wait. */
const diskReserveShare = 1 / 4;
const diskReserveBytesMin = 16 * 1024 * 1024;
const diskReserveBytesMax = 512 * 1024 * 1024;
/** A buffer whose unsettled records are less than this share of the reserve may use half of the reserve. */
const diskSmallBacklogShare = 1 / 32;
/** While its unsettled records are more than this share of the unused bytes, a file shrinks only on a full disk. */
const diskShrinkBacklogShare = 1 / 16;

export interface Disk {
  readonly totalBytes: number;
  readonly freeBytes: number;
}

export interface Room extends Sizes {
  /** The option `max_bytes`. */
  readonly bytesMax: number;
  readonly disk: Disk;
}

export type Limit = "max_bytes" | "disk";

/** The room that stays free for Raft and dead letters. */
export function reserveOf({ totalBytes }: Disk): number {
  const share = Math.floor(totalBytes * diskReserveShare);
  return Math.min(Math.max(share, diskReserveBytesMin), diskReserveBytesMax);
}

/** The size that the file may have now, and what sets it. */
export function capacityOf(room: Room): { bytes: number; limit: Limit } {
  const { usedBytes, unusedBytes, bytesMax, disk } = room;
  const growth = Math.max(0, disk.freeBytes - reserveOf(disk));
  const bytes = usedBytes + unusedBytes + growth;
  return bytes < bytesMax
    ? { bytes, limit: "disk" }
    : { bytes: bytesMax, limit: "max_bytes" };
}

/** The limit that `bytes` more would pass. */
export function limitFor(room: Room, bytes: number): Limit | undefined {
  const capacity = capacityOf(room);
  return room.usedBytes + bytes > capacity.bytes ? capacity.limit : undefined;
}

/** A pipeline whose sinks keep up goes on, although the backlog of another one has filled the disk. */
export function mayUseReserve(
  { usedBytes, bytesMax, disk }: Room,
  bytes: number,
  backlogBytes: number,
): boolean {
  const reserve = reserveOf(disk);
  return usedBytes + bytes <= bytesMax &&
    backlogBytes < reserve * diskSmallBacklogShare &&
    disk.freeBytes - bytes >= reserve / 2;
}

/** To shrink, SQLite moves the last pages. That would slow down the delivery of a backlog, which frees them anyway. */
export function shouldShrink(room: Room, backlogBytes: number): boolean {
  const { unusedBytes, disk } = room;
  if (unusedBytes <= diskSlackBytes) return false;
  return backlogBytes <= unusedBytes * diskShrinkBacklogShare ||
    disk.freeBytes < reserveOf(disk);
}
