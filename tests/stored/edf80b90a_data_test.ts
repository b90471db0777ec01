/**
 * Goal: this version goes on from the files of release edf80b90a. Method: it opens the files that the release wrote
 * (see fixtures/releases/edf80b90a/write.ts), and gets more input.
 */
import { assertEquals } from "@std/assert";
import { serveBook } from "../fixtures/releases/0e33c0539/shop.ts";
import { push } from "../fixtures/releases/pipelines.ts";
import { inWritten } from "../fixtures/releases/released_data.ts";
import { said, untilEqual } from "../fixtures/releases/watching.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";
import { checkState, releasedKeys, takeIds } from "./shop_state.ts";

Deno.test("a backup of release edf80b90a", (t) =>
  inWritten("edf80b90a/router", async (cwd) => {
    const args = ["--data-dir", "empty"];
    await using router = await HostedRouter.start({ cwd, args });
    await said(router, "backup", "restore", "--file", "backup");
    const keys: string[][] = [];
    await using _book = await serveBook(router.url, keys);
    await checkState(t, router, keys, []);
  }));

Deno.test("a data directory of release edf80b90a", (t) =>
  inWritten("edf80b90a/router", async (cwd) => {
    await using router = await HostedRouter.start({ cwd });
    const keys: string[][] = [];
    await using _book = await serveBook(router.url, keys);
    const waiting = ["waiting 1", "waiting 2"];
    await checkState(t, router, keys, waiting);

    await t.step("keeps the keys of dedupe", async () => {
      await push(router, "unique", 2, { id: "unique 1" }, { id: "unique 2" });
      assertEquals(takeIds(keys), ["unique 2"]);
    });

    await t.step("replays the dead letter", async () => {
      await said(router, "letters", "replay", "--all");
      assertEquals(takeIds(keys), ["refused"]);
    });

    await t.step("sends the kept record again, with its key", async () => {
      const reset = "offsets reset buffered/in --to earliest --yes";
      await said(router, ...reset.split(" "));
      await untilEqual(router, () => keys.map(([id]) => id), [
        "kept",
        ...waiting,
      ]);
      assertEquals(keys[0][1], releasedKeys(router).get("kept"));
    });
  }));
