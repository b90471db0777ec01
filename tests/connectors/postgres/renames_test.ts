/** An edit that skips the changes of a slot is a gap, and its advice brings them back. */
import { assertEquals, assertMatch } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { postgresMissing, PostgresServer } from "../servers/postgres.ts";
import { AdminClient } from "../../../lib/apply/admin_client.ts";

testOrSkip(
  postgresMissing,
  "renames of a postgres source",
  async ({ step }) => {
    await using server = await PostgresServer.start();
    await using router = await HostedRouter.start();
    const sql = (text: string) => server.sql.unsafe(text);
    await sql(
      "create table orders (id serial primary key); create table other (n int)",
    );
    const apply = (pipeline: string, source: string, enabled = true) =>
      router.apply(
        `{ id: ${pipeline}, enabled: ${enabled}, edges: [${
          source.split(",")[0]
        } -> out], stages: [
      { id: ${source}, connector: { postgres: { url: "${server.url}", tables: [orders] } } },
      { id: out, connector: log }] }`,
      );
    let count = 0;
    const insert = () =>
      sql(
        `insert into orders values (${++count}); insert into other values (1)`,
      );
    const allArrive = async (): Promise<void> => {
      await insert();
      await until(() =>
        new Set(router.logged.map((it) => /"id\\?":(\d+)/.exec(it)![1]))
          .size === count
      );
    };
    const pauseAndInsert = async (id: string): Promise<void> => {
      await router.ctl("pause", id, "--drain");
      await until(async () =>
        (await sql("select from pg_replication_slots where active")).length ===
          0
      );
      await insert();
    };
    const gaps = async (): Promise<unknown[]> =>
      JSON.parse((await router.ctl("gaps", "-o", "json")).stdout);
    await apply("p", "first");
    await allArrive();

    await step("no gap if nothing was unread", async () => {
      const said = await apply("p", "read");
      assertEquals([said.match(/never read/), await gaps()], [null, []]);
      await sql(/select pg_drop.*/.exec(said)![0]);
      await allArrive();
    });

    await step(
      "a late was reads what was skipped, and closes the gap",
      async () => {
        await pauseAndInsert("p");
        assertMatch(
          await apply("p", "orders"),
          /never read \(1\).*add "was: read"/,
        );
        assertMatch((await router.ctl("status", "p")).stdout, /Gap: An edit/);
        await using admin = await AdminClient.connect(router.url);
        const metric = 'conveyor_source_gaps{pipeline="p",stage="read"}';
        assertEquals((await admin.metrics())[metric], 1);
        await insert();
        assertMatch(await apply("p", "orders, was: read"), /read again/);
        await allArrive();
        assertEquals(await gaps(), []);
      },
    );

    await step("a new source that starts later is a gap", async () => {
      assertMatch(await apply("p", "late", false), /before the new stage runs/);
      assertEquals((await gaps()).length, 1);
      await insert();
      await router.ctl("rollback", "p");
      await allArrive();
      assertEquals(await gaps(), []);
    });

    await step("the advice for a pipeline with a new id works", async () => {
      await pauseAndInsert("p");
      assertMatch(
        await apply("q", "orders"),
        /never read \(1\).*"was: p".*delete q --force/,
      );
      await router.ctl("delete", "q", "--force");
      await apply("q, was: p", "orders");
      await allArrive();
      assertEquals(await gaps(), []);
    });

    await step("a prune that drops unread changes is a gap", async () => {
      await pauseAndInsert("q");
      await apply("r", "orders");
      for (const flag of ["--diff", "--yes"]) {
        const { stderr } = await router.ctl(
          "apply",
          "-f",
          "pipeline.yaml",
          "--prune",
          flag,
        );
        assertMatch(stderr, /unread changes of replication slot .* never read/);
      }
      assertEquals((await gaps()).length, 1);
    });

    await step("a renamed mirror keeps its tables", async () => {
      await sql("create database copy");
      const mirror = (id: string, source: string, sink: string) =>
        router.apply(
          `{ id: ${id}, enabled: true, edges: [${source[0]} -> ${
            sink[0]
          }], stages: [
        { id: ${source}, connector: { postgres: { url: "${server.url}", tables: [orders], existing_rows: true, slot: own } } },
        { id: ${sink}, connector: { postgres: { url: "${
            server.url.replace(/\w+$/, "copy")
          }", mirror: true } } }] }`,
        );
      const verify = async (id: string): Promise<void> => {
        const { code, stderr } = await router.ctl("verify", id);
        assertEquals(code, 0, stderr);
      };
      await mirror("m", "a", "b");
      await verify("m");
      const said = await mirror("n, was: m", "c, was: a", "d, was: b");
      assertEquals(said.match(/read again|left behind/), null);
      await insert();
      await verify("n");
    });
  },
);
