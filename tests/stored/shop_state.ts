/** Checks the stored pipelines of fixtures/releases/edf80b90a/shop.ts, whichever release has run them. */
import { assertEquals } from "@std/assert";
import { customers, pipelines } from "../fixtures/releases/edf80b90a/shop.ts";
import { push, query } from "../fixtures/releases/pipelines.ts";
import { said, untilEqual } from "../fixtures/releases/watching.ts";
import type { HostedRouter } from "../fixtures/routers/hosted_router.ts";

/** Empties `keys`, and returns its ids. */
export function takeIds(keys: string[][]): string[] {
  return keys.splice(0).map(([id]) => id!);
}

/** The idempotency key that the release gave each id. */
export function releasedKeys({ folder }: HostedRouter): Map<string, string> {
  return new Map(JSON.parse(Deno.readTextFileSync(`${folder}/keys.json`)));
}

/** The steps for what both a data directory and a backup have. `waiting` are the ids that arrive without a push. */
export async function checkState(
  t: Deno.TestContext,
  router: HostedRouter,
  keys: string[][],
  waiting: readonly string[],
): Promise<void> {
  const { folder } = router, released = releasedKeys(router);

  await t.step("keeps the pipelines", async () => {
    for (const { id } of pipelines) {
      const written = Deno.readTextFileSync(`${folder}/${id}.yaml`);
      assertEquals(await said(router, "get", id), written);
    }
  });

  // The stored schedule can be overdue, so its record can come at any time before this step.
  await t.step(
    "goes on at the cursors of a function and a buffer",
    async () => {
      await said(router, "trigger", "polls");
      await untilEqual(router, () => keys.length > waiting.length, true);
      assertEquals(takeIds(keys).sort(), ["run 2", ...waiting]);
    },
  );

  await t.step(
    "reads only the new file, and its cells as numbers",
    async () => {
      const rows = 'item,price\npot,"1,200.50"\n';
      Deno.writeTextFileSync(`${folder}/prices/2.csv`, rows);
      await untilEqual(
        router,
        () => query(folder, "select item, price from prices order by item"),
        [["pot", 1200.5], ["tea", 19.9]],
      );
    },
  );

  await t.step("lets the same records pass hash()", async () => {
    await push(router, "canary", 100, ...customers);
    assertEquals(
      takeIds(keys),
      [...released.keys().filter((id) => id.length === 1)],
    );
  });

  await t.step("goes on at the offset of a producer", async () => {
    await push(router, "orders", 2, { id: "refused" }, { id: "order 3" });
    assertEquals(takeIds(keys), ["order 3"]);
  });

  await t.step("gives a repeated record the key of the release", async () => {
    await said(router, "disable", "orders");
    await said(router, "offsets", "reset", "orders", "--to", "0", "--yes");
    await said(router, "enable", "orders");
    await push(router, "orders", 1, { id: "order 1" });
    assertEquals(keys.splice(0), [["order 1", released.get("order 1")]]);
  });
}
