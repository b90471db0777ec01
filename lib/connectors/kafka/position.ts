/** A position in a partition, and its form as a cursor. */
import { batchAt, int64At } from "./message_format.ts";

export interface Position {
  /** The next offset to read. */
  readonly offset: number;
  /**
   * The leader epoch of the message before it, or -1. A broker that has lost messages uses their
   * offsets again, but with a higher epoch.
   */
  readonly epoch: number;
  /** The offset and the checksum of the last message that was read. Only if the origin `needsMarks`. */
  readonly mark?: string | undefined;
}

export interface TopicName {
  readonly name: string;
  /** If `isBrokerId`, it changes when the topic is created again. */
  readonly id: string;
}

/** False for an id that the connector has made of a name, because the brokers give no ids. */
export function isBrokerId(id: string): boolean {
  return id.includes("-");
}

/**
 * The part of cursors and idempotency keys that names the partition. A cursor keeps an id that was made
 * of the name, so that a read continues after the brokers were updated.
 */
export function originOf(
  { id, nameId }: { readonly id: string; readonly nameId: string },
  partition: number,
  cursor: string | undefined,
): string {
  return `kafka:${topicIdOf(cursor) === nameId ? nameId : id}:${partition}`;
}

/** True if a later topic can have the same origin. Then cursors and keys also have a checksum of their message. */
export function needsMarks(origin: string): boolean {
  const id = topicIdOf(origin);
  return id !== undefined && !isBrokerId(id);
}

export function markOf(offset: number, checksum: number): string {
  return `${offset}.${checksum}`;
}

export function markedOffset(mark: string): number {
  return parseInt(mark);
}

/** `origin` names the topic by its id, and the partition. */
export function cursorOf(
  origin: string,
  { epoch, offset, mark }: Position,
): string {
  return mark
    ? `${origin}@${epoch}~${mark}:${offset}`
    : cursorStart(origin, epoch) + offset;
}

/** The part of a cursor without a mark before its offset. */
export function cursorStart(origin: string, epoch: number): string {
  return `${origin}@${epoch}:`;
}

/** Undefined if the cursor has another origin. */
export function positionOf(origin: string, cursor = ""): Position | undefined {
  const [, from, epoch, mark, offset] =
    /^(.*)@(-?\d+)(?:~([\d.]+))?:(\d+)$/.exec(cursor) ?? [];
  return from === origin
    ? { epoch: Number(epoch), offset: Number(offset), mark }
    : undefined;
}

/** The id of the topic in a cursor. Undefined if the cursor is from another connector. */
export function topicIdOf(cursor = ""): string | undefined {
  return /^kafka:([\da-f-]+):/.exec(cursor)?.[1];
}

/** The position after the batch at `at`. Compaction removes messages, but keeps this position. */
export function positionAfter(view: DataView, at: number): Position {
  return {
    epoch: view.getInt32(at + batchAt.leaderEpoch),
    offset: int64At(view, at + batchAt.firstOffset) +
      view.getInt32(at + batchAt.lastOffsetDelta) + 1,
  };
}
