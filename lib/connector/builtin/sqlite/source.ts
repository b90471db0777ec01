/** Reads the result of a query from a SQLite file, which it opens read-only. */
import type { SourceDriver } from "../../contract.ts";
import { checkQuery } from "../../sql/query/check.ts";
import { QueryReader } from "../../sql/query/reader.ts";
import type { SourceOptions } from "./definition.ts";
import { SqliteDialect } from "./query/session.ts";

export const driver: SourceDriver<SourceOptions> = {
  check: (options, stage) =>
    checkQuery(new SqliteDialect(options, stage), options),
  open: (options, stage) =>
    new QueryReader(new SqliteDialect(options, stage), options, stage),
};
