/** Reads the result of a query. */
import type { SourceDriver } from "../../contract.ts";
import { checkQuery } from "../../sql/query/check.ts";
import { QueryReader } from "../../sql/query/reader.ts";
import type { QuerySourceOptions } from "./definition.ts";
import { dialectOf } from "./query/session.ts";

export const driver: SourceDriver<QuerySourceOptions> = {
  check: (options, { log }) => checkQuery(dialectOf(options, log), options),
  open: (options, stage) =>
    new QueryReader(dialectOf(options, stage.log), options, stage),
};
