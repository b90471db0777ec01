/** Reads the result of a query, or changes. The router asks for the further steps only about changes. */
import type { SourceDriver } from "../../contract.ts";
import { checkQuery } from "../../sql/query/check.ts";
import { QueryReader } from "../../sql/query/reader.ts";
import { driver as changes } from "./changes/source.ts";
import type { SourceOptions } from "./definition.ts";
import { dialectOf } from "./query/session.ts";

export const driver: SourceDriver<SourceOptions> = {
  ...changes,
  check: (options, stage, ...others) =>
    "query" in options
      ? checkQuery(dialectOf(options, stage.log), options)
      : changes.check!(options, stage, ...others),
  open: (options, stage) =>
    "query" in options
      ? new QueryReader(dialectOf(options, stage.log), options, stage)
      : changes.open(options, stage),
};
