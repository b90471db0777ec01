/**
 * Goal: this version goes on from each form that release dbc4ea43 has added to its files. Method: it opens the
 * files that the release wrote (see fixtures/releases/dbc4ea43/write.ts), and gets more input.
 */
import { assertEquals, assertRejects } from "@std/assert";
import { AdminClient, DeadLetterClient } from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { noteKey } from "../../lib/router/hosting/stages/gap_checkpoints.ts";
import {
  order,
  pushOrders,
  totalsQuery,
  totalsUpTo,
} from "../fixtures/releases/dbc4ea43/sales.ts";
import { query } from "../fixtures/releases/pipelines.ts";
import { inWritten } from "../fixtures/releases/released_data.ts";
import { said, storedText, untilEqual } from "../fixtures/releases/watching.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";

/** The steps for what both a data directory and a backup have. */
async function checkState(
  t: Deno.TestContext,
  router: HostedRouter,
): Promise<void> {
  const { folder, url } = router;
  await using admin = await AdminClient.connect(url);
  await using letters = await DeadLetterClient.connect(url);
  const written = (id: string) => Deno.readTextFileSync(`${folder}/${id}.yaml`);
  const letterCount = async (pipelineId: string) =>
    (await Array.fromAsync(letters.list({ pipelineId }))).length;

  await t.step("keeps the settings of level 9", async () => {
    for (const id of ["keyed", "named", "patient"]) {
      assertEquals(await said(router, "get", id), written(id));
    }
  });

  await t.step("knows the source that a table has counted", async () => {
    const other = written("keyed").replace("id: keyed", "id: other");
    await assertRejects(() => admin.apply(other), Error, "has counted");
  });

  await t.step("keeps a window closed without close_after", async () => {
    await admin.apply(written("named").replace(/ *close_after:.*\n/, ""));
    const late = { ...order(9), at: "2020-01-01T00:00:00Z" };
    await pushOrders(url, "named", [late]);
    assertEquals(await letterCount("named"), 1);
  });

  await t.step("adds only new events to the exact totals", async () => {
    for (const table of ["keyed", "named"]) {
      await pushOrders(url, table, [2, 3].map(order));
      assertEquals(query(folder, totalsQuery(table)), [totalsUpTo(3)]);
    }
  });

  await t.step("follows on_error", async () => {
    let attempts = 0;
    const service = { serviceId: "failing", name: "failing" };
    await using _sink = await serveSink(() => {
      attempts++;
      throw new Error("broken");
    }, {
      address: "127.0.0.1:0",
      signals: false,
      register: { router: url, service },
    });
    await pushOrders(url, "strict", [order(1)]);
    assertEquals([attempts, await letterCount("strict")], [2, 1]);
  });

  await t.step("still expects a pulled source after an edit", async () => {
    const key = noteKey({ pipelineId: "ticks", stageId: "in" }, "pulled");
    const editedMs = Date.now();
    await admin.apply(`${await said(router, "get", "ticks")}description: new`);
    await untilEqual(router, async () => {
      const stored = JSON.parse(JSON.parse(await storedText(router, key)).note);
      return stored.editedMs >= editedMs && stored.note?.dueMs > editedMs;
    }, true);
  });
}

Deno.test("a backup of release dbc4ea43", (t) =>
  inWritten("dbc4ea43/router", async (cwd) => {
    const args = ["--data-dir", "empty"];
    await using router = await HostedRouter.start({ cwd, args });
    await said(router, "backup", "restore", "--file", "backup");
    await checkState(t, router);
  }));

Deno.test("a data directory of release dbc4ea43", (t) =>
  inWritten("dbc4ea43/router", async (cwd) => {
    await using router = await HostedRouter.start({ cwd });
    await checkState(t, router);
  }));
