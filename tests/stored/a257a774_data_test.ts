/**
 * Goal: this version goes on from each form that release a257a774 has added to its files. Method: it opens the
 * files that the release wrote (see fixtures/releases/a257a774/write.ts), and gets more input.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { AdminClient, copy, SourceClient } from "@conveyor/grpc";
import { FunctionFields } from "../../lib/connectors/kafka/mirror/function_fields.ts";
import { positionText } from "../../lib/core/records/table_change.ts";
import { openKvStore } from "../../lib/core/cluster/store/open_kv_store.ts";
import { storedIdentity } from "../../lib/core/cluster/store/stored_identity.ts";
import { liftedState } from "../../lib/connectors/shared/mirror/backfill/floor.ts";
import { firstState } from "../../lib/connectors/shared/mirror/backfill/progress.ts";
import { mirrorGapCommits } from "../../lib/connectors/shared/mirror/limits.ts";
import { remainsOf } from "../../lib/router/recovery/remains.ts";
import { runServer } from "../fixtures/process/server_process.ts";
import { linesOf, push, query } from "../fixtures/releases/pipelines.ts";
import { inWritten } from "../fixtures/releases/released_data.ts";
import { Hooks } from "../fixtures/releases/a257a774/hooks.ts";
import { said, untilEqual } from "../fixtures/releases/watching.ts";
import { HostedRouter, onLoopback } from "../fixtures/routers/hosted_router.ts";

const raft = ["--raft-addr", "127.0.0.1:0"];
const jsonIn = (path: string) => JSON.parse(Deno.readTextFileSync(path));

async function remainsIn(directory: string) {
  const identity = (await storedIdentity(directory))!;
  await using store = await openKvStore({ directory, identity });
  return { identity, ...await remainsOf(store) };
}

/** The steps for what both a data directory and a backup have. */
async function checkState(
  t: Deno.TestContext,
  router: HostedRouter,
  hooks: Hooks,
): Promise<void> {
  const { folder } = router;

  await t.step("keeps the settings of level 7", async () => {
    for (
      const [id, text] of Object.entries(jsonIn(`${folder}/pipelines.json`))
    ) {
      assertEquals(await said(router, "get", id), text);
    }
  });

  await t.step("keeps the last run of a schedule", async () => {
    await using admin = await AdminClient.connect(router.url);
    const { lastRun } = (await admin.getPipeline("polls"))!.status
      .schedules![0]!;
    assertEquals(
      `${lastRun?.seconds} ${lastRun?.nanos}`,
      Deno.readTextFileSync(`${folder}/last-poll`),
    );
    await said(router, "enable", "polls");
    await said(router, "trigger", "polls");
    // By now, a further run may be due.
    await untilEqual(
      router,
      () => linesOf(`${folder}/polls.jsonl`).slice(0, 3),
      ["1", "2", "3"],
    );
  });

  await t.step("knows the sender of a webhook", async () => {
    await hooks.sendRefused();
    await hooks.untilProblems(router, ["requests_refused"]);
  });
}

Deno.test("a backup of release a257a774", (t) =>
  inWritten("a257a774/router", async (cwd) => {
    const hooks = new Hooks();
    const args = ["--data-dir", "empty"];
    await using router = await HostedRouter.start({
      cwd,
      args,
      env: hooks.env,
    });
    await said(router, "backup", "restore", "--file", "backup");
    await checkState(t, router, hooks);
  }));

Deno.test("a data directory of release a257a774", (t) =>
  inWritten("a257a774/router", async (cwd) => {
    await t.step("has the stored turns of its producers", async () => {
      const { state } = await remainsIn(`${cwd}/data`);
      assertEquals(state.checkpoints.under("conveyor-turns/").length > 0, true);
    });

    await Deno.remove(`${cwd}/pipelines/served.yaml`);
    const hooks = new Hooks();
    const args = ["pipelines", "--disable-removed"];
    await using router = await HostedRouter.start({
      cwd,
      args,
      env: hooks.env,
    });

    await t.step("keeps the history of problems", async () => {
      const problems = JSON.parse(await said(router, "problems", "-o", "json"));
      const written: object[] = jsonIn(`${cwd}/problems.json`);
      assertEquals(problems, written.map((it) => ({ ...it, related: [] })));
    });

    await t.step("disables the pipeline of a removed file", async () => {
      await using admin = await AdminClient.connect(router.url);
      await untilEqual(
        router,
        async () => (await admin.getPipeline("served"))!.config.enabled,
        false,
      );
    });

    await t.step(
      "lets a producer go on at its offset",
      async () => {
        await using source = await SourceClient.connect(router.url, "orders");
        const sequenceNumber = (await source.resumePositions()).get(0)!;
        assertEquals(sequenceNumber, 2n);
        await source.push([{ id: { sequenceNumber }, json: { id: 3 } }]);
      },
    );

    await t.step("keeps the keys of a renamed stage", async () => {
      await push(router, "orders", 3, { id: 1 }, { id: 4 });
      assertEquals(
        linesOf(`${cwd}/orders.jsonl`).map((it) => JSON.parse(it).id),
        [1, 2, 3, 4],
      );
    });

    await checkState(t, router, hooks);
  }));

Deno.test("a disk of release a257a774", (t) =>
  inWritten("a257a774/disks", async (cwd) => {
    await t.step("stays out if it has seen its original", async () => {
      const { code, stderr } = await runServer([
        ...["--data-dir", "copy", "--node-id", "3", ...raft],
        ...["--advertise-addr", "127.0.0.1:1"],
        ...["--listen-addr", "127.0.0.1:0", "--http-addr", "off"],
      ], { cwd, deno: onLoopback });
      assertMatch(stderr, /it is a copy of node 3/);
      assertEquals(code, 78);
    });

    await t.step(
      "keeps only its id if it has given up its history",
      async () => {
        const { identity, lastIndex } = await remainsIn(`${cwd}/emptying`);
        assertEquals([identity.nodeId, lastIndex], [3, 0]);
      },
    );

    await t.step("keeps the timeline of its snapshot", async () => {
      const { replicated } = await remainsIn(`${cwd}/aside`);
      assertEquals(replicated.timeline, jsonIn(`${cwd}/timeline.json`));
    });

    await t.step("gives back the pipeline that it has put aside", async () => {
      const args = ["--data-dir", "aside", "--node-id", "3", ...raft];
      await using router = await HostedRouter.start({ cwd, args });
      const gaps = await said(router, "gaps", "-o", "json");
      assertMatch(gaps, /undone the creation of pipeline \\"later/);
      await said(
        router,
        "apply",
        "-f",
        /apply (\S+) of router 3/.exec(gaps)![1]!,
      );
      await push(router, "later", 1, { id: 1 });
      assertEquals(linesOf(`${cwd}/orders.jsonl`), ['{"id":1}']);
    });
  }));

Deno.test("a copy of release a257a774 in SQLite", (t) =>
  inWritten("a257a774/copy", async (cwd) => {
    const assertCopies = async (
      folder: string,
      table: string,
      more: object,
    ) => {
      await copy(`${cwd}/shop.db`, `${cwd}/${folder}/shop.db`, {
        table,
        ...more,
      });
      const all = `select * from ${table}`;
      assertEquals(query(`${cwd}/${folder}`, all), query(cwd, all));
    };
    query(cwd, "drop index codes");
    query(cwd, "insert into items values (3, 7, '7'), (4, 7, 2.5)");
    query(cwd, "alter table kinds drop old");

    await t.step("tells its own rules from the user's", async () => {
      query(`${cwd}/whole`, "create index mine on items (size)");
      await assertCopies("whole", "items", { replace: true });
      assertEquals(
        query(
          `${cwd}/whole`,
          "select name from pragma_index_list('items') where origin = 'c'",
        ),
        [["mine"]],
      );
    });
    await t.step(
      "keeps numbers beside texts",
      () =>
        assertCopies("mixed", "items", {
          query: "select * from items",
          key: "id",
        }),
    );
    await t.step(
      "follows its source after a killed first run",
      () => assertCopies("killed", "kinds", { replace: true }),
    );
  }));

Deno.test("a mirror of release a257a774 keeps its floor and its computed fields", () =>
  inWritten("a257a774/notes", async (folder) => {
    const memory = {
      load: (name: string) => Deno.readTextFile(`${folder}/${name}`),
      save: (name: string, text: string) =>
        Deno.writeTextFile(`${folder}/${name}`, text),
    };
    const state = await liftedState(
      memory,
      firstState("shop"),
      positionText(100n, 0),
    );
    assertEquals(state?.offset, 800 + mirrorGapCommits);
    assertEquals(await new FunctionFields(memory).of("public.items"), [
      "length",
    ]);
  }));
