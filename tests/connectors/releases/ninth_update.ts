/**
 * The update from the ninth release has the checks of the eighth. After each restart, each router also gets all
 * earlier orders and a new one, for one table of totals.
 */
import { assertEquals } from "@std/assert";
import {
  aggregate,
  order,
  pushOrders,
  totalsQuery,
  totalsUpTo,
} from "../../fixtures/releases/ninth/sales.ts";
import { eighthChecks } from "./eighth_update.ts";
import type { Update, UpdateChecks } from "./update_checks.ts";

export async function ninthChecks(update: Update): Promise<UpdateChecks> {
  const checks = await eighthChecks(update);
  const { routers, database: { sql, url }, applyLine } = update;
  const postgres = { url, table: "totals", create: true, aggregate };
  await applyLine("totals", [{ source: "totals" }, {
    connector: { postgres },
    on_error: "block",
  }]);
  const orders: ReturnType<typeof order>[] = [];

  return {
    ...checks,

    async atEachStep() {
      await checks.atEachStep!();
      for (const router of routers.urls) {
        orders.push(order(orders.length + 1));
        await pushOrders(router, "totals", orders);
      }
      const rows = await sql.unsafe(totalsQuery("totals"));
      assertEquals(rows.map((row) => Object.values(row).map(Number)), [
        totalsUpTo(orders.length),
      ]);
    },
  };
}
