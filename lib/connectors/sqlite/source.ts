/** Reads the result of a query, or whole tables, from a SQLite file, which it opens read-only. */
import type { SourceDriver } from "../shared/contract/contract.ts";
import { selectDriver } from "../shared/sql/query/driver.ts";
import type { SourceOptions } from "./definition.ts";
import { SqliteDialect } from "./query/session.ts";

export const driver: SourceDriver<SourceOptions> = selectDriver<SourceOptions>(
  (options, stage) => new SqliteDialect(options, stage),
);
