/** Goal: each record reaches the PostgreSQL table that it names, and no other. Method: the drivers, with odd values. */
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { postgresSink } from "../../../lib/connectors/postgres/definition.ts";
import { driver as postgresDriver } from "../../../lib/connectors/postgres/sink.ts";
import { openSink, optionsOf } from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { odd, recordsTo } from "./named_records.ts";

testOrSkip(
  postgresMissing,
  "postgres writes each record to its table, over one connection",
  async () => {
    await using server = await PostgresServer.start();
    const { sql, url } = server;
    const open = (more: object) =>
      openSink(
        postgresDriver,
        optionsOf(postgresSink, { url, table: "t_{{json.to}}", ...more }),
      );
    await sql`create table t_DE (n int, "to" text)`;
    {
      await using sink = await open({});
      const [first, missing, second] = await sink.write(
        recordsTo("DE", "FR", "DE"),
      );
      assertEquals([first, second], ["ok", "ok"]);
      assertMatch(missing!, /"t_fr": it does not exist/);
    }
    await assertRejects(
      () => open({ create: true, on_conflict: "update" }),
      Error,
      '"key"',
    );

    await using sink = await open({ create: true });
    const values = [
      ...odd,
      ...Array.from({ length: 20 }, (_, n) => `${n}`),
    ];
    for (const _ of [1, 2]) {
      assertEquals(
        new Set(await sink.write(recordsTo(...values))),
        new Set(["ok"]),
      );
    }
    for (const [n, value] of values.entries()) {
      const rows = await sql.unsafe(
        `select n::int from public."t_${value.replaceAll('"', '""')}"`,
      );
      assertEquals([...rows], [{ n }, { n }]);
    }
    assertEquals(await server.count("t_de"), 2);
    await until(async () =>
      (await sql`select from pg_stat_activity where application_name = 'conveyor'`)
        .length === 1
    );
  },
);
