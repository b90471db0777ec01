/** A slot in a cluster: another router takes it from a frozen one, and its WAL is measured while nobody reads it. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  HostedRouter,
  onLoopback,
} from "../../fixtures/routers/hosted_router.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

testOrSkip(postgresMissing, "postgres slot in a cluster", async (t) => {
  await using server = await PostgresServer.start();
  await server.restart("max_slot_wal_keep_size=-1");
  await using cluster = await RouterCluster.start(3, { deno: onLoopback }, [
    "--http-addr",
    "127.0.0.1:0",
  ]);
  const { sql, url } = server, { nodes } = cluster;
  await sql`create table t (id int primary key)`;
  const file = `${cluster.folder}/shop.json`;
  await Deno.writeTextFile(
    file,
    JSON.stringify({
      id: "shop",
      enabled: true,
      stages: [
        { id: "read", connector: { postgres: { url, tables: ["t"] } } },
        { id: "show", connector: { log: {} } },
      ],
      edges: ["read -> show"],
    }),
  );
  const apply = async () => {
    const { code, stderr } = await cluster.ctl("apply", "-f", file);
    assertEquals(code, 0, stderr);
    return stderr;
  };
  const readerOf = async (id: number) => {
    await sql`insert into t values (${id})`;
    const find = () =>
      nodes.find(({ process }) =>
        HostedRouter.logged(process).join().includes(`"id":${id}}`)
      );
    await until(() => find() !== undefined);
    return find()!;
  };
  /** The samples of all routers. */
  const lags = async () => {
    const pages = await Promise.all(
      nodes.map(async (node) =>
        (await fetch(`${await node.dashboard()}metrics`)).text()
      ),
    );
    return Array.from(
      pages.join("\n").matchAll(/^conveyor_source_lag\{.*"shop".*\} (\d+)/gm),
      ([, bytes]) => Number(bytes),
    );
  };

  await t.step("apply warns of a server without a limit", async () => {
    assertMatch(await apply(), /no limit .* set max_slot_wal_keep_size/);
  });

  await t.step("another router reads on within 10 s", async () => {
    await until(async () =>
      (await sql`select from pg_stat_replication`).length > 0
    );
    const { process } = await readerOf(1);
    process.signal("SIGSTOP");
    try {
      const frozenMs = performance.now();
      await readerOf(2);
      const tookMs = performance.now() - frozenMs;
      assert(tookMs < 10_000, `${tookMs} ms`);
    } finally {
      process.signal("SIGCONT");
    }
  });

  await t.step(
    "one router measures the WAL of a disabled pipeline",
    async () => {
      assertEquals((await cluster.ctl("disable", "shop")).code, 0);
      await sql`select pg_logical_emit_message(true, 'pad', repeat('x', 5000000))`;
      await until(async () => {
        const { stdout } = await cluster.ctl("status", "shop");
        const found = await lags();
        return /MiB/.test(stdout) && found.length === 1 &&
          found[0]! > 5_000_000;
      });
      assertEquals((await cluster.ctl("delete", "shop")).code, 0);
      await until(async () => (await lags()).length === 0);
    },
  );
});
