/** The types of Parquet files and of PostgreSQL reach Parquet files, as pyarrow and DuckDB read them. */
import { assertEquals, assertMatch } from "@std/assert";
import { changeType } from "../../../lib/connectors/postgres/changes/change_type.ts";
import { postgresSink } from "../../../lib/connectors/postgres/definition.ts";
import type { Column } from "../../../lib/connectors/postgres/wire/pgoutput.ts";
import { driver as tables } from "../../../lib/connectors/postgres/sink/writer.ts";
import { ClusterTypes } from "../../fixtures/drivers/cluster_types.ts";
import {
  openSink,
  optionsOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { openSource } from "../postgres/slot.ts";
import { peers, peersMissing } from "../../fixtures/servers/parquet_peers.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { announce, namesIn, takeRows, write } from "./typed_sinks.ts";

testOrSkip(
  peersMissing,
  "a pipeline copies a Parquet file with all its types, and keeps them after a restart",
  async () => {
    using folder = new OnceFolder().pipeline({
      read: { connector: { file: { path: "in.*" } } },
      pass: { function: "export default (record) => record;" },
      write: {
        connector: {
          file: {
            folder: "out",
            format: "parquet",
            require_empty: false,
            keep_types: false,
          },
        },
      },
    });
    const { path } = folder;
    await peers(path, "write");
    Deno.renameSync(`${path}/zstd.parquet`, `${path}/in.parquet`);
    await folder.once("--data-dir state");
    Deno.renameSync(namesIn(`${path}/out`)[0]!, `${path}/ours_copy.parquet`);
    assertEquals(await peers(path, "check", "100"), "ours_copy.parquet");

    folder.write("in.jsonl", '{"ok":"yes"}\n{"price":1,"more":true}\n');
    const { stderr } = await folder.run("once p.yaml --data-dir state");
    assertMatch(stderr, /column widened.*ok/);
    assertMatch(
      `${await takeRows(`${path}/out`)}`,
      /"ok":"yes".*{"id":null,"money":null,"price":1\.00,.*"items":null,"more":true}$/,
    );
  },
);

testOrSkip(
  postgresMissing ?? peersMissing,
  "postgres and the types of a source",
  async (t) => {
    await using server = await PostgresServer.start();
    const { sql, url } = server;

    await t.step("bytes reach bytea, and other texts stay", async () => {
      const cluster = new ClusterTypes(), stage = cluster.stage("out");
      await sql`create table blobs (raw bytea, list bytea[], word bytea)`;
      const options = optionsOf(postgresSink, { url, table: "blobs" });
      await using sink = await openSink(tables, options, stage);
      await sink.write(['{"word":"word"}']);
      const list = { type: "array", items: "bytes" };
      await announce(cluster, { Raw: "bytes", list, word: "string" });
      await sink.write([
        '{"Raw":"AP8=","list":["AA==",null],"word":"word"}',
        '{"Raw":"\\\\x01"}',
      ]);
      const rows = await sql`
        select concat_ws(' ', raw, array_to_string(list, ',', '-'), word) as text from blobs`;
      assertEquals(rows.map(({ text }) => text), [
        "\\x776f7264",
        "\\x00ff \\x00,- \\x776f7264",
        "\\x01",
      ]);
      assertEquals(stage.logged, []);
    });

    await t.step(
      "a text that replaces the bytes of a table is not taken for Base64",
      () =>
        inFolder(async (folder) => {
          const cluster = new ClusterTypes(), stage = cluster.stage("out");
          const columns = [{ name: "raw", type: 17, modifier: -1 }] as Column[];
          await cluster.stage("in").types.announce(
            changeType([{ id: 1, columns }]),
          );
          const [hex, word] = ['{"raw":"\\\\x01"}', '{"raw":"redacted"}'];
          await sql`create table masked (raw bytea)`;
          const options = optionsOf(postgresSink, { url, table: "masked" });
          await using sink = await openSink(tables, options, stage);
          await sink.write([word]);
          const [row] = await sql`select encode(raw, 'escape') from masked`;
          assertEquals(row!.encode, "redacted");

          assertEquals(await write({ folder }, stage, [hex]), "ok");
          await takeRows(folder);
          await write({ folder }, stage, [word]);
          assertEquals(await takeRows(folder), [word]);
        }),
    );

    await t.step(
      "a table gives Parquet its types",
      () =>
        inFolder(async (folder) => {
          const cluster = new ClusterTypes();
          await sql`create table orders (id int primary key, total numeric(9, 2), any_size numeric,
          at timestamptz, ends timestamp, day date, raw bytea, doc jsonb, unset bigint)`;
          await using source = await openSource(server, cluster.stage("in"), {
            tables: ["orders"],
          });
          await sql.unsafe(
            `insert into orders values (1, 1.5, 2.25, '2026-01-31 08:00:00.123456Z',
          'infinity', '2026-01-31', '\\x00ff', '[1, "a"]')`,
          );
          const change = textOf((await source.take(1))[0]!.payload);
          assertEquals(
            await write({ folder }, cluster.stage("out"), [change]),
            "ok",
          );
          const [[before, after, values]] = JSON.parse(
            await peers(
              folder,
              "query",
              "select typeof(before), typeof(after), after::text from '*.parquet'",
            ),
          );
          assertEquals(
            after,
            'STRUCT(id INTEGER, total DECIMAL(9,2), any_size DECIMAL(38,2), "at" TIMESTAMP WITH TIME ZONE, ends TIMESTAMP, "day" DATE, raw BLOB, doc JSON, unset BIGINT)',
          );
          assertMatch(before, /^STRUCT\(id INTEGER, total DECIMAL\(9,2\)/);
          assertMatch(values, /1\.50.*00\.123456\+00.*infinity.*x00.*xFF/);
        }),
    );
  },
);
