/** Goal: no edit, rerun or replay counts an event twice. Method: the user's commands, with totals in SQLite. */
import { DatabaseSync } from "node:sqlite";
import { runOnce } from "@conveyor/grpc";
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { readSource } from "../../../lib/pack/package_files.ts";
import { withCommand } from "../../fixtures/manual/manual_blocks.ts";
import { blocksOf } from "../../fixtures/manual/page_blocks.ts";
import { Recipe } from "../../fixtures/manual/recipe.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";

const page = "docs/tasks/totals.md";
const [orders] = blocksOf(page, "jsonl") as [string];
const [salesFile] = blocksOf(page, "yaml") as [string];
const [disable, reset] = readSource(page)
  .match(/(?<=`conveyor )(disable|offsets)[^`]+/g) as [string, string];
const state = "--data-dir data";
const read = { connector: { file: { path: "*.jsonl" } } };
const twice = { function: "export default (r) => [r, r]" };
const same = { function: "export default (r) => r" };

function totals(more: object = {}): object {
  const values = { orders: "count", revenue: "sum(json.total)" };
  const sqlite = { path: "sales.db", table: "sales", create: true };
  return {
    connector: {
      sqlite: {
        ...sqlite,
        aggregate: { values, id: "idempotency_key", ...more },
      },
    },
  };
}

function rowsIn(folder: string, query: string): string {
  using db = new DatabaseSync(`${folder}/sales.db`, { timeout: 60_000 });
  return db.prepare(query).all().map((it) => Object.values(it).join(" "))
    .join();
}

async function outputOf(router: HostedRouter, line: string): Promise<string> {
  const { code, stdout, stderr } = await router.ctl(...line.split(" "));
  assertEquals(code, 0, stderr);
  return stdout;
}

class Sales extends OnceFolder {
  constructor() {
    super();
    this.write("orders.jsonl", orders);
  }

  async assertCounts(count: number, flags = state, code = 0): Promise<void> {
    await this.once(flags, code);
    assertEquals(
      rowsIn(this.path, "select sum(orders) from sales"),
      `${count}`,
    );
  }

  async assertRefused(
    words: string,
    flags = state,
    expected = 78,
  ): Promise<void> {
    const { code, stderr } = await this.run(`once p.yaml ${flags}`.trim());
    assertStringIncludes(stderr, words);
    assertEquals(code, expected);
  }
}

Deno.test("with an id, a second run and a copy of the file count nothing twice", async () => {
  using sales = new Sales().pipeline({ read, sum: totals({ id: undefined }) });
  await sales.assertRefused("aggregate.id is missing", "", 64);
  sales.pipeline({ read, sum: totals({ id: "json.id" }) });
  await sales.assertCounts(4, "");
  await sales.write("copy.jsonl", orders).assertCounts(4, "");
});

Deno.test("keys survive a new data directory and a rename, and another pipeline counts too", async () => {
  const sum = totals();
  using sales = new Sales().pipeline({ read, sum });
  await sales.assertCounts(5);
  await sales.pipeline({ read, same, other: sum }).assertCounts(
    5,
    "--data-dir new",
  );
  sales.pipeline(
    { input: { ...read, was: "read" }, sum },
    { id: "q", was: "p" },
  );
  await sales.write("more.jsonl", "{}\n").assertCounts(6);
  const csv = { connector: { file: { path: "west.csv", types: "auto" } } };
  sales.pipeline({ csv, sum }, { id: "west" });
  await sales.write("west.csv", "id,total\n1,0.10\n2,\n").assertCounts(8);
  assertEquals(rowsIn(sales.path, "select revenue from sales"), "47.9");
});

Deno.test("the parts of a split record count once", async () => {
  using sales = new Sales().pipeline({ read, twice, sum: totals() });
  await sales.assertCounts(10);
  await sales.assertCounts(10, "--data-dir new");
});

Deno.test("rows have the same groups and keys in blocks as in records", async () => {
  const shops = ["", '""', "007", "1.10", "é", "true"], count = 30_000;
  const lines = (line: (n: number) => string) =>
    Array.from({ length: count }, (_, n) => `${line(n)}\n`).join("");
  using sales = new Sales()
    .write("a.csv", `shop,total\n${lines((n) => `${shops[n % 6]},0.10`)}`)
    .write(
      "orders.jsonl",
      lines((id) => `{"id":${id},"shop":"j","total":0.1}`),
    );
  const csv = { connector: { file: { path: "a.csv", types: "text" } } };
  const stages = { read, csv, sum: totals({ by: { shop: "json.shop" } }) };
  sales.pipeline(stages, { edges: ["read -> sum", "csv -> sum"] });
  await sales.assertCounts(2 * count);
  sales.pipeline(
    { ...stages, same },
    { edges: ["read -> same -> sum", "csv -> same"] },
  );
  await sales.assertCounts(2 * count, "--data-dir new");
  assertEquals(
    rowsIn(sales.path, "select quote(shop), revenue from sales order by shop"),
    "NULL 500,'' 500,'007' 500,'1.10' 500,'j' 3000,'true' 500,'é' 500",
  );
});

Deno.test("a misspelt path gets a warning, unless the sink ignores that", async () => {
  const sum = totals({ id: "json.id", by: { shop: "json.shpo" } });
  using sales = new Sales().pipeline({ read, sum });
  const warnings = async () =>
    JSON.stringify((await sales.once()).warnings).match(
      /No record has had.*?shop/g,
    )?.length;
  assertEquals(await warnings(), 1);
  rowsIn(sales.path, "delete from sales");
  sales.edit("p.yaml", "create: true", "unknown_fields: ignore");
  assertEquals(await warnings(), undefined);
});

Deno.test("the warning of an empty column names a field in another case", async () => {
  const sum = totals({ id: "json.id", by: { shop: "json.shop" } });
  const csv = { connector: { file: { path: "a.csv", types: "text" } } };
  using sales = new Sales().pipeline({ csv, sum }).write(
    "a.csv",
    "id,Shop,TOTAL\n1,north,2\n",
  );
  const { warnings } = await sales.once();
  assertEquals(`${warnings}`.match(/\S+ which differs from \S+/g), [
    '"json.Shop", which differs from json.shop',
    '"json.TOTAL", which differs from json.total',
  ]);
});

Deno.test("a run says how many records each sink has skipped, under its present name", async () => {
  const sum = totals({ id: "json.id" });
  const aggregate = { values: { shops: "count" }, id: "json.shop" };
  const sqlite = { path: "shops.db", table: "t", create: true, aggregate };
  const shops = { connector: { sqlite } };
  using sales = new Sales().pipeline(
    { read, sum, shops },
    { edges: ["read -> sum", "read -> shops"] },
  );
  const { code, stderr } = await sales.run(`once p.yaml ${state}`);
  assertMatch(
    stderr,
    /skipped at "sum".*: 1\n.*skipped at "shops".*: 3\n.*5 read, 10 written, 0 filtered, 0 refused/,
  );
  assertEquals(code, 0);
  assertEquals((await sales.once(state)).skipped, undefined);

  sales.pipeline({ read, bill: { ...sum, was: "sum" } }, { id: "q", was: "p" });
  const { skipped } = await sales.write("copy.jsonl", orders).once(state);
  assertEquals(skipped, [{ stage: "bill", count: 5 }]);
  assertEquals(rowsIn(sales.path, "select orders from sales"), "4");

  const path = `${sales.path}/shops.db`;
  const result = await runOnce(
    {
      id: "p",
      stages: [
        { id: "read", source: [{ shop: "north" }, { shop: "west" }] },
        { id: "shops", connector: { sqlite: { ...sqlite, path } } },
      ],
      edges: ["read -> shops"],
    },
    { onWarning() {} },
  );
  assertEquals(result.skipped, [{ stage: "shops", count: 1 }]);
});

Deno.test("a replay on a data directory says how many records it has skipped", async () => {
  using sales = new Sales().pipeline({ read, sum: totals({ id: "json.id" }) });
  const query = (text: string) => rowsIn(sales.path, text);
  query("create table sales (_conveyor_group primary key, orders)");
  query(
    "create trigger picky before insert on sales begin select raise(abort, 'not yet'); end",
  );
  await sales.once(state, 1);
  query("drop trigger picky");
  const { stderr } = await sales.run(`letters replay --stage sum ${state}`);
  assertMatch(stderr, /skipped at "sum".*: 1$/m);
  assertEquals(query("select orders from sales"), "4");
});

Deno.test("only a further event with a new id corrects a total", async () => {
  using sales = new Sales().write("p.yaml", salesFile);
  const query = (text: string) => rowsIn(sales.path, text);
  const south = () =>
    query("select orders, revenue from sales where shop = 'south'");
  const load = async (id: number, total: number) => {
    const event = { id, at: "2026-03-01T10:00:40Z", shop: "south", total };
    sales.write("orders.jsonl", JSON.stringify(event));
    return (await sales.once()).skipped;
  };
  const one = [{ stage: "totals", count: 1 }];
  await sales.once();
  assertEquals([await load(2, 15), south()], [one, "1 20"]);
  query("update sales set revenue = 99");
  assertEquals([await load(5, -5), south()], [undefined, "2 15"]);
  query("delete from sales where shop = 'south'");
  assertEquals([await load(2, 15), south()], [one, ""]);
});

Deno.test("two branches into one table both count", async () => {
  const edges = ["read -> a", "read -> same -> b"];
  using sales = new Sales()
    .pipeline({ read, same, a: totals(), b: totals() }, { edges });
  await sales.assertCounts(10);
  await sales.assertCounts(10, "--data-dir new");
});

Deno.test("a bad value in a folder's name is not counted as NULL", async () => {
  const lake = { connector: { file: { path: "lake/*/*.jsonl" } } };
  using sales = new Sales().pipeline({ lake, sum: totals() });
  for (const total of ["1", "many"]) {
    Deno.mkdirSync(`${sales.path}/lake/total=${total}`, { recursive: true });
    sales.write(`lake/total=${total}/a.jsonl`, '{"id":1}\n');
  }
  await sales.assertCounts(1, state, 1);
});

Deno.test("the commands and the queries of the page give what it says", async () => {
  using sales = new Sales().write("sales.yaml", salesFile);
  await using reader = new Recipe(readSource(page), sales.path, withCommand);
  await reader.run();
  const [withZeros, final] = blocksOf(page, "sql") as [string, string];
  assertMatch(rowsIn(sales.path, withZeros), /:00Z 3,.*10:01:00Z 0,.*:00Z 1$/);
  // SQLite 3.40 knows only these letters, and gives NULL for the others.
  assertEquals(withZeros.match(/%[^dfHjJmMsSwWY]/g), null);
  assertEquals(rowsIn(sales.path, final), "");
  sales.write("p.yaml", salesFile.replace("1m", "1m, close_after: 48h"));
  sales.write("orders.jsonl", JSON.stringify({ id: 5, at: new Date() }));
  await sales.assertCounts(5);
  assertMatch(rowsIn(sales.path, final), /^(2026-03-01T\S+ \w+ \d,?){3}$/);
});

Deno.test("at a router, a replay and a reset count once, and the page's steps rebuild the table", async () => {
  const http = `127.0.0.1:${freePort()}`;
  await using router = await HostedRouter.start({ http });
  const query = (text: string) => rowsIn(router.folder, text);
  const hasOrders = (list: string) =>
    until(() => query("select orders from sales order by 1") === list);
  const run = (line: string) => outputOf(router, line);
  const file = salesFile.replace("id: json.id", "id: idempotency_key");
  await Deno.writeTextFile(`${router.folder}/orders.jsonl`, orders);
  query("create table sales (_conveyor_group primary key, orders, shop)");
  query(`create trigger picky before insert on sales when new.shop = 'south'
    begin select raise(abort, 'not yet'); end`);
  await router.apply(file);
  await until(async () =>
    (await run("letters list")).split("not yet").length === 3
  );
  await hasOrders("1,2");
  query("drop trigger picky");
  await run(disable);
  await run(reset);
  await run("enable sales");
  await hasOrders("1,2,2");
  await run("letters replay --stage totals");
  await until(async () =>
    (await (await fetch(`http://${http}/metrics`)).text())
      .includes(
        'conveyor_stage_repeats_total{pipeline="sales",stage="totals"} 5',
      )
  );
  await hasOrders("1,2,2");

  const hourly = file.replace("1m", "1h");
  assertStringIncludes(
    (await router.tryApply(hourly)).stderr,
    'of another "aggregate"',
  );
  await run(disable);
  query("delete from sales");
  await run(reset);
  await router.apply(hourly);
  await hasOrders("2,3");
});

Deno.test("with close_after, the page's steps restore and rebuild the totals, and status shows the skipped records", async () => {
  await using router = await HostedRouter.start();
  const query = (text: string) => rowsIn(router.folder, text);
  const hasOrders = (count: number) =>
    until(() => query("select sum(orders) from sales") === `${count}`);
  const run = (line: string) => outputOf(router, line);
  const write = (text: string) =>
    Deno.writeTextFile(`${router.folder}/orders.jsonl`, text, { append: true });
  const add = (id: number, at = new Date()) =>
    write(`${JSON.stringify({ id, at })}\n`);
  const open = salesFile.replace("orders.jsonl", "orders.jsonl, follow: true");
  const closing = open.replace("1m", "1m, close_after: 48h");
  const followSteps = async (second: () => void) => {
    await run(disable);
    second();
    await run(reset);
    await router.apply(open);
  };
  const tables = ["sales", "_conveyor_ledger_sales", "_conveyor_aggregates"];
  const backUp = () => {
    for (const name of tables) {
      query(`drop table if exists saved_${name}`);
      query(`create table saved_${name} as select * from ${name}`);
    }
  };
  const restore = () => {
    for (const name of tables) {
      query(`delete from ${name}`);
      query(`insert into ${name} select * from saved_${name}`);
    }
  };
  const letters = async () =>
    (await run("letters list")).match(/must be in an open/g)?.length ?? 0;
  const closeWith = async (id: number) => {
    await run(disable);
    await router.apply(closing);
    await add(id);
    await hasOrders(id);
    assertEquals(query("select closed > 0 from _conveyor_aggregates"), "1");
  };

  query("create table sales (_conveyor_group primary key, orders)");
  await write(orders);
  await router.apply(open);
  await until(async () =>
    /DONE +SKIPPED.*source +5 +0 .*sink +5 +1 /s.test(await run("status"))
  );
  assertMatch(await run("status -o json"), /"records_skipped": ?"?1\b/);
  backUp();
  await add(5, new Date("2026-03-02"));
  await hasOrders(5);
  await closeWith(6);
  await followSteps(restore);
  await hasOrders(6);

  await closeWith(7);
  await followSteps(() => query("delete from sales"));
  await hasOrders(7);
  await closeWith(8);
  assertEquals(await letters(), 0);

  backUp();
  await add(9);
  await hasOrders(9);
  await followSteps(restore);
  await hasOrders(9);
});
