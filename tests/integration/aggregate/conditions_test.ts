/** Goal: `aggregate` works with servers as users have them. Method: the drivers, without a superuser, also through PgBouncer. */
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { readSource } from "../../../lib/pack/package_files.ts";
import { aggregateBatchRecords } from "../../../lib/connectors/shared/sql/limits.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { blocksOf } from "../../fixtures/manual/page_blocks.ts";
import { assertTrips } from "../../fixtures/net/link.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import type { Database } from "../replace/databases.ts";
import { mysqlDatabase } from "../replace/mysql.ts";
import { startPostgres } from "../replace/postgres.ts";
import {
  flavors,
  mysqlMissing,
  MySqlServer,
} from "../../fixtures/servers/mysql.ts";
import { pgbouncerMissing } from "../../fixtures/servers/pgbouncer.ts";
import { postgresMissing } from "../../fixtures/servers/postgres.ts";
import { DatabaseProxy } from "./database_proxy.ts";
import { openTotals, sales } from "./totals_sink.ts";

/** Each has a row and a page of its own. */
function ordersOf(length: number, round = 0): object[] {
  return Array.from({ length }, (_, n) => ({ id: `${n}x${round}`, shop: n }));
}

async function countIn(db: Database, table: string): Promise<number> {
  return Number(await db.rows(`select sum(orders) from ${table}`));
}

/** A new user without a right to any table. */
async function userOf(db: Database, name: string): Promise<Database> {
  await db.run(
    db.connector === "postgres"
      ? `create user ${name} password 'elephant'`
      : `create user ${name} identified by 'dolphin'; grant execute on shop.* to ${name}`,
  );
  const url = Object(db.options).url.replace("owner", name);
  return { ...db, options: { url } };
}

const freezes: Record<string, (proxy: DatabaseProxy) => Promise<void>> = {
  while_asking: (proxy) => proxy.holdAfter("for update"),
  while_reading: (proxy) => proxy.atAnswer("load", () => proxy.hold()),
  while_saving: (proxy) => proxy.holdAfter("insert into"),
  before_commit: (proxy) => proxy.atAnswer("save", () => proxy.hold()),
};

const situations: Record<string, (db: Database) => Promise<void>> = {
  async "more writers than a pooler has connections count once"(db) {
    await Promise.all(Array.from({ length: 8 }, async (_, writer) => {
      await using sink = await openTotals(db, "shared");
      for (let round = writer; round < writer + 3; round++) {
        assertEquals(await sink.add(...ordersOf(5, round)), []);
      }
    }));
    assertEquals(
      await db.rows("select orders from shared"),
      Array(5).fill("10"),
    );
  },

  async "20 ms away, a batch of any size takes three round trips"(db) {
    await using proxy = new DatabaseProxy(db);
    await using sink = await openTotals(proxy, "far");
    await sink.add({ id: 0 });
    proxy.link.roundTripMs = 20;
    let count = 1;
    for (const size of [1, 500, aggregateBatchRecords]) {
      const orders = ordersOf(size, size);
      const trips = await proxy.link.tripsOf(() => sink.add(...orders));
      // A poll for PostgreSQL's shutdown connects at any time.
      assertTrips(trips.filter((trip) => trip !== "connect"), 3);
      assertEquals(await countIn(db, "far"), count += size);
    }
  },

  async "a writer that freezes at any step frees the others"(db) {
    const outcomes = Object.entries(freezes).map(async ([table, freeze]) => {
      await using proxy = new DatabaseProxy(db);
      await using frozen = await openTotals(proxy, table);
      await using other = await openTotals(db, table);
      await frozen.add(...ordersOf(2_000));
      const fill = (entries: string) =>
        db.run(`update _conveyor_ledger_${table} set entries = ${entries}`);
      // The answer must not fit into the buffers of the kernel.
      const isLarge = table === "while_reading";
      if (isLarge) await fill("concat('0,', repeat('9', 10000))");
      const orders = ordersOf(2_000, 1), isFrozen = freeze(proxy);
      const late = Promise.allSettled([frozen.add(...orders)]);
      await isFrozen;
      const order = JSON.stringify({ ...orders[0], at: "2026-03-01T10:00" });
      // MySQL's own timeouts begin at 30 s.
      const outcome = await other.write([order], 25_000).catch(String);
      proxy.release();
      await late;
      if (isLarge) await fill("replace(entries, '99', '')");
      await frozen.add(...orders);
      return `${table} ${outcome} ${await countIn(db, table)}`;
    });
    assertEquals(
      await Promise.all(outcomes),
      Object.keys(freezes).map((table) => `${table} ok 4000`),
    );
  },

  async "a long wait for the turn is an outage, and no fault of a record"(db) {
    await using proxy = new DatabaseProxy(db);
    await using first = await openTotals(proxy, "turns");
    await using second = await openTotals(db, "turns");
    await second.add({ id: 1 });
    const held = Promise.allSettled([first.add({ id: 2 })]);
    await proxy.atAnswer("load", () => proxy.hold());
    const order = JSON.stringify({ id: 3, at: "2026-03-01" });
    await rejection(second.write([order], 4_000), Code.Unavailable);
    proxy.release();
    await held;
  },

  async "the check refuses a user who lacks one of the rights"(db) {
    await using owner = await openTotals(db, "rights");
    await owner.add({ id: 1 });
    const user = await userOf(db, "clerk"), ledger = "_conveyor_ledger_rights";
    const rights = ["rights", ledger, "_conveyor_aggregates"]
      .flatMap((table) =>
        ["select", "insert", "update"].map((it) => `${it} on ${table}`)
      ).concat(`delete on ${ledger}`);
    await db.run(rights.map((it) => `grant ${it} to clerk`).join(";"));
    for (const right of rights) {
      await db.run(`revoke ${right} from clerk`);
      const open = () => openTotals(user, "rights");
      const { message } = await assertRejects(open, Error, "denied", right);
      assertMatch(message, new RegExp(`\\b${right.split(" ")[2]}`));
      await db.run(`grant ${right} to clerk`);
    }
    await using sink = await openTotals(user, "rights");
    await sink.add({ id: 1 }, { id: 2 });
    assertEquals(await countIn(db, "rights"), 2);
  },

  async "the check refuses a user who could not create or use new tables"(db) {
    const user = await userOf(db, "maker");
    const open = () => openTotals(user, "made");
    await db.run("grant all on _conveyor_aggregates to maker");
    const rights = db.connector === "postgres"
      ? ["CREATE on schema public"]
      : ["CREATE", "SELECT", "INSERT", "UPDATE", "DELETE"]
        .map((it) => `${it} on shop.*`);
    await db.run(rights.map((it) => `grant ${it} to maker`).join(";"));
    for (const right of rights) {
      await db.run(`revoke ${right} from maker`);
      await assertRejects(open, Error, right.split(" ")[0], right);
      await db.run(`grant ${right} to maker`);
    }
    await using sink = await open();
    await sink.add({ id: 1 });
    if (db.connector === "postgres") await db.run("grant maker to owner");
    assertEquals(await countIn(db, "made"), 1);
  },

  async "the page's query gives the closed windows, in any time zone"(db) {
    const page = "docs/tasks/totals.md";
    const [forPostgres, forMySql] = readSource(page)
      .match(/(?<=`)\w+\([^`]*closed[^`]*(?=`)/g)!;
    const isPostgres = db.connector === "postgres";
    const query = blocksOf(page, "sql")[1]!
      .replace("unixepoch(window_end)", "window_end")
      .replace("closed", isPostgres ? forPostgres : forMySql!);
    const orderOf = (hours: number) => ({
      id: hours,
      shop: hours,
      at: new Date(Date.now() - hours * 3_600_000),
    });
    await using open = await openTotals(db, "sales");
    await open.add(orderOf(49));
    const window = { ...sales.window, close_after: "48h" };
    await using closing = await openTotals(db, "sales", { window });
    await closing.add(orderOf(47));
    for (const zone of ["+00:00", "+09:00", "-09:00"]) {
      const setting = isPostgres ? "local timezone" : "time_zone";
      await db.run(
        `set ${setting} = '${zone}'; create table finals as ${query}`,
      );
      assertEquals(await db.rows("select shop from finals"), ["49"], zone);
      await db.run("drop table finals");
    }
  },
};

const superuser = false;
const servers = [
  {
    name: "PostgreSQL",
    missing: postgresMissing,
    start: () => startPostgres({ superuser }),
  },
  {
    name: "PgBouncer",
    missing: postgresMissing ?? pgbouncerMissing,
    start: () => startPostgres({ superuser, pgbouncer: { poolSize: 6 } }),
  },
  ...flavors.map((flavor) => ({
    name: flavor,
    missing: mysqlMissing(flavor),
    start: async () =>
      mysqlDatabase(await MySqlServer.start({ flavor, superuser })),
  })),
];

for (const { name, missing, start } of servers) {
  testOrSkip(missing, `totals without a superuser in ${name}`, async (t) => {
    await using db = await start();
    for (const [title, run] of Object.entries(situations)) {
      await t.step(title, () => run(db));
    }
  });
}
