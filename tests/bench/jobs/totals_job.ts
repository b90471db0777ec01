/** The job with `aggregate`: a file of orders becomes totals by minute and shop in SQLite. */
import { DatabaseSync } from "node:sqlite";
import { assertEquals } from "@std/assert";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { orders } from "./orders.ts";
import { applyLines, type Figures, watch } from "./watch.ts";

interface Sale {
  readonly created: string;
  readonly shop: string;
  readonly amount: number;
}

const shops = 50, orderEveryMs = 10;
const firstOrderMs = Date.parse("2026-01-31T08:00:00Z");
const aggregate = {
  window: { size: "1m", time: "json.created" },
  by: { shop: "json.shop" },
  values: { orders: "count", revenue: "sum(json.amount)" },
  id: "idempotency_key",
};

export async function totalsJob(total: number): Promise<Figures> {
  await using router = await HostedRouter.start();
  const input = `${router.folder}/in.jsonl`, path = `${router.folder}/sales.db`;
  const wanted = new Map<string, [count: number, sum: number]>();
  for (let from = 0; from < total; from += 10_000) {
    const sales = orders(from, from + 10_000).map(saleOf);
    const lines = sales.map((sale) => `${JSON.stringify(sale)}\n`).join("");
    await Deno.writeTextFile(input, lines, { append: true });
    for (const { created, shop, amount } of sales) {
      const group = `${created.slice(0, 16)}:00Z ${shop}`;
      const [count, sum] = wanted.get(group) ?? [0, 0];
      wanted.set(group, [count + 1, sum + amount]);
    }
  }
  await applyLines(router, [
    { connector: { file: { path: input } } },
    {
      connector: { sqlite: { path, table: "sales", create: true, aggregate } },
    },
  ]);
  using database = new DatabaseSync(path, { timeout: 60_000 });
  const figures = await watch(router, total, () => ordersIn(database));
  const rows = database.prepare("select * from sales").all();
  assertEquals(
    rows.map((it) => `${it.window_start} ${it.shop} ${it.orders},${it.revenue}`)
      .sort(),
    Array.from(wanted, ([group, totals]) => `${group} ${totals}`).sort(),
  );
  return figures;
}

function saleOf(text: string): Sale {
  const order = JSON.parse(text);
  return {
    ...order,
    created: new Date(firstOrderMs + order.id * orderEveryMs).toISOString(),
    shop: `shop-${order.id % shops}`,
  };
}

/** The sink creates its table at the first record. */
function ordersIn(database: DatabaseSync): number {
  if (!database.prepare("pragma table_info(sales)").get()) return 0;
  const row = database.prepare("select total(orders) as n from sales").get()!;
  return Number(row.n);
}
