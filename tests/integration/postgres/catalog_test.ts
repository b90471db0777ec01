import { assertEquals } from "@std/assert";
import { log } from "../../../lib/base/log.ts";
import { Catalog } from "../../../lib/connectors/postgres/backfill/catalog.ts";
import { withDatabase } from "../../../lib/connectors/postgres/database.ts";
import type { SourceOptions } from "../../../lib/connectors/postgres/definition.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

testOrSkip(
  postgresMissing,
  "a change keeps the name of a type that its table has just lost",
  async () => {
    await using server = await PostgresServer.start();
    await server.sql.unsafe(
      "create table t (id int primary key, day date); create publication p for table t",
    );
    const options = { url: server.url, publication: "p" } as SourceOptions;
    await withDatabase(options, async (sql) => {
      const catalog = new Catalog(sql, options, "p", {
        log,
        load: () => Promise.resolve(undefined),
      });
      await catalog.refresh();
      const day = [...catalog.tables.values()][0]!.columns[1]!;
      await server.sql`alter table t alter day type text`;
      await catalog.learn([day]);
      assertEquals(catalog.types.column(day), ["day", "date"]);
    });
  },
);
