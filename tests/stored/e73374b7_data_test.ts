/**
 * Goal: this version goes on from each form that release e73374b7 has added to its files. Method: it opens the
 * files that the release wrote (see fixtures/releases/e73374b7/write.ts), and gets more input.
 */
import { rmSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { assert, assertEquals } from "@std/assert";
import { AdminClient } from "@conveyor/grpc";
import { serveSource } from "@conveyor/grpc/connector";
import { lastRunOf } from "../../lib/router/hosting/stages/scheduled_sources.ts";
import { openKvStore } from "../../lib/core/cluster/store/open_kv_store.ts";
import { storedIdentity } from "../../lib/core/cluster/store/stored_identity.ts";
import { remainsOf } from "../../lib/router/recovery/remains.ts";
import { sqliteSite } from "../integration/upkeep/sites.ts";
import { freePort } from "../fixtures/process/free_ports.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import { Nights } from "../fixtures/releases/e73374b7/nights.ts";
import { post, untilDetails } from "../fixtures/releases/e73374b7/shop.ts";
import { chain, file, linesOf, query } from "../fixtures/releases/pipelines.ts";
import { inWritten } from "../fixtures/releases/released_data.ts";
import {
  releaseMissing,
  withVersions,
} from "../fixtures/releases/released_source.ts";
import { said, untilEqual } from "../fixtures/releases/watching.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";

/** The steps for what both a data directory and a backup have. */
async function checkState(
  t: Deno.TestContext,
  router: HostedRouter,
  hooks: string,
): Promise<void> {
  const { folder, url } = router;

  await t.step("keeps the settings of level 8", async () => {
    assertEquals(
      await said(router, "get", "brokers"),
      Deno.readTextFileSync(`${folder}/brokers.yaml`)
        .replaceAll(/^ *repeated_names: last\n/gm, ""),
    );
    await router.apply(await said(router, "get", "brokers"));
    await untilEqual(router, () => post(hooks, { id: 0 }, "wrong"), 401);
  });

  await t.step(
    "keeps the problem of left-out data open",
    () => untilDetails(router, "hooks", 'table="orders" columns=note'),
  );

  await t.step("loses no further value of a vanished column", async () => {
    await untilEqual(router, () => post(hooks, { id: 3, note: "c" }), 200);
    await untilEqual(
      router,
      async () =>
        /"note" has no column/.test(
          await said(router, "letters", "list", "--pipeline", "hooks"),
        ),
      true,
    );
    assertEquals(query(folder, "select id from orders"), [[1], [2]]);
  });

  await t.step("misses a dead source, also beside a working one", async () => {
    await untilDetails(router, "ticks", "its service has no working replica");
    await using _other = await serveSource(async function* () {}, {
      address: "127.0.0.1:0",
      signals: false,
      register: { router: url, service: { serviceId: "us", name: "ticks" } },
    });
    await untilDetails(
      router,
      "ticks",
      'no working replica has all partitions of 1 source (source "eu")',
    );
  });

  await t.step("keeps the age of a lag", async () => {
    // The router reports the age at its last measurement, which can be from before this step.
    const leastMs = performance.timeOrigin -
      Number(Deno.readTextFileSync(`${folder}/behind-at`));
    await using admin = await AdminClient.connect(url);
    const lag = async () =>
      (await admin.getPipeline("behind", { includeLag: true }))!.status
        .lags["in"];
    await untilEqual(router, async () => Number((await lag())?.amount), 1);
    const { ageMs } = (await lag())!;
    assert(ageMs > leastMs, `${ageMs} ms must be above ${leastMs} ms`);
  });
}

Deno.test("a backup of release e73374b7", (t) =>
  inWritten("e73374b7/router", async (cwd) => {
    const env = { HOOKS: `127.0.0.1:${freePort()}` };
    const args = ["--data-dir", "empty"];
    await using router = await HostedRouter.start({ cwd, args, env });
    await said(router, "backup", "restore", "--file", "backup");
    await checkState(t, router, env.HOOKS);
  }));

Deno.test("a data directory of release e73374b7", (t) =>
  inWritten("e73374b7/router", async (cwd) => {
    await t.step("keeps the duration of a long run", async () => {
      const directory = `${cwd}/data`;
      const identity = (await storedIdentity(directory))!;
      await using store = await openKvStore({ directory, identity });
      const { state } = await remainsOf(store);
      const last = lastRunOf(state, { pipelineId: "polls", stageId: "in" });
      assert(last?.tookMs, JSON.stringify(last));
    });

    const env = { HOOKS: `127.0.0.1:${freePort()}` };
    await using router = await HostedRouter.start({ cwd, env });
    await checkState(t, router, env.HOOKS);
  }));

Deno.test("a copy of release e73374b7 in SQLite keeps its dropped and its refused rule", () =>
  inWritten("e73374b7/copy", async (cwd) => {
    const nights = new Nights(
      await sqliteSite(cwd, "from"),
      await sqliteSite(cwd, "to"),
    );
    await nights.assertGoesOn({ cwd });
  }));

// A cursor knows files by their inodes, which no kept folder has. So the release itself runs.
testOrSkip(
  await releaseMissing("e73374b7"),
  "a cursor of release e73374b7 tells an unread archive from a read one",
  () =>
    withVersions("e73374b7", async ({ folder, released, present }) => {
      const logs = `${folder}/logs`;
      Deno.mkdirSync(logs);
      Deno.writeTextFileSync(`${logs}/read.jsonl`, "1\n");
      Deno.writeFileSync(`${logs}/read.jsonl.gz`, gzipSync("1\n"));
      Deno.writeFileSync(`${logs}/unread.jsonl.gz`, gzipSync("0\n"));
      const pipeline = chain("logs", {
        in: file({ path: `${logs}/*`, follow: true }),
        out: file({ path: "out.jsonl" }),
      });
      const lines = ["1"], written = () => linesOf(`${folder}/out.jsonl`);
      for (const version of [released, present, present]) {
        await using router = await HostedRouter.start(version);
        await router.apply(JSON.stringify(pipeline));
        // The release skips the unread archive, and this version reads it once.
        if (version === released) {
          const skipped = `file=${logs}/unread.jsonl.gz count=1`;
          await untilDetails(router, "logs", skipped);
        } else if (!lines.includes("0")) lines.push("0");
        await untilEqual(router, written, lines);
        lines.push(`${lines.length + 1}`);
        Deno.writeTextFileSync(`${logs}/new.jsonl`, `${lines.length}\n`, {
          append: true,
        });
        await untilEqual(router, written, lines);
        await said(router, "disable", "logs", "--drain");
        // From now on, only the cursor knows that the content of its archive was read.
        rmSync(`${logs}/read.jsonl`, { force: true });
      }
    }),
);
