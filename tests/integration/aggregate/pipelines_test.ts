/** Goal: totals are exact behind a source of changes, a buffer and each `on_error`. Method: a real router. */
import { SourceClient } from "@conveyor/grpc";
import {
  assertEquals,
  assertNotEquals,
  assertStringIncludes,
} from "@std/assert";
import { aggregateIdleMs } from "../../../lib/connectors/shared/sql/limits.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import type { TestRouter } from "../../fixtures/routers/test_router.ts";
import { until } from "../../fixtures/time/until.ts";
import type { Database } from "../replace/databases.ts";
import { mysqlDatabase } from "../replace/mysql.ts";
import { startPostgres } from "../replace/postgres.ts";
import { mysqlMissing, MySqlServer } from "../../fixtures/servers/mysql.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";
import { postgresMissing } from "../../fixtures/servers/postgres.ts";
import { DatabaseProxy } from "./database_proxy.ts";
import { sales } from "./totals_sink.ts";

function totals(
  { connector, options }: Pick<Database, "connector" | "options">,
  table: string,
  aggregate: object = { by: sales.by, values: sales.values },
): object {
  const all = {
    ...options,
    table,
    create: true,
    aggregate: { id: "idempotency_key", ...aggregate },
  };
  return { connector: { [connector]: all } };
}

function chain(id: string, byId: Record<string, object>, more = {}): string {
  const stages = Object.entries(byId).map(([id, stage]) => ({ id, ...stage }));
  const edges = [Object.keys(byId).join(" -> ")];
  return JSON.stringify({ id, enabled: true, stages, edges, ...more });
}

/** Waits until the table has this revenue or more, and compares. So the last event must be the largest. */
async function assertReaches(
  db: Database,
  table: string,
  wanted: readonly [orders: number, revenue: number],
): Promise<void> {
  const read = async () =>
    `${await db.rows(`select sum(orders), sum(revenue) from ${table}`)}`
      .split(" ").map(Number);
  // The first write creates the table.
  await until(() => read().then(([, sum]) => sum! >= wanted[1], () => false));
  assertEquals(await read(), [...wanted]);
}

async function run(router: TestRouter, line: string): Promise<string> {
  const { code, stdout, stderr } = await router.ctl(...line.split(" "));
  assertEquals(code, 0, stderr);
  return stdout;
}

function order(total: number, shop = "north"): { text: string } {
  return { text: JSON.stringify({ shop, total }) };
}

testOrSkip(postgresMissing, "totals of a source of changes", async (t) => {
  await using db = await startPostgres({ superuser: false });
  await using router = await EmbeddedRouter.start();
  const values = { orders: "count", revenue: "sum(json.after.total)" };
  const sourceOf = async (table: string, more = {}) => {
    await db.run(`create table ${table} (id int primary key, total int)`);
    const postgres = { ...db.options, tables: [table], ...more };
    return { connector: { postgres } };
  };
  const change = (table: string) =>
    db.run(`insert into ${table} values (1, 1), (2, 2);
      update ${table} set total = 10 where id = 1; delete from ${table} where id = 2;
      truncate ${table}; insert into ${table} values (3, 100)`);
  const assertRefused = async (id: string, ops: readonly string[]) => {
    const listed = async () =>
      (await run(router, `letters list --pipeline ${id}`))
        .match(/(?<=the change ")\w+/g) ?? [];
    await until(async () => (await listed()).length >= ops.length);
    assertEquals((await listed()).sort(), ops);
  };

  await t.step("inserts count, and other changes are refused", async () => {
    const read = await sourceOf("a"), sum = totals(db, "of_a", { values });
    await router.apply(chain("a", { read, sum }));
    await change("a");
    await assertReaches(db, "of_a", [3, 103]);
    await assertRefused("a", ["delete", "truncate", "update"]);
  });

  await t.step("the advised function drops the other changes", async () => {
    const read = await sourceOf("b"), sum = totals(db, "of_b", { values });
    const drop = {
      function: 'export default (r) => r.json.op === "insert" ? r : null',
    };
    await router.apply(chain("b", { read, drop, sum }));
    await change("b");
    await assertReaches(db, "of_b", [3, 103]);
    await assertRefused("b", []);
  });

  await t.step("a change without its envelope is still refused", async () => {
    const read = await sourceOf("c"), sum = totals(db, "of_c");
    const unwrap = {
      function: "export default (r) => ({ ...r, json: r.json.after ?? {} })",
    };
    await router.apply(chain("c", { read, unwrap, sum }));
    await change("c");
    await assertReaches(db, "of_c", [3, 103]);
    await assertRefused("c", ["delete", "truncate", "update"]);
  });

  await t.step("existing rows with an id count once", async () => {
    const read = await sourceOf("d", { existing_rows: true });
    await db.run("insert into d select generate_series(1, 3000), 1");
    const sum = totals(db, "of_d", { values, id: "json.after.id" });
    await router.apply(chain("d", { read, sum }));
    await db.run("insert into d values (3001, 10000)");
    await assertReaches(db, "of_d", [3_001, 13_000]);
    await assertRefused("d", []);
    // Only the end of a second copy brings this row.
    await run(router, "disable d");
    await db.run("insert into d values (3002, 100000)");
    const paused = { was: "d", enabled: false };
    await router.apply(chain("again", { read, sum }, paused));
    await run(router, "offsets reset again/read --to earliest --yes");
    await run(router, "enable again");
    await assertReaches(db, "of_d", [3_002, 113_000]);
    await assertRefused("again", []);
  });
});

testOrSkip(
  postgresMissing ?? natsMissing,
  "behind a buffer, a kill after the commit counts nothing twice",
  async () => {
    await using db = await startPostgres();
    await using nats = await NatsServer.start();
    await using proxy = new DatabaseProxy(db);
    await using router = await HostedRouter.start();
    const stages = { shop: { source: "shop" }, sum: totals(proxy, "sales") };
    const jetstream = { servers: [nats.address], stream: "sales" };
    await router.apply(chain("sales", stages, { buffer: { jetstream } }));
    const push = async () => {
      await using source = await SourceClient.connect(router.url, "shop", {
        replays: true,
      });
      await source.push(Array.from({ length: 500 }, (_, n) => ({
        ...order(2),
        id: { sequenceNumber: BigInt(n + 1) },
      })));
    };
    const buffered = async () => (await nats.state("sales")).messages;
    proxy.hold();
    await push();
    proxy.release();
    await proxy.atAnswer("commit", () => router.process.signal("SIGSTOP"));
    await router.restart("SIGKILL", async () => {
      assertEquals(await db.rows("select shop from sales"), ["north"]);
      assertNotEquals(await buffered(), 0);
    });
    await push();
    await until(async () => await buffered() === 0);
    await assertReaches(db, "sales", [500, 1_000]);
  },
);

testOrSkip(
  postgresMissing,
  "a batch that a narrow link cannot carry within its turn arrives in halves",
  async () => {
    await using db = await startPostgres();
    await using proxy = new DatabaseProxy(db);
    await using router = await EmbeddedRouter.start();
    const path = `${router.folder}/orders.jsonl`, length = 50, bytes = 1_000;
    const lineOf = (n: number) => `${order(1, `${n}`.padEnd(bytes)).text}\n`;
    const lines = Array.from({ length }, (_, n) => lineOf(n));
    await Deno.writeTextFile(path, lines.join(""));
    proxy.link.bytesPerSecond = length * bytes / (aggregateIdleMs / 1_000);
    const read = { connector: { file: { path } } };
    await router.apply(chain("sales", { read, sum: totals(proxy, "sales") }));
    await assertReaches(db, "sales", [length, length]);
  },
);

/** Each trigger fails for the shop "odd", with an error that does not blame the row. */
const servers = [{
  name: "PostgreSQL",
  missing: postgresMissing,
  start: () => startPostgres(),
  trigger: (
    table: string,
  ) => `create function odd() returns trigger language plpgsql as 'begin insert into audit values (1); return new; end';
    create trigger odd before insert on ${table} for each row when (new.shop = 'odd') execute function odd()`,
  mend: "drop function odd cascade",
}, {
  name: "MySQL",
  missing: mysqlMissing("mysql"),
  start: async () => mysqlDatabase(await MySqlServer.start("mysql")),
  trigger: (
    table: string,
  ) => `create function odd() returns int deterministic return (select 1 from audit);
    create trigger odd before insert on ${table} for each row set @odd = if(new.shop = 'odd', odd(), 0)`,
  mend: "drop trigger odd; drop function odd",
}];

for (const { name, missing, start, trigger, mend } of servers) {
  testOrSkip(missing, `on_error decides about totals in ${name}`, async () => {
    await using db = await start();
    await using router = await EmbeddedRouter.start();
    for (const id of ["dead_letter", "block"]) {
      const sum = { ...totals(db, id), on_error: id };
      await router.apply(chain(id, { shop: { source: id }, sum }));
      await using source = await SourceClient.connect(router.url, id);
      const letters = () => run(router, `letters list --pipeline ${id}`);
      await source.push([order(1), { text: '{"total":"many"}' }]);
      assertStringIncludes(await letters(), "json.total must be a number");

      await db.run(trigger(id));
      const orders = [order(2), order(40, "odd"), order(8)];
      const pushed = source.push(orders, { timeoutMs: 60_000 });
      if (id === "block") {
        await until(async () =>
          /audit/.test((await router.ctl("problems")).stdout)
        );
        await db.run(mend);
        await pushed;
      } else {
        await pushed;
        await assertReaches(db, id, [3, 11]);
        assertStringIncludes(await letters(), "audit");
        await db.run(mend);
        await router.ctl("letters", "replay", "--pipeline", id);
      }
      await assertReaches(db, id, [4, 51]);
    }
  });
}
