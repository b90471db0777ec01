/** A database whose settings would lose commits or change values, if a connector kept them. */
import { assertEquals } from "@std/assert";
import { postgresSink } from "../../../lib/connectors/postgres/definition.ts";
import { driver } from "../../../lib/connectors/postgres/sink/writer.ts";
import {
  openSink,
  optionsOf,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { openSource } from "./slot.ts";

testOrSkip(postgresMissing, "postgres with unusual settings", async (t) => {
  await using server = await PostgresServer.start();
  const { sql, url } = server;

  await t.step(
    "the source sends exact values in their usual form",
    async () => {
      await sql.unsafe(`alter database postgres set extra_float_digits = -3;
      alter database postgres set DateStyle = German;
      alter database postgres set bytea_output = escape;
      create table kinds (f float8 primary key, day date, b bytea)`);
      await using source = await openSource(server, stageOf(), {
        tables: ["kinds"],
      });
      await sql`insert into kinds values (pi(), '2026-01-02', 'a')`;
      const [record] = await source.take(1);
      assertEquals(JSON.parse(textOf(record!.payload)).after, {
        f: Math.PI,
        day: "2026-01-02",
        b: "\\x61",
      });
    },
  );

  await t.step(
    "the sink waits for the disk, and keeps a stricter setting",
    async () => {
      await sql`create table commits (given text, used text default current_setting('synchronous_commit'))`;
      const options = optionsOf(postgresSink, { url, table: "commits" });
      for (const given of ["off", "remote_apply"]) {
        await sql.unsafe(
          `alter database postgres set synchronous_commit = ${given}`,
        );
        await using sink = await openSink(driver, options);
        // The second write knows the table, and takes a shorter way.
        await sink.write([JSON.stringify({ given })]);
        await sink.write([JSON.stringify({ given })]);
      }
      assertEquals([
        ...await sql`select distinct * from commits order by given`,
      ], [
        { given: "off", used: "on" },
        { given: "remote_apply", used: "remote_apply" },
      ]);
    },
  );
});
