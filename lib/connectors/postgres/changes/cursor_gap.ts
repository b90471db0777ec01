/** Compares the stored cursor of a source with its slot, to find changes that nobody has read. */
import type { ReadGap } from "../../shared/contract/contract.ts";
import { unusedSlotAdvice } from "../definition.ts";
import {
  commitLsnOf,
  commitLsnText,
  positionAt,
  positionOf,
} from "./position.ts";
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

const cursorForm = /^(postgres:(\d+):\d+:(.*):(\w+))@[\d:]+$/s;

/** Returns a warning if the cursor is from another server. `apply` cannot tell that from a URL or a secret. */
export function leftSlotWarning(
  cursor: string | undefined,
  server: ServerIdentity,
): string | undefined {
  const [, origin, , database = "", slot] = cursorForm.exec(cursor ?? "") ?? [];
  // All databases of a server share the names of slots.
  return slot && origin !== originOf({ ...server, database }, slot)
    ? `Server has changed: look for replication slot "${slot}" on the earlier server. ` +
      unusedSlotAdvice(slot)
    : undefined;
}

/** Returns a gap if the slot does not continue at the cursor. */
export function cursorGap(
  cursor: string | undefined,
  server: ServerIdentity,
  slot: string,
  { isNew, confirmedLsn }: PreparedSlot,
): ReadGap | undefined {
  const [, origin, systemId, database, cursorSlot] =
    cursorForm.exec(cursor ?? "") ?? [];
  const position = origin && positionOf(origin, cursor);
  if (!position) return undefined;
  const range = `from LSN ${commitLsnText(position)} to ${
    commitLsnText(positionAt(confirmedLsn))
  }`;
  // After a restart, a slot that was missing is ahead of the cursor. That is the same gap.
  const gap = (what: string): ReadGap => ({ kind: "gap", id: range, what });
  const lsn = commitLsnOf(position);
  if (cursorSlot !== slot) {
    const isSame = systemId === server.systemId && database === server.database;
    return isSame && confirmedLsn > lsn
      ? gap(
        `Replication slot was changed from "${cursorSlot}" to "${slot}": changes ${range} are not read`,
      )
      : undefined;
  }
  if (isNew) {
    return gap(
      `Replication slot was missing: changes ${range} are lost (slot "${slot}")`,
    );
  }
  // LSNs continue from one timeline to the next, so they are comparable after a failover.
  if (systemId !== server.systemId || lsn > server.endLsn) {
    return gap(
      `Server was replaced, upgraded or restored: changes ${range} may be lost (slot "${slot}")`,
    );
  }
  return confirmedLsn > lsn
    ? gap(
      `Replication slot is ahead of the cursor: it was created again or had another reader, and changes ${range} are lost (slot "${slot}")`,
    )
    : undefined;
}

/** The source must drop such a slot to read on, so by default it waits for an operator. */
export function lostSlotGap(
  slot: string,
  { confirmedLsn }: PreparedSlot,
): ReadGap {
  const lsn = commitLsnText(positionAt(confirmedLsn));
  return {
    kind: "gap",
    id: `lost at ${lsn}`,
    what:
      `Replication slot has lost its WAL: changes from LSN ${lsn} are lost, until the source passes this gap and creates slot "${slot}" again`,
    onGap: "stop",
  };
}
