/** A transaction on the file of a buffer, and how settled records give way in it to records that wait. */
import type { Head } from "./head.ts";
import { diskPageBytes } from "./limits.ts";
import type { Logs } from "./logs.ts";
import { type Limit, limitFor, mayUseReserve, type Room } from "./room.ts";
import type { Tables } from "./tables.ts";

/** One transaction. */
export interface View {
  readonly tables: Tables;
  readonly head: Head;
  readonly logs: Logs;
  room(): Room;
  /** Takes one step of room from another buffer on this disk. False if none has any to give. */
  reclaim(): boolean;
}

/** Deletes settled records for a message of `bytes`, its own buffer's first. Returns the limit if it has no room even then. */
export function makeRoom(
  { logs, room, reclaim }: View,
  bytes: number,
): Limit | undefined {
  if (bytes >= diskPageBytes) logs.trim(logs.expiredEnds(), bytes);
  if (!limitFor(room(), bytes) || logs.evict(bytes)) return undefined;
  for (;;) {
    const left = room();
    if (mayUseReserve(left, bytes, logs.backlogBytes())) return undefined;
    const limit = limitFor(left, bytes);
    const wouldFit = left.usedBytes + bytes <= left.bytesMax;
    if (limit !== "disk" || !wouldFit || !reclaim()) return limit;
  }
}

export function canGiveRoom({ tables, logs }: View): boolean {
  return logs.hasSettled || tables.sizes().unusedBytes > 0;
}

/** Shrinks the file by up to `bytes`: by unused pages, or else by its oldest settled records. Returns by how much. */
export function giveRoom({ tables, logs }: View, bytes: number): number {
  if (tables.sizes().unusedBytes === 0) logs.evict(bytes);
  const { unusedBytes } = tables.sizes();
  tables.shrink(bytes);
  return unusedBytes - tables.sizes().unusedBytes;
}
