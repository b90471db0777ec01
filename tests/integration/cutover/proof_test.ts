/** Others write to the target after `--prepare --verify before`. No user of the pipeline is a superuser. */
import {
  assertEquals,
  assertMatch,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import { VerifyClient } from "../../../clients/verify_client.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { shortenPolls } from "../../fixtures/time/short_polls.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { Moving } from "./moving.ts";

shortenPolls();

const before = ["--verify", "before"];
/** The write of each table. */
const writes = {
  inserted: "insert into inserted values (9, 9)",
  updated: "update updated set n = 0",
  deleted: "delete from deleted where id = 1",
  truncated: "truncate truncated",
  copied: "copy copied from stdin;\n9\t9\n\\.",
  rewritten: "alter table rewritten alter n type int using 0",
  parted: "update parted_1 set n = 0",
  replica: "set session_replication_role = replica; update replica set n = 0",
};
const tableSql = (name: string) =>
  `create table ${name} (id int primary key, n int) ${
    name === "parted"
      ? "partition by range (id); create table parted_1 partition of parted for values from (0) to (99)"
      : ""
  }; insert into ${name} values (1, 1), (2, 2)`;
const guardSql = `select tgname from pg_trigger where tgname ~ '^conveyor'
  union all select relname from pg_class where relname ~ '^guard'`;

testOrSkip(postgresMissing, "a proof stays true", async (t) => {
  await using server = await PostgresServer.start({ superuser: false });
  await using router = await EmbeddedRouter.start();
  await using client = await VerifyClient.connect(router.url);
  const proven = async (id: string, ...tables: string[]) => {
    const moving = await Moving.create(id, router, server);
    await moving.source.unsafe(tables.map(tableSql).join(";"));
    await moving.mirror();
    await moving.cutover(0, "--prepare", ...before);
    return moving;
  };
  const all = Object.keys(writes).map((it) => `public.${it}`).sort();
  await using moving = await proven("shop", ...Object.keys(writes), "calm");
  const { source, target, targetAdmin } = moving;
  const doubted = async () =>
    (await moving.cutover(0, "--check", ...before)).since_proof!.doubted
      .toSorted();

  await t.step("the mirror and a rollback raise no doubt", async () => {
    await source`insert into calm values (3, 3), (4, 4)`;
    await source`update parted set n = 5 where id = 1`;
    await source`delete from updated where id = 2`;
    await target.unsafe("begin; delete from calm; rollback");
    const { stdout } = await router.ctl(
      "cutover",
      "shop",
      "--no-freeze",
      "--check",
      ...before,
    );
    assertMatch(
      stdout,
      /18 rows of 9 tables.*\n-- Rows changed since the proof: 4\n-- The target is ready/,
    );
  });

  await t.step("each kind of write is found", async () => {
    const { replica, ...own } = writes;
    await server.restore(
      Object.values(own).map((it) => it.endsWith(".") ? it : `${it};`).join(
        "\n",
      ),
      moving.targetUrl,
    );
    await targetAdmin.unsafe(`${replica}; reset session_replication_role`);
    assertEquals(await doubted(), all);
    const { stderr } = await moving.cutover(78, ...before);
    assertEquals(
      /wrong rows in (.*)\. To/.exec(stderr)![1]!.split(", ").sort(),
      all,
    );
    assertEquals((await router.ctl("verify", "shop", "--repair")).code, 0);
  });

  await t.step("a guard that was off makes the proof void", async () => {
    for (
      const breach of [
        "alter table parted_1 disable trigger user; alter table parted_1 enable trigger user",
        "alter table parted disable trigger conveyor_guard_update; alter table parted enable always trigger conveyor_guard_update",
        'drop function conveyor."guard shop/copy" cascade',
      ]
    ) {
      await moving.cutover(0, "--prepare", ...before);
      await target.unsafe(breach);
      assertMatch(
        (await moving.cutover(78, ...before)).stderr,
        /is void, because its triggers .*public\.parted/,
      );
    }
  });

  await t.step("a write during the scan is found", async () => {
    const request = { pipelineId: "shop", prepare: true, verify: "before" };
    await moving.cutover(0, "--prepare", ...before);
    // The scan cannot see this write, because it commits later.
    await target.unsafe("begin; update calm set n = 0 where id = 1");
    await Array.fromAsync(client.cutover(request));
    await target`commit`;
    assertEquals(await doubted(), ["public.calm"]);
    await target`update calm set n = 1 where id = 1`;
  });

  await t.step(
    "an open write stops the switch, and the guard stays",
    async () => {
      await target.unsafe("begin; update deleted set n = 0");
      await assertRejects(
        () =>
          Array.fromAsync(
            client.cutover({
              pipelineId: "shop",
              verify: "before",
              freeze: false,
            }),
          ),
        Error,
        "others write to the target: public.deleted",
      );
      await target`rollback`;
      await target`update inserted set n = n`;
      await source`insert into copied values (3, 3)`;
    },
  );

  await t.step(
    "the switch verifies doubted tables, and removes the guard",
    async () => {
      const { rows, since_proof } = await moving.cutover(0, ...before);
      assertEquals([rows, since_proof!.changed_rows], [6, 1]);
      assertEquals(since_proof!.doubted.toSorted(), [
        "public.calm",
        "public.inserted",
      ]);
      assertEquals([...await target.unsafe(guardSql)], []);
      await moving.assertEqualDumps();
      await moving.assertEqualData();
    },
  );

  await t.step(
    "a new partition has no guard, and delete removes the others",
    async () => {
      await using gone = await proven("gone", "parted");
      await gone
        .source`create table parted_2 partition of parted for values from (99) to (999)`;
      await gone.cutover(0, "--prepare");
      await gone.target`insert into parted_2 values (100, 1)`;
      assertStringIncludes(
        (await gone.cutover(78, ...before)).stderr,
        "public.parted",
      );
      const { code, stderr } = await router.ctl("delete", "gone", "--force");
      assertEquals(code, 0, stderr);
      assertEquals([...await gone.target.unsafe(guardSql)], []);
    },
  );

  await t.step("a reader does not fail the switch", async () => {
    await using read = await proven("held", "calm");
    await read.targetAdmin.unsafe("begin; table calm");
    const { warnings } = await read.cutover(0, ...before);
    await read.targetAdmin`commit`;
    assertStringIncludes(warnings.join(), "Cannot remove the triggers");
    await read.target.unsafe(
      /Run at the target: (DROP.*;)/.exec(warnings.join())![1]!,
    );
    assertEquals([...await read.target.unsafe(guardSql)], []);
  });

  await t.step("a table of another owner gets no guard", async () => {
    await using lent = await Moving.create("lent", router, server);
    await lent.source.unsafe(tableSql("calm"));
    await lent.targetAdmin.unsafe(
      "create table calm (id int primary key, n int); grant all on calm to mover",
    );
    await lent.mirror();
    const prepare = () => lent.cutover(0, "--prepare", "--no-owner", ...before);
    assertMatch(
      (await prepare()).warnings.join(),
      /until the mirror's user owns them at the target, and no subscription fills them: public.calm/,
    );
    await lent.targetAdmin`alter table calm owner to mover`;
    assertEquals((await prepare()).since_proof!.doubted, []);
  });

  await t.step("a table that a subscription fills gets no guard", async () => {
    await using fed = await proven("fed", "calm");
    const prepare = () => fed.cutover(0, "--prepare", ...before);
    await fed.sourceAdmin`create publication other for table calm`;
    await fed.targetAdmin.unsafe(
      `create subscription other connection '${fed.sourceUrl}' publication other
      with (slot_name = none, create_slot = false, enabled = false)`,
    );
    const { stderr } = await router.ctl(
      "cutover",
      "fed",
      "--no-freeze",
      "--check",
      ...before,
    );
    assertMatch(stderr, /void.*subscription.*public.calm/);
    assertEquals((await prepare()).since_proof!.doubted, ["public.calm"]);
    await fed.targetAdmin`drop subscription other`;
    assertEquals((await prepare()).since_proof!.doubted, []);
  });

  await t.step("delete names the triggers that it cannot reach", async () => {
    await using lost = await proven("lost", "calm");
    assertEquals([...await lost.target.unsafe(guardSql)].length, 6);
    await server.superuser`alter database lost_copy allow_connections false`;
    const { code, stderr } = await router.ctl("delete", "lost", "--force");
    assertEquals(code, 0, stderr);
    await lost.target.unsafe(/does not answer.*: (DROP.*;)/.exec(stderr)![1]!);
    assertEquals([...await lost.target.unsafe(guardSql)], []);
  });

  await t.step("delete names no triggers if there are none", async () => {
    await using bare = await Moving.create("bare", router, server);
    await bare.source.unsafe(tableSql("calm"));
    await bare.mirror();
    await bare.cutover(0, "--prepare");
    await using moved = await proven("moved", "calm");
    await moved.cutover(0, ...before);
    for (const { id } of [bare, moved]) {
      await server.superuser.unsafe(
        `alter database ${id}_copy allow_connections false`,
      );
      const { code, stderr } = await router.ctl("delete", id, "--force");
      assertEquals([code, stderr], [0, ""]);
    }
  });
});
