/** The source that reads the result of a query, or the tables of a snapshot. */
import type { SourceDriver, StageContext } from "../../contract/contract.ts";
import { checkQuery } from "./check.ts";
import type { Dialect } from "./dialect.ts";
import { findTime } from "./find_time.ts";
import type { QueryOptions, SelectOptions } from "./options.ts";
import { QueryReader } from "./reader.ts";
import { SnapshotReader } from "./snapshot_reader.ts";

/** Only `once` reads a snapshot. Its read begins with all checks, so it needs no login before that. */
export function selectDriver<Options extends SelectOptions>(
  dialectOf: (options: Options & QueryOptions, stage: StageContext) => Dialect,
): Required<Pick<SourceDriver<Options>, "check" | "findTime" | "open">> {
  const withQuery = (options: Options) => ({
    ...options,
    query: options.query ?? "select 1",
  });
  return {
    async check(given, stage) {
      if (given.snapshot) return [];
      const options = withQuery(given);
      return await checkQuery(dialectOf(options, stage), options);
    },
    async findTime(given, stage, question) {
      if (!given.cursor) return undefined;
      const options = withQuery(given);
      return await findTime(dialectOf(options, stage), options, question);
    },
    open(given, stage) {
      const options = withQuery(given), { snapshot } = given;
      const dialect = dialectOf(options, stage);
      return snapshot
        ? new SnapshotReader(dialect, { ...given, snapshot }, stage)
        : new QueryReader(dialect, options, stage);
    },
  };
}
