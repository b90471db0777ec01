/**
 * The update from release 39ed5f10 has the checks of dbc4ea43. After each restart, each router also stops and starts
 * two readers of a source together, and gives a repeated order the keys that the release gave it.
 */
import { assertEquals } from "@std/assert";
import { AdminClient } from "@conveyor/grpc";
import { order, pushOrders } from "../../fixtures/releases/dbc4ea43/sales.ts";
import { reader, serveBook } from "../../fixtures/releases/39ed5f10/books.ts";
import { totalChecks } from "./dbc4ea43_checks.ts";
import type { Update, UpdateChecks } from "./update_checks.ts";

export async function readerChecks(
  update: Update,
  sinkSettings: object = {},
): Promise<UpdateChecks> {
  const checks = await totalChecks(update);
  const { routers, stack } = update;
  const both = ["debit", "credit"], keys: string[] = [];
  stack.use(await serveBook(routers.urls, keys));
  await routers.apply(
    both.map((id) => JSON.stringify(reader(id, sinkSettings))).join("\n---\n"),
  );

  async function keysAt(router: string): Promise<Set<string>> {
    keys.length = 0;
    await pushOrders(router, "orders", [order(1)]);
    return new Set(keys);
  }

  const released = await keysAt(routers.urls[0]!);
  assertEquals(released.size, 2);

  return {
    ...checks,

    async atEachStep() {
      await checks.atEachStep!();
      for (const router of routers.urls) {
        await using admin = await AdminClient.connect(router);
        const warnings: string[] = [];
        const onWarning = (text: string) => void warnings.push(text);
        await admin.disablePipelines(both, false, { onWarning });
        await admin.enablePipelines(both, { onWarning });
        assertEquals(warnings, []);
        assertEquals(await keysAt(router), released);
      }
    },
  };
}
