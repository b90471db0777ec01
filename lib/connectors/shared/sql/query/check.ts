/** Compares the options of a query source with the columns of its result. */
import { Code, ConveyorError, quote } from "../../../../base/errors.ts";
import { answerOf } from "../../connection/session_writer.ts";
import { digest } from "../../contract/digest.ts";
import { unknownName } from "../../contract/option.ts";
import { scheduleOf } from "../../schedule/schedule.ts";
import { requireDistinct } from "../lookup_options.ts";
import type { Dialect, QuerySession } from "./dialect.ts";
import { overlapOf } from "./floor.ts";
import { type QueryOptions, querySchedule } from "./options.ts";

/** Time for the server to check a query at `apply`. Then it counts as unavailable. */
const queryCheckTimeoutMs = 20_000;

/** The check of `apply`. It fetches no row of the result. Returns warnings. */
export async function checkQuery(
  dialect: Dialect,
  options: QueryOptions,
): Promise<readonly string[]> {
  const session = dialect.open();
  try {
    await scheduleOf(querySchedule(options));
    return await answerOf(
      dialect.server,
      queryCheckTimeoutMs,
      warningsOf(session, options),
    );
  } finally {
    await session.close();
    dialect.close?.();
  }
}

async function warningsOf(
  session: QuerySession,
  options: QueryOptions,
): Promise<readonly string[]> {
  const { cursor, every, cron, overlap } = options, name = quote(cursor);
  await sourceOf(session, options);
  if (cursor === undefined) {
    return every || cron
      ? [
        `A query sees no deletes. Without "cursor", each ${
          cron ? "run" : '"every"'
        } sends all rows again`,
      ]
      : [];
  }
  const ofDeletes =
    `A query sees no deletes, and no update that leaves ${name} as it is. Mark a deleted row in a column, and update ${name} too`;
  if (!await session.hasIndex(orderOf(session, options))) {
    return [
      ofDeletes,
      `No index has the order of ${name}, so each pass reads all rows at the database. Create an index on that column`,
    ];
  }
  // Without an index, this could read the whole result.
  if (overlap && "ms" in overlap) await overlapOf(session, options);
  return [ofDeletes];
}

export interface QuerySource {
  /** The digest that the positions in this result have. */
  readonly source: string;
  /** The names of the columns. */
  readonly names: readonly string[];
}

/** Describes the result. A session does that once. */
export async function sourceOf(
  session: QuerySession,
  { query, cursor, key = [] }: QueryOptions,
): Promise<QuerySource> {
  const { origin, names } = await session.describe();
  requireDistinct(names);
  const used = Object.entries({ cursor: cursor ? [cursor] : [], key });
  for (const [option, columns] of used) {
    const name = columns.find((each) => !names.includes(each));
    if (name === undefined) continue;
    throw new ConveyorError(
      Code.FailedPrecondition,
      `"${option}" has ${quote(name)}, which ${
        unknownName("a column of the query", name, names)
      }`,
    );
  }
  return { source: digest([origin, query.trim(), cursor ?? ""]), names };
}

/** The key gives rows with one cursor value the same order in each pass. */
export function orderOf(
  session: QuerySession,
  { cursor, key }: QueryOptions,
): string {
  const names = new Set([cursor!, ...key!]);
  return `order by ${Array.from(names, (name) => session.column(name))}`;
}
