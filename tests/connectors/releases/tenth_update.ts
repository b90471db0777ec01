/**
 * The update from the tenth release has the checks of the ninth. After each restart, each router also stops and starts
 * two readers of a source together, and gives a repeated order the keys that the release gave it.
 */
import { assertEquals } from "@std/assert";
import { AdminClient } from "@conveyor/grpc";
import { order, pushOrders } from "../../fixtures/releases/ninth/sales.ts";
import { reader, serveBook } from "../../fixtures/releases/tenth/books.ts";
import { ninthChecks } from "./ninth_update.ts";
import type { Update, UpdateChecks } from "./update_checks.ts";

export async function tenthChecks(update: Update): Promise<UpdateChecks> {
  const checks = await ninthChecks(update);
  const { routers, stack } = update;
  const both = ["debit", "credit"], keys: string[] = [];
  stack.use(await serveBook(routers.urls, keys));
  await routers.apply(
    both.map((id) => JSON.stringify(reader(id))).join("\n---\n"),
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
