/**
 * The update from release dbc4ea43 has the checks of e73374b7. After each restart, each router also gets all
 * earlier orders and a new one, for one table of totals.
 */
import { assertEquals } from "@std/assert";
import {
  aggregate,
  order,
  pushOrders,
  totalsQuery,
  totalsUpTo,
} from "../../fixtures/releases/dbc4ea43/sales.ts";
import { unaryChecks } from "./e73374b7_checks.ts";
import type { Update, UpdateChecks } from "./update_checks.ts";

export async function totalChecks(update: Update): Promise<UpdateChecks> {
  const checks = await unaryChecks(update);
  const { routers, database: { sql, url }, applyLine } = update;
  const postgres = {
    url,
    table: "totals",
    create: true,
    aggregate: { ...aggregate, id: "idempotency_key" },
  };
  await applyLine("totals", [
    { source: "totals" },
    { connector: { postgres }, on_error: "block" },
  ]);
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
