/**
 * Goal: this version goes on from the files of release bbfb0e626, and repeats nothing that a sink had at its clean
 * stop. Method: it opens the files that the release wrote (see fixtures/releases/bbfb0e626/write.ts), and gets more input.
 */
import { assertEquals } from "@std/assert";
import { DeadLetterClient } from "@conveyor/grpc";
import { serveBook } from "../fixtures/releases/0e33c0539/shop.ts";
import { Blocked } from "../fixtures/releases/1ea367bd5/blocked.ts";
import { linesOf, push } from "../fixtures/releases/pipelines.ts";
import { inWritten } from "../fixtures/releases/released_data.ts";
import { said, storedText, untilEqual } from "../fixtures/releases/watching.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";
import { checkState, takeIds } from "./shop_state.ts";

/** The steps for what both a data directory and a backup have from level 13. */
async function checkLevel(
  t: Deno.TestContext,
  router: HostedRouter,
): Promise<void> {
  await t.step("has only the checkpoint that was not deleted", async () => {
    assertEquals(
      [await storedText(router, "kept"), await storedText(router, "deleted")],
      ["kept", ""],
    );
  });

  await t.step("trusts a header that looks like data", async () => {
    await said(router, "enable", "cities");
    await untilEqual(
      router,
      () =>
        linesOf(`${router.folder}/cities.jsonl`).map((it) => JSON.parse(it)),
      [{ city: "Graz", 0: "1" }],
    );
  });
}

Deno.test("a backup of release bbfb0e626", (t) =>
  inWritten("bbfb0e626/router", async (cwd) => {
    const args = ["--data-dir", "empty"];
    await using router = await HostedRouter.start({ cwd, args });
    await said(router, "backup", "restore", "--file", "backup");
    const keys: string[][] = [];
    await using _book = await serveBook(router.url, keys);
    await checkState(t, router, keys, []);
    await checkLevel(t, router);
  }));

Deno.test("a data directory of release bbfb0e626", (t) =>
  inWritten("bbfb0e626/router", async (cwd) => {
    await using router = await HostedRouter.start({ cwd });
    const keys: string[][] = [];
    await using _book = await serveBook(router.url, keys);
    await checkState(t, router, keys, []);
    await checkLevel(t, router);

    await t.step("keeps the keys of dedupe", async () => {
      await push(router, "unique", 2, { id: "unique 1" }, { id: "unique 2" });
      assertEquals(takeIds(keys), ["unique 2"]);
    });

    await t.step("lists the replay that the stop has cut off", async () => {
      await using letters = await DeadLetterClient.connect(router.url);
      assertEquals((await letters.replays()).length, 1);
    });

    await t.step("replays only to the sinks that lack a record", async () => {
      await said(router, "letters", "replay", "--all");
      assertEquals(takeIds(keys).sort(), ["refused", "replayed"]);
      assertEquals(linesOf(`${cwd}/mail.jsonl`), ['{"id":"replayed"}']);
    });

    const shop = new Blocked(router, "shop");
    await t.step("sends a passed record only where it lacks", async () => {
      await shop.push(5, 5);
      assertEquals(await shop.got("mail", 5), [1, 2, 3, 4, 5]);
      await shop.apply({ isMended: true });
      assertEquals(await shop.got("book", 2), [2]);
    });

    await t.step("sends the kept records of the buffer again", async () => {
      await said(router, "disable", "shop", "--drain");
      await said(
        router,
        ..."offsets reset shop/in --to earliest --yes".split(" "),
      );
      await said(router, "enable", "shop");
      await shop.push(6, 6);
      const kept = [1, 2, 3, 4, 5];
      assertEquals(await shop.got("mail", 6), [...kept, ...kept, 6]);
    });
  }));
