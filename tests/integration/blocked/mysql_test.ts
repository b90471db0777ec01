/** A blocked pipeline keeps no statement and no shutdown of MySQL or MariaDB waiting, and loses nothing. */
import { until } from "../../fixtures/time/until.ts";
import { testOnBoth } from "../mysql/change_source.ts";
import { numbersBelow } from "../../fixtures/servers/mysql.ts";
import { BlockedSink, manyRows, passes, rowBytes } from "./blocked_sink.ts";

const columns = "(id int primary key, note text)";
/** For `client`, because `query` has a timeout. */
const fill = (table: string) =>
  `insert into ${table} select n + 1, repeat('x', ${rowBytes}) from ${
    numbersBelow(manyRows)
  }`;

testOnBoth("the application works beside blocked sources", async (server) => {
  await using sink = await BlockedSink.start();
  const { url } = server;
  const sessions = (condition: string) =>
    server.count(`information_schema.processlist where ${condition}`);
  const untilWaiting = (count: number) =>
    until(async () =>
      await sessions("state in ('Sending to client', 'Writing to net')") >=
      count
    );
  await server.query(
    ...["changed", "copied", "queried"].map((name) =>
      `create table ${name} ${columns}`
    ),
  );
  await server.client(`${fill("copied")}; ${fill("queried")}`);
  const query = { url, query: "select id, note from queried" };
  await sink.add("altered", { mysql: query });
  await untilWaiting(1);
  await server.query("alter table queried add more int");

  await sink.add("changes", { mysql: { url, tables: ["changed"] } });
  await sink.add("copy", {
    mysql: { url, tables: ["copied"], existing_rows: true },
  });
  await sink.add("cursor", { mysql: { ...query, cursor: "id", key: ["id"] } });
  await server.client(fill("changed"));
  await sink.reached();
  await untilWaiting(3);
  await server.query(
    "alter table changed add more int",
    "alter table copied comment 'altered'",
    "create database other",
    "drop database other",
  );
  // No file of the binlog and no snapshot stays in use.
  await until(async () =>
    await sessions("command like 'Binlog Dump%'") === 0 &&
    await server.count("information_schema.innodb_trx") === 0, 200);
  const counts = { altered: manyRows, changes: manyRows, copy: manyRows };
  await sink.delivers({ ...counts, cursor: manyRows });
});

testOnBoth("a blocked source keeps no shutdown waiting", async (server) => {
  await using sink = await BlockedSink.start();
  const { url } = server;
  await server.query(`create table t ${columns}`);
  await sink.add("changes", { mysql: { url, tables: ["t"] } });
  await server.client(fill("t"));
  await sink.add("query", { mysql: { url, query: "select * from t" } });
  await sink.reached();
  await passes(server.shutDown());
  await server.restart();
  await sink.delivers({ changes: manyRows, query: manyRows });
});

testOnBoth(
  "a purge under a blocked source passes, and is a gap",
  async (server) => {
    await using sink = await BlockedSink.start();
    await server.query(`create table t ${columns}`);
    await sink.add("changes", { mysql: { url: server.url, tables: ["t"] } });
    await server.client(fill("t"));
    await sink.reached();
    await server.purge();
    sink.isOpen = true;
    await until(async () =>
      /purged/.test((await sink.router.ctl("gaps")).stdout)
    );
  },
);
