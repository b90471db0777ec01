/** Reads the result of a query, or changes. The router asks for the further steps only about changes. */
import type { SourceDriver } from "../shared/contract/contract.ts";
import { selectDriver } from "../shared/sql/query/driver.ts";
import { driver as changes } from "./changes/source.ts";
import { unreadChanges } from "./changes/unread.ts";
import type { QuerySourceOptions, SourceOptions } from "./definition.ts";
import { dialectOf } from "./query/session.ts";

const selecting = selectDriver<QuerySourceOptions>((options, { log }) =>
  dialectOf(options, log)
);

export const driver: SourceDriver<SourceOptions> = {
  ...changes,
  check: (options, stage, ...others) =>
    "query" in options
      ? selecting.check(options, stage)
      : changes.check!(options, stage, ...others),
  findTime: async (options, stage, question) =>
    "query" in options
      ? await selecting.findTime(options, stage, question)
      : undefined,
  unread: async (options, stage, cursor) =>
    "query" in options || options.existing_rows
      ? undefined
      : await unreadChanges(options, stage, cursor),
  open: (options, stage) =>
    "query" in options
      ? selecting.open(options, stage)
      : changes.open(options, stage),
};
