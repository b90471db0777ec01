// Pure: no I/O, no clock, no randomness.
/**
 * The header that each message of a mirror has. The last message of a partition tells how far the
 * mirror has come there, so the position and the rows cannot disagree. Topics store this text, so its
 * form never changes.
 */
import { crc32c } from "../../../base/crc32c.ts";

export const stampHeader = "conveyor.mirror";
/** A JSON object with the source's text of each value that the envelope cannot hold exactly. */
export const exactHeader = "conveyor.exact";

export interface Stamp {
  readonly position: string;
  /** The checksum of the origin of the position. */
  readonly origin: string;
  /** The checksum of the stage, the table and the envelope. */
  readonly owner: string;
  /** The number of partitions that keys are spread over. It stays if the topic gets more. */
  readonly partitions: number;
}

export function stampText(
  { position, origin, owner, partitions }: Stamp,
): string {
  return `${position}:${origin}:${owner}:${partitions}`;
}

/** Undefined if no mirror wrote this text. */
export function stampOf(text = ""): Stamp | undefined {
  const parts = /^([\da-f]{24}):([\da-f]+):([\da-f]+):([1-9]\d*)$/.exec(text);
  if (!parts) return undefined;
  const [, position, origin, owner, count] = parts;
  return {
    position: position!,
    origin: origin!,
    owner: owner!,
    partitions: Number(count),
  };
}

/** The position of a message in this origin. Other messages get a text that is lower than all positions. */
export function positionIn(origin: string, stamp: Stamp | undefined): string {
  return stamp?.origin === origin ? stamp.position : "";
}

export function checksumOf(...texts: readonly string[]): string {
  return crc32c(new TextEncoder().encode(JSON.stringify(texts))).toString(16);
}
