/**
 * Goal: this version goes on from each form that release 39ed5f10 has added to its files. Method: it opens the
 * files that the release wrote (see fixtures/releases/39ed5f10/write.ts), and gets more input.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { inWritten } from "../fixtures/releases/released_data.ts";
import { bookedKeys, reader } from "../fixtures/releases/39ed5f10/books.ts";
import { said } from "../fixtures/releases/watching.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";

/** The steps for what both a data directory and a backup have. */
async function checkState(
  t: Deno.TestContext,
  router: HostedRouter,
): Promise<void> {
  const written = (name: string) =>
    Deno.readTextFileSync(`${router.folder}/${name}`);
  const keys = JSON.parse(written("keys.json"));
  assertEquals(new Set(keys).size, 2);

  await t.step("keeps the changes and settings of level 10", async () => {
    for (const id of ["debit", "credit", "hooks"]) {
      assertEquals(await said(router, "get", id), written(`${id}.yaml`));
    }
  });

  await t.step("gives a repeated record the keys of the release", async () => {
    await said(router, "enable", "debit", "credit");
    assertEquals(await bookedKeys(router.url), keys);
  });

  await t.step("keeps own_keys after an edit that lacks it", async () => {
    for (const id of ["credit", "debit"]) {
      await router.apply(JSON.stringify({ ...reader(id), description: "new" }));
    }
    assertMatch(await said(router, "get", "credit"), /own_keys: true/);
    assertEquals(await bookedKeys(router.url), keys);
  });
}

Deno.test("a backup of release 39ed5f10", (t) =>
  inWritten("39ed5f10/router", async (cwd) => {
    const args = ["--data-dir", "empty"];
    await using router = await HostedRouter.start({ cwd, args });
    await said(router, "backup", "restore", "--file", "backup");
    await checkState(t, router);
  }));

Deno.test("a data directory of release 39ed5f10", (t) =>
  inWritten("39ed5f10/router", async (cwd) => {
    await using router = await HostedRouter.start({ cwd });
    await checkState(t, router);
  }));
