/**
 * Decides how far a pass may raise the floor. A row can still appear within the overlap, and at any value
 * while a transaction that was open before the decision has not ended.
 */
import { systemClock } from "../../../../base/clock.ts";
import { Code, ConveyorError, quote } from "../../../../base/errors.ts";
import { pause } from "../../../../base/pause.ts";
import type { QuerySession, Writers } from "./dialect.ts";
import { queryOverlapMs, queryOverlapRows } from "./limits.ts";
import type { Overlap, QueryOptions } from "./options.ts";
import type { Position } from "./position.ts";

/** Time for which a pass waits for open writers, and the pause between two looks. Then the overlap grows. */
const queryWritersWaitMs = 1_000;
const queryWritersLookMs = 20;

type Floors = Pick<Position, "floor" | "nextFloor">;

/** The overlap of the cursor column. Undefined if the column has no value yet. */
export async function overlapOf(
  session: QuerySession,
  { cursor, overlap }: QueryOptions,
): Promise<Overlap | undefined> {
  const hasTimes = await session.hasTimes();
  if (hasTimes === undefined) return undefined;
  if (hasTimes) return overlap ?? { ms: queryOverlapMs };
  if (!overlap || "rows" in overlap) {
    return overlap ?? { rows: queryOverlapRows };
  }
  throw new ConveyorError(
    Code.FailedPrecondition,
    `"overlap" is a time, but the column ${
      quote(cursor)
    } has no times. Give a number of rows, such as overlap: ${queryOverlapRows}`,
  );
}

/** The floors after a pass that starts now. `column` is the quoted cursor column. */
export async function raised(
  session: QuerySession,
  column: string,
  overlap: Overlap,
  { floor: before, nextFloor }: Floors,
): Promise<Floors> {
  const { writers } = session;
  if (nextFloor && !await writers!.haveEnded(nextFloor.writers)) {
    return { floor: before, nextFloor };
  }
  const floor = nextFloor?.value ?? before;
  const value = "ms" in overlap
    ? await session.timeFloor(overlap.ms, floor)
    : await session.value(
      column,
      `where ${
        fromFloor(session, column, floor)
      } order by ${column} desc limit 1 offset ${overlap.rows}`,
    );
  if (value === undefined || value === floor) return { floor };
  const open = writers && await lastingWriters(writers);
  return open
    ? { floor, nextFloor: { value, writers: open } }
    : { floor: value };
}

/** The condition for the rows that have a cursor value, and are not below the floor. */
export function fromFloor(
  session: QuerySession,
  column: string,
  floor: string | undefined,
): string {
  return floor === undefined
    ? `${column} is not null`
    : `${column} >= ${session.literal(floor)}`;
}

/** A busy table always has writers, but most of them end in a moment. */
async function lastingWriters(writers: Writers): Promise<string | undefined> {
  const list = await writers.list();
  const untilMs = systemClock.monotonicMs() + queryWritersWaitMs;
  while (list && !await writers.haveEnded(list)) {
    if (systemClock.monotonicMs() >= untilMs) return list;
    await pause(queryWritersLookMs);
  }
  return undefined;
}
