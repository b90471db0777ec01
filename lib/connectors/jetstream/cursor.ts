/** The cursor of a buffer's partition, and the losses that it shows. */
import type { StreamInfo } from "@nats-io/jetstream";
import type { ReadGap } from "../shared/contract/contract.ts";
import { digest } from "../shared/contract/digest.ts";
import { nanosOf, type Position } from "../nats/position.ts";
import type { BufferOptions } from "./definition.ts";

export interface Cursor extends Position {
  /** When the stream was created. */
  readonly createdNs: bigint;
  /** The number of later records in the same message. */
  readonly left: number;
  /** From `placeOf`. Only a drained buffer can move, so only the end of a message has it. */
  readonly place?: string | undefined;
}

/**
 * Names the stream on each of its servers. An update that keeps none of these moves the buffer. After
 * `drain` the stream may be deleted by hand, so that place names no stream.
 */
export function placeOf({ servers, stream, drain }: BufferOptions): string {
  if (drain) return "drained";
  return servers.map((server) => digest([server, stream]).slice(0, 8)).join();
}

/** The cursor before the first message. */
export function startCursor(createdNs: bigint): Cursor {
  return { createdNs, sequence: 0, timeNs: 0n, left: 0 };
}

/** The number of the first message that can have unsettled records. */
export function firstUnsettled({ sequence, left }: Cursor): number {
  return sequence + (left === 0 ? 1 : 0);
}

/** The start of the cursors of a message. */
export function prefixOf(createdNs: bigint, message: Position): string {
  return `buffer ${createdNs} ${message.sequence} ${message.timeNs} `;
}

/** The text of a cursor. */
export function cursorText(cursor: Cursor, place: string): string {
  return cursorsOf(prefixOf(cursor.createdNs, cursor), [cursor.left], place)(0);
}

/** A closure inside `read` could keep the message in memory. */
export function cursorsOf(
  prefix: string,
  lefts: readonly number[],
  place: string,
): (i: number) => string {
  return (i) => lefts[i] === 0 ? `${prefix}0 ${place}` : prefix + lefts[i];
}

export function parseCursor(text = ""): Cursor | undefined {
  const parts = /^buffer (\d+) (\d+) (\d+) (\d+)(?: (\S+))?$/.exec(text);
  return parts === null ? undefined : {
    createdNs: BigInt(parts[1]!),
    sequence: Number(parts[2]),
    timeNs: BigInt(parts[3]!),
    left: Number(parts[4]),
    place: parts[5],
  };
}

/** Undefined unless the cursor names a place in this stream. */
export function ownCursor(
  { created, state }: StreamInfo,
  text: string | undefined,
): Cursor | undefined {
  const cursor = parseCursor(text);
  const isOwn = cursor?.createdNs === nanosOf(created) &&
    cursor.sequence <= state.last_seq;
  return isOwn ? cursor : undefined;
}

/**
 * What the stream has lost since the cursor was stored. `info` is undefined if there is no stream.
 * `timeNs` is the time of the message that now has the number of the cursor.
 */
export function gapOf(
  options: BufferOptions,
  cursor: Cursor | undefined,
  info: StreamInfo | undefined,
  timeNs: bigint | undefined,
): ReadGap | undefined {
  if (!cursor) return;
  const gap = (id: string, event: string): ReadGap =>
    bufferGap(options, cursor.createdNs, id, event);
  if (!info || nanosOf(info.created) !== cursor.createdNs) {
    const places = placeOf({ ...options, drain: false }).split(",");
    return cursor.place?.split(",").every((each) => !places.includes(each))
      ? undefined
      : {
        ...gap("deleted", "was deleted, or NATS has lost its disk"),
        isLikeRemoval: true,
      };
  }
  // Without a leader, a replica that lags can answer.
  const isShorter = info.state.last_seq < cursor.sequence &&
    (!info.cluster || info.cluster.leader);
  const message = `${cursor.sequence} ${cursor.timeNs}`;
  if (isShorter || (timeNs ?? cursor.timeNs) !== cursor.timeNs) {
    return gap(
      `set back ${message}`,
      "has lost its latest messages, as after a crash or a restore",
    );
  }
  // The router deletes no message that has unsettled records.
  if (cursor.left > 0 && timeNs === undefined) {
    return purgeGap(options, cursor.createdNs, cursor);
  }
}

/** The stream no longer has this message, and no router has deleted it. */
export function purgeGap(
  options: BufferOptions,
  createdNs: bigint,
  { sequence, timeNs }: Position,
): ReadGap {
  const id = `purged ${sequence} ${timeNs}`;
  return bufferGap(options, createdNs, id, "was purged, or has a damaged file");
}

function bufferGap(
  { stream }: BufferOptions,
  createdNs: bigint,
  id: string,
  event: string,
): ReadGap {
  return {
    kind: "gap",
    id: `buffer ${createdNs} ${id}`,
    what:
      `The stream "${stream}" of the buffer ${event}. Acked records that waited there may be lost`,
  };
}
