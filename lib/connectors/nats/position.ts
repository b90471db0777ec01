/**
 * The position of a message in a stream. A sequence number alone does not identify a message: a
 * server uses numbers again after its stream was recreated or restored from a backup. So a position
 * also has the time at which the server stored the message.
 */
import type { Nats } from "./connection.ts";

export interface Position {
  readonly sequence: number;
  readonly timeNs: bigint;
}

/** True if a reader that has reached `cursor` has read `message`. */
export function covers(cursor: Position, message: Position): boolean {
  return message.sequence <= cursor.sequence && message.timeNs <= cursor.timeNs;
}

/** When the stream stored the message with this number. Undefined if it has none. */
export async function timeOfMessage(
  { manager }: Nats,
  stream: string,
  sequence: number,
): Promise<bigint | undefined> {
  if (sequence === 0) return undefined;
  const message = await manager.streams.getMessage(stream, { seq: sequence });
  return message ? nanosOf(message.timestamp) : undefined;
}

/** Reads a time of the server as nanoseconds since 1970. */
export function nanosOf(time: string): bigint {
  return Temporal.Instant.from(time).epochNanoseconds;
}
