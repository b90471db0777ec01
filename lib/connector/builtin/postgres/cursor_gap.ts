/** Compares the stored cursor of a source with its slot, to find changes that nobody has read. */
import { commitLsnOf, positionOf } from "./position.ts";
import type { PreparedSlot } from "./slot.ts";

/** The answer to IDENTIFY_SYSTEM. */
export interface ServerIdentity {
  readonly systemId: string;
  readonly timeline: string;
  readonly database: string;
  readonly endLsn: bigint;
}

/** After a failover the same LSN can be another change, so the timeline is part of the origin. */
export function originOf(
  { systemId, timeline, database }: ServerIdentity,
  slot: string,
): string {
  return `postgres:${systemId}:${timeline}:${database}:${slot}`;
}

/** Returns the message for the log, if the slot does not continue at the cursor. */
export function cursorGap(
  cursor: string | undefined,
  server: ServerIdentity,
  slot: string,
  { isNew, confirmedLsn }: PreparedSlot,
): string | undefined {
  const [, origin, systemId, cursorSlot] =
    /^(postgres:(\d+):.*:(\w+))@[\d:]+$/s.exec(cursor ?? "") ?? [];
  const position = cursorSlot === slot && positionOf(origin!, cursor);
  if (!position) return undefined;
  if (isNew) {
    return "Replication slot was missing: changes since the cursor are lost";
  }
  // LSNs continue from one timeline to the next, so they are comparable after a failover.
  const lsn = commitLsnOf(position);
  if (systemId !== server.systemId || lsn > server.endLsn) {
    return "Server was replaced, upgraded or restored: changes since the cursor may be lost";
  }
  return confirmedLsn > lsn
    ? "Replication slot is ahead of the cursor: it was created again or had another reader, and changes in between are lost"
    : undefined;
}
