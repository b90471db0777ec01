/** Stores the cursors of a source: one checkpoint for each partition. */
import type { MessageInit } from "../../../proto/codec.ts";
import type { SaveCheckpointRequest } from "../../../proto/messages/checkpoint.ts";
import { sourceKinds } from "../../core/net/access/checkpoint_kinds.ts";
import { cursorNumbers } from "./limits.ts";
import type { Rewind } from "./rewind.ts";

/** The first sequence number of a partition. */
export const firstNumber = 1n;

/** The progress of a partition. */
export interface SavedCursor {
  /** The cursor of the last settled record. */
  readonly cursor: string | undefined;
  /** All numbers below this one may have been used. */
  readonly reserved: bigint;
  /** The epoch of the partition's offset. It changes when an operator resets the partition. */
  readonly epoch: number;
  /** The latest rewind in this epoch. It stays after its end, because a repair can read its records again. */
  readonly rewind?: Rewind | undefined;
  /** The latest restore before the read began. It is not stored. A later restore ends the read. */
  readonly restoredAt?: number | undefined;
}

/**
 * The first number of a read, if earlier reads have reserved those below `reserved`. After a restore, forgotten reads
 * have used higher ones. So a read begins at the time in µs, which is above them. Quick restarts can take `reserved`
 * ahead of the time. The time then sets apart two reads that follow the same checkpoint.
 */
export function numberAfter(reserved: bigint, nowMs: number): bigint {
  const nowUs = BigInt(Math.floor(nowMs)) * 1_000n;
  return nowUs > reserved ? nowUs : reserved + nowUs % cursorNumbers;
}

export interface CursorStore {
  /** Sees every save that was answered. */
  load(sourceId: string, partition: number): Promise<SavedCursor | undefined>;
  /** The present epoch of the partition. */
  epoch(sourceId: string, partition: number): Promise<number>;
  /** The number of the latest restore, or 0. Absent if the store cannot tell. */
  restoredAt?(): Promise<number>;
  save(sourceId: string, partition: number, saved: SavedCursor): Promise<void>;
  /** The cursor after the stored requests to rewind that it lacks. */
  rewound?(
    sourceId: string,
    partition: number,
    saved: SavedCursor,
  ): Promise<SavedCursor>;
  /** Does the work of `advanceCursor` with fewer messages. */
  advance?(partition: number, saved: SavedCursor): Promise<boolean>;
}

/** Saves the next cursor of a read. False if the store has that of a later read, or of a restored backup, which must stay. */
export async function advanceCursor(
  store: CursorStore,
  sourceId: string,
  partition: number,
  saved: SavedCursor,
): Promise<boolean> {
  if (store.advance) return await store.advance(partition, saved);
  const latest = await store.load(sourceId, partition);
  if (latest?.epoch !== saved.epoch || latest.reserved > saved.reserved) {
    return false;
  }
  // A backup from the time of this read has its epoch and its numbers.
  if (await store.restoredAt?.() !== saved.restoredAt) return false;
  await store.save(sourceId, partition, saved);
  return true;
}

/** The service id of a partition's checkpoint. No stage has a name that ends with a slash. */
export function cursorKey(sourceId: string, partition: number): string {
  return partition === 0 ? sourceId : `${sourceId}/${partition}/`;
}

/** With `isHosted`, the checkpoint says that it belongs to a connector or a function, and not to a service. */
export function checkpointOf(
  sourceId: string,
  partition: number,
  { cursor, reserved, epoch, rewind }: SavedCursor,
  isHosted = false,
): MessageInit<SaveCheckpointRequest> {
  const json = JSON.stringify({
    cursor,
    reserved: `${reserved}`,
    epoch,
    rewind,
    ...isHosted && { hosted: true },
  });
  return {
    serviceId: cursorKey(sourceId, partition),
    checkpointId: sourceKinds.cursor.id,
    data: new TextEncoder().encode(json),
  };
}

/** A stored cursor of a connector can lack this mark. A service can save any bytes, so they are not parsed. */
export function isHostedCursor(
  checkpoint: { readonly checkpointId: string; readonly data: Uint8Array },
): boolean {
  return checkpoint.checkpointId === sourceKinds.cursor.id &&
    new TextDecoder().decode(checkpoint.data).endsWith(',"hosted":true}');
}

/** Reads a checkpoint. Undefined if it holds no cursor. */
export function cursorIn(
  checkpoint:
    | { readonly checkpointId: string; readonly data: Uint8Array }
    | undefined,
): SavedCursor | undefined {
  if (checkpoint?.checkpointId !== sourceKinds.cursor.id) return undefined;
  const { cursor, reserved, epoch, rewind } = JSON.parse(
    new TextDecoder().decode(checkpoint.data),
  );
  return { cursor, reserved: BigInt(reserved), epoch, ...rewind && { rewind } };
}
