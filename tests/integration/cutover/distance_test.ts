/** The round trips of `verify` and `cutover` for many small tables. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { assertTrips } from "../../fixtures/net/link.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { statementTrips } from "../sql/distance_steps.ts";
import { Moving } from "./moving.ts";

const tables = 20;

testOrSkip(postgresMissing, "many small tables far away", async (t) => {
  await using old = await PostgresServer.start({ roundTripMs: 1 });
  await using server = await PostgresServer.start({ roundTripMs: 1 });
  for (const each of [old, server]) await each.restart("ssl=off");
  await using router = await EmbeddedRouter.start();
  await using moving = await Moving.create("shop", router, server, old);
  for (let n = 0; n < tables; n++) {
    await moving.source.unsafe(
      `create table t${n} (id int primary key, note text, parent int references t0);
      create index on t${n} (note); insert into t${n} select generate_series(1, ${n}), 'old'`,
    );
  }
  await moving.mirror();
  const verify = async (code: number, ...flags: string[]): Promise<string> => {
    const ended = await router.ctl("verify", "shop", ...flags);
    assertEquals(ended.code, code, ended.stdout + ended.stderr);
    return ended.stdout;
  };
  /** The source also gets the polls of the mirror, so only its reads of rows count. */
  const tripsOf = async (work: () => Promise<unknown>) => {
    let target: string[] = [];
    const source = await old.link.tripsOf(async () => {
      target = await statementTrips(server.link, work);
    });
    return {
      target,
      source: source.filter((it) => / from only public/.test(it)),
    };
  };
  await verify(0);

  await t.step("verify reads all of them at once", async () => {
    const { source, target } = await tripsOf(() => verify(0));
    assertTrips(source, 1);
    // These are two requests. On a busy machine, answers can come between their pieces.
    assertTrips(target, 8);
  });

  await t.step("verify finds each kind of wrong row among them", async () => {
    await moving.target.unsafe(
      `insert into t0 values (1); insert into t3 values (0);
      delete from t5 where id = 2; update t7 set note = 'new' where id = 7`,
    );
    const report = await verify(1);
    const wrong = { t0: "extra", t3: "extra", t5: "missing", t7: "different" };
    for (const [table, verdict] of Object.entries(wrong)) {
      assertMatch(
        report,
        new RegExp(`${verdict}.*${table}\\b|${table}\\b.*${verdict}`),
      );
    }
    await verify(0, "--repair");
  });

  await t.step(
    "cutover takes at most four round trips for an object",
    async () => {
      let changes = 0;
      const { source, target } = await tripsOf(async () => {
        changes = (await moving.cutover(0)).changes!;
      });
      assert(changes >= tables);
      const ofDump = /^Q \S* ?(SELECT|SET|LOCK|PREPARE|EXECUTE|BEGIN|WITH)/;
      assertTrips(target.filter((it) => !ofDump.test(it)), 4 * changes + 60);
      // The rehearsal, two snapshots, `verify`, and the mark of the seal.
      assertTrips(source, 5);
      await moving.assertEqualDumps();
      await moving.assertEqualData();
    },
  );
});
