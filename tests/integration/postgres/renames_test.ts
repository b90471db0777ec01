/** A rename that would skip the changes of a slot is refused. A removal is a gap, until its source comes back. */
import { assertEquals, assertMatch } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { AdminClient } from "../../../lib/pipelines/apply/admin_client.ts";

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
    const file = (
      pipeline: string,
      source: string,
    ) => `{ id: ${pipeline}, enabled: true, edges: [${
      source.split(",")[0]
    } -> out], stages: [
      { id: ${source}, connector: { postgres: { url: "${server.url}", tables: [orders] } } },
      { id: out, connector: log }] }`;
    const apply = (pipeline: string, source: string) =>
      router.apply(file(pipeline, source));
    const refusal = async (pipeline: string, source: string) =>
      (await router.tryApply(file(pipeline, source))).stderr;
    const removeSource = () =>
      router.apply(
        "{ id: p, enabled: true, edges: [in -> out], stages: [{ id: in, source: other }, { id: out, connector: log }] }",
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
      const said = await removeSource();
      assertEquals([said.match(/are never read/), await gaps()], [null, []]);
      await until(async () =>
        (await sql("select from pg_replication_slots where active")).length ===
        0
      );
      await sql(/select pg_drop.*/.exec(said)![0]);
      await apply("p", "read");
      await allArrive();
    });

    await step("a new id needs was, and then skips nothing", async () => {
      await pauseAndInsert("p");
      assertMatch(await refusal("p", "orders"), /was must be "read".*skipped/);
      await apply("p", "orders, was: read");
      await allArrive();
      assertEquals(await gaps(), []);
    });

    await step(
      "a rollback reads what a removal has skipped, and closes the gap",
      async () => {
        await pauseAndInsert("p");
        assertMatch(await removeSource(), /never read \(1\)/);
        assertMatch((await router.ctl("status", "p")).stdout, /Gap: An edit/);
        await using admin = await AdminClient.connect(router.url);
        const metric = 'conveyor_source_gaps{pipeline="p",stage="read"}';
        assertEquals((await admin.metrics())[metric], 1);
        await router.ctl("rollback", "p");
        await router.ctl("enable", "p");
        await allArrive();
        assertEquals(await gaps(), []);
      },
    );

    await step("a pipeline with a new id needs was", async () => {
      await pauseAndInsert("p");
      assertMatch(await refusal("q", "orders"), /was must be "p".*skipped/);
      await apply("q, was: p", "orders");
      await allArrive();
      assertEquals(await gaps(), []);
    });

    await step("a prune says that it drops unread changes", async () => {
      await pauseAndInsert("q");
      await Deno.writeTextFile(
        `${router.folder}/next.yaml`,
        "{ id: r, edges: [in -> out], stages: [{ id: in, source: other }, { id: out, connector: log }] }",
      );
      for (const flag of ["--diff", "--yes"]) {
        const { stderr } = await router.ctl(
          "apply",
          "-f",
          "next.yaml",
          "--prune",
          flag,
        );
        assertMatch(stderr, /unread changes of replication slot .* never read/);
      }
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
