/** Finds a time in the cursor column of a query. */
import { systemClock } from "../../../../base/clock.ts";
import { Code, ConveyorError, quote } from "../../../../base/errors.ts";
import type { TimeAnswer, TimeQuestion } from "../../source/start_time.ts";
import { sourceOf } from "./check.ts";
import type { Dialect, QuerySession } from "./dialect.ts";
import { fromFloor } from "./floor.ts";
import type { QueryOptions } from "./options.ts";
import { cursorOf, firstPosition } from "./position.ts";

export async function findTime(
  dialect: Dialect,
  options: QueryOptions,
  { time, ms }: TimeQuestion,
): Promise<TimeAnswer> {
  const session = dialect.open();
  try {
    const { source } = await sourceOf(session, options);
    if (!await session.hasTimes()) {
      throw new ConveyorError(
        Code.FailedPrecondition,
        `Cannot find a time in the query: its "cursor" column ${
          quote(options.cursor)
        } has no times`,
      );
    }
    const nowMs = systemClock.nowMs();
    const past = ms <= nowMs ? time : new Date(nowMs).toISOString();
    const floor = await floorAt(session, session.column(options.cursor!), past);
    return { cursors: [cursorOf({ ...firstPosition(source), floor })] };
  } finally {
    await session.close();
    dialect.close?.();
  }
}

/** The floor is never above the latest row. If the writer's clock or zone is behind, new rows would stay below it. */
async function floorAt(
  session: QuerySession,
  column: string,
  time: string,
): Promise<string | undefined> {
  const latestFrom = (floor?: string) =>
    session.value(
      column,
      `where ${
        fromFloor(session, column, floor)
      } order by ${column} desc limit 1`,
    );
  const latest = await latestFrom();
  if (latest === undefined) return undefined;
  const hasDays = /^"[\d-]{10}"$/.test(latest);
  const value = JSON.stringify(hasDays ? time.slice(0, 10) : time);
  if (session.lowestSince) return await session.lowestSince(value) ?? latest;
  return await latestFrom(value) === undefined ? latest : value;
}
