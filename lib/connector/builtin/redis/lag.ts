/** The lag of a `redis` source: the entries that were added after its cursor, and that the stream still has. */
import { Code, ConveyorError } from "../../../base/errors.ts";
import type { LagMeter } from "../../lag.ts";
import { hasStream } from "./connection.ts";
import type { RedisSourceOptions } from "./definition.ts";
import type { Route } from "./route.ts";
import { beginning, countsOf, entriesAfter } from "./stream_counts.ts";

/** `placeOf` reads a cursor. */
export function streamLag(
  options: RedisSourceOptions,
  route: Route,
  placeOf: (
    cursor: string | undefined,
  ) => { after: string; passed?: number | undefined } | undefined,
): LagMeter {
  return {
    unit: "entries",
    async measure(cursors) {
      const { after = beginning, passed } = placeOf(cursors.get(0)) ?? {};
      // The connection of the read can be blocked.
      await using connection = route.connect();
      return await connection.use(async (redis) => {
        if (!await hasStream(redis, options.stream)) {
          return { amount: 0, end: 0 };
        }
        const counts = await countsOf(redis, options.stream);
        const amount = counts && entriesAfter(counts, after, passed);
        if (amount !== undefined) {
          return { amount, end: counts!.added ?? counts!.length };
        }
        throw new ConveyorError(
          Code.FailedPrecondition,
          "The source needs Redis 7 or later, and a login that may run XINFO STREAM",
        );
      });
    },
  };
}
