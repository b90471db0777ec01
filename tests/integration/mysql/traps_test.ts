/** Ways in which readers of a binlog are known to fail, apart from values, statements and gaps. */
import { assert, assertEquals, assertRejects } from "@std/assert";
import { withConnection } from "../../../lib/connectors/mysql/connection.ts";
import {
  logEnd,
  Visibility,
} from "../../../lib/connectors/mysql/backfill/log_marks.ts";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { until } from "../../fixtures/time/until.ts";
import { Source, testOnBoth } from "./change_source.ts";

testOnBoth("the traps of a binlog", async (server, t) => {
  const isMariaDb = server.flavor === "mariadb";
  await server.query("create table t (id int primary key, v longtext)");
  const source = await Source.started(server);

  await t.step("keeps no binlog for idle tables", async () => {
    await source.after(
      "create database busy",
      "create table busy.t (n int)",
      "insert busy.t values (1)",
    );
    await server.purge();
    assertEquals(
      [await source.after("insert t values (0, 'a')"), source.gaps],
      [["insert 0,a"], []],
    );
  });

  await t.step(
    "copies with the three rights from a read-only server",
    async () => {
      await server.query(
        "create user reader identified by 'x'",
        "grant select on shop.* to reader",
        "grant replication slave, replication client on *.* to reader",
        "set global read_only = on",
      );
      const url = server.url.replace("admin:dolphin", "reader:x");
      const rows = await new Source(server, { url, existing_rows: true })
        .after();
      assertEquals(rows.map((it) => it.split(" ")[1]), ["0,a"]);
    },
  );

  await t.step(
    "resumes inside a transaction if the connection breaks inside an event, beside other readers",
    async () => {
      await using proxy = new TcpProxy(server.port);
      const cut = await Source.started(server, {
        url: server.url.replace(`${server.port}`, `${proxy.port}`),
      });
      const other = await Source.started(server),
        ids = Array.from({ length: 20_000 }, (_, n) => n + 1);
      await server.query(
        "create table many (id int primary key, d decimal(65))",
        `insert many values ${ids.map((id) => `(${id}, 1)`)}`,
      );
      proxy.tamperAnswers = (_, at) => at > 300_000 && proxy.freeze();
      const failed = assertRejects(() => cut.read(), Error, "Cannot use MySQL");
      await until(() => cut.payloads.length > 0);
      proxy.kill();
      await failed;
      const first = cut.payloads;
      assert(first.length < ids.length);
      cut.options = {};
      const [rest, ...wholes] = await Promise.all(
        [cut, source, other].map((it) => it.read()),
      );
      for (const payloads of [[...first, ...rest!], ...wholes]) {
        assertEquals(payloads.map((it) => JSON.parse(it).after.id), ids);
      }
    },
  );

  await t.step(
    "waits for a commit that the binlog has and queries do not see",
    async () => {
      const setting = `set global rpl_semi_sync_${
        isMariaDb ? "master" : "source"
      }`;
      await server.query(
        ...isMariaDb
          ? []
          : ["install plugin rpl_semi_sync_source soname 'semisync_source.so'"],
        `${setting}_wait_point = after_sync`,
        `${setting}_timeout = 600000`,
        `${setting}_enabled = on`,
      );
      await withConnection(server, async (db) => {
        const before = await logEnd(db), visibility = new Visibility(db);
        const written = server.query("update t set v = 'b' where id = 0");
        await until(async () =>
          await server.count(
            "information_schema.processlist where state like '%semi-sync%ACK%'",
          ) > 0
        );
        const end = await logEnd(db, true);
        assertEquals(
          [end.count - before.count, await visibility.sees(end)],
          [1, false],
        );
        await server.query(`${setting}_enabled = off`);
        await written;
        assert(await visibility.sees(end));
      });
    },
  );
});
