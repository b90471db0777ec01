/** A binlog that is purged or reset, and a source that meets another server. */
import { assertEquals, assertRejects } from "@std/assert";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { until } from "../../fixtures/time/until.ts";
import { Source, testOnBoth } from "./change_source.ts";

testOnBoth("the gaps of a source", async (server, t) => {
  await server.query("create table t (id int primary key, v text)");

  await t.step("with a replica", async (t) => {
    await using replica = await server.startReplica();
    const behind = await Source.started(server),
      ahead = await Source.started(server);
    await behind.after("insert t values (1, 'a')");
    await server.query("insert t values (2, 'b')");
    await replica.catchUp(server);
    await replica.promote();
    await ahead.after("insert t values (3, 'c')");

    await t.step(
      "copies no rows from another server than that of the binlog",
      async () => {
        await using proxy = new TcpProxy(server.port);
        const url = server.url.replace(`${server.port}`, `${proxy.port}`);
        const copy = () =>
          new Source(server, { url, existing_rows: true }).after();
        assertEquals((await copy()).length, 3);
        for (let stray = proxy.accepted; stray > 0; stray--) {
          let count = 0;
          proxy.route = () => (++count === stray ? replica : server).port;
          await assertRejects(copy, Error, "a source needs one server");
        }
      },
    );

    await t.step(
      "follows a failover, and reports lost transactions",
      async () => {
        behind.server = ahead.server = replica;
        assertEquals(
          [await behind.after("insert t values (4, 'd')"), behind.gaps],
          [["insert 2,b", "insert 4,d"], []],
        );
        assertEquals(await ahead.after(), ["insert 4,d"]);
        ahead.assertGap(/^Server lacks transactions/);
      },
    );

    await t.step(
      "starts behind the first transaction of a new primary",
      async () => {
        const fresh = await Source.started(replica);
        assertEquals(
          [
            fresh.payloads,
            await fresh.after("insert t values (5, 'e')"),
            fresh.gaps,
          ],
          [[], ["insert 5,e"], []],
        );
      },
    );
  });

  const source = new Source(server);
  await t.step(
    "reports a purged binlog only if it had unread transactions",
    async () => {
      await source.read();
      await server.purge();
      assertEquals(
        [await source.after("insert t values (7, 'g')"), source.gaps],
        [["insert 7,g"], []],
      );
      await server.query("insert t values (8, 'lost')");
      await server.purge();
      assertEquals(await source.after("insert t values (9, 'i')"), [
        "insert 9,i",
      ]);
      source.assertGap(/^Binlog was purged/);
    },
  );

  const isOld = /^8\.0|Maria/.test(await server.value("select version()"));
  /** MariaDB refuses while it still sends to the last read. */
  const reset = () =>
    until(() =>
      server.query(isOld ? "reset master" : "reset binary logs and gtids").then(
        () => true,
        () => false,
      )
    );
  let lastId = 10;
  const assertReset = async (source: Source, transactions: number) => {
    const ids = Array.from({ length: transactions }, () => ++lastId);
    await reset();
    assertEquals(
      await source.after(
        `set timestamp = ${lastId}`,
        ...ids.map((id) => `insert t values (${id}, 'r')`),
      ),
      ids.map((id) => `insert ${id},r`),
    );
    source.assertGap(/^Binlog was reset/);
  };

  await t.step(
    "reports a reset binlog, also if its numbers have passed the cursor",
    async () => {
      await assertReset(source, 1);
      await assertReset(source, 3);
    },
  );

  await t.step("reports a reset before its first transaction", async () => {
    await assertReset(await Source.started(server), 4);
    await server.purge();
    await assertReset(await Source.started(server), 5);
    await reset();
    const empty = await Source.started(server),
      now = () => server.value("select now()"),
      made = await now();
    // A file has its time in seconds.
    await until(async () => await now() !== made);
    await assertReset(empty, 1);
  });
});
