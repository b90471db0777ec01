/** Goal: each database keeps the totals of `aggregate` alike. Method: its own SQL judges what the driver has written. */
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { shuffled } from "../../../lib/base/random.ts";
import { forgottenPagesMax } from "../../../lib/connectors/shared/sql/limits.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import { testSeed } from "../../fixtures/test_seed.ts";
import { until } from "../../fixtures/time/until.ts";
import type { Database } from "../replace/databases.ts";
import { mysqlDatabase } from "../replace/mysql.ts";
import { databases } from "../replace/postgres.ts";
import {
  flavors,
  mysqlMissing,
  MySqlServer,
} from "../../fixtures/servers/mysql.ts";
import { openTotals, sales } from "./totals_sink.ts";

const ownColumns =
  "_conveyor_group varchar(64) primary key, _conveyor_state text";
const noWindow = { window: null };

const situations: Record<string, (db: Database) => Promise<void>> = {
  async "writers with repeats in any order give the database's GROUP BY"(db) {
    const random = seededRandom(testSeed);
    const below = (end: number) => Math.floor(random() * end);
    const events = Array.from({ length: 2_000 }, (_, id) => {
      const second = below(600), cents = below(9) ? below(9e4) - 500 : null;
      const at = new Date(1_000 * second).toJSON(),
        total = cents && cents / 100;
      return { id, second, cents, at, total, shop: below(4) || null };
    });
    await db.run(
      `create table events (at int, shop varchar(9), cents int); insert into events values ${
        events.map((it) => `(${it.second}, ${it.shop}, ${it.cents})`)
      }`,
    );
    const kinds = ["count", "sum", "min", "max", "avg"];
    const values = {
      orders: "count",
      ...Object.fromEntries(
        kinds.map((it) => [`a_${it}`, `${it}(json.total)`]),
      ),
    };
    await using a = await openTotals(db, "mixed", { values });
    await using b = await openTotals(db, "mixed", { values });
    await Promise.all([a, a, b].map(async (sink) => {
      const left = shuffled(events, random);
      while (left.length > 0) {
        assertEquals(await sink.add(...left.splice(0, 1 + below(200))), []);
      }
    }));
    const seconds = (column: string) =>
      ({
        postgres: `extract(epoch from ${column})`,
        mysql: `unix_timestamp(${column})`,
        sqlite: `unixepoch(${column})`,
      })[db.connector];
    const numbers = async (query: string) =>
      (await db.rows(query))
        .map((row) => row.split(" ").map((it) => Math.fround(+it)).join())
        .sort();
    assertEquals(
      await numbers(
        `select ${seconds("window_start")}, ${
          seconds("window_end")
        }, shop, orders, a_count,
          100 * a_sum, 100 * a_min, 100 * a_max, 100 * a_avg * a_count from mixed`,
      ),
      await numbers(
        `select at - at % 60, min(at - at % 60) + 60, shop, count(*), count(cents),
          sum(cents), min(cents), max(cents), sum(cents) from events group by 1, 3`,
      ),
    );
  },

  async "names and values stay text, and groups stay apart"(db) {
    const name = `o'é "x" \`y\` \\ ? $1; --`;
    const mark = db.connector === "mysql" ? "`" : '"';
    const quoted = mark + name.replaceAll(mark, mark + mark) + mark;
    const table = db.connector === "sqlite" ? name : quoted;
    await using sink = await openTotals(db, table, {
      by: { [name]: "json.shop" },
    });
    const shops = ["a", "A", "a ", "", null, "null", "007", "7", "😀", name];
    for (const round of [1, 2, 1]) {
      const events = shops.map((shop, n) => ({
        id: `${name}${round}${n}`,
        shop,
      }));
      assertEquals(await sink.add(...events), []);
    }
    assertEquals(
      (await db.rows(`select ${quoted}, sum(orders) from ${quoted} group by 1`))
        .sort(),
      shops.map((shop) => `${shop} 2`).sort(),
    );
  },

  async "sums keep all digits, and a group without numbers has NULL"(db) {
    await using sink = await openTotals(db, "exact");
    await sink.add({ id: 1, total: "9007199254740992.1" });
    await sink.add({ id: 2, total: 0.9 }, { id: 3, shop: "b", total: null });
    assertEquals(
      await db.rows(`select shop from exact
        where revenue - 9007199254740992 = 1 or revenue is null order by 1`),
      ["a", "b"],
    );
  },

  async "a column that rounds does not drift, and a refused row fails alone"(
    db,
  ) {
    await db.run(`create table own (${ownColumns}, note text,
      shop varchar(9) check (shop <> 'bad'), orders int, revenue decimal(9, 2))`);
    await using sink = await openTotals(db, "own", noWindow, {});
    for (let id = 0; id < 10; id++) await sink.add({ id, total: 0.004 });
    const errors = await sink.add(
      { id: 10 },
      { id: 11, shop: "bad" },
      { id: 12 },
    );
    assertEquals(errors.length, 1);
    assertMatch(errors[0]!, /refused the row/);
    assertEquals(await sink.add({ id: 11 }, { id: 12 }), []);
    assertEquals(await db.rows("select orders, revenue from own"), ["13 3.04"]);
  },

  async "a second unique key merges no two groups"(db) {
    await db.run(
      `create table merged (${ownColumns}, shop int unique, orders int, revenue int)`,
    );
    await using sink = await openTotals(db, "merged", noWindow, {});
    await sink.add({ id: 1, shop: "7" }, { id: 2, shop: "7" });
    assertMatch(`${await sink.add({ id: 3, shop: "07" })}`, /refused the row/);
    assertEquals(await db.rows("select shop, orders from merged"), ["7 2"]);
  },

  async "the advised statement makes a missing table"(db) {
    const { message } = await assertRejects(
      () => openTotals(db, "advised", {}, {}),
      Error,
      "it does not exist. Set create: true",
    );
    await db.run(message.split("or run: ")[1]!);
    await using sink = await openTotals(db, "advised", {}, {});
    await sink.add({ id: 1 });
    assertEquals(await db.rows("select orders from advised"), ["1"]);
  },

  async "a table that cannot keep exact totals is refused"(db) {
    const misfits = [
      ["(_conveyor_group text)", "as its primary key"],
      [`(${ownColumns}, must int not null)`, '"must" is NOT NULL'],
      [`(${ownColumns}, window_start date)`, "only the day"],
      [`(${ownColumns}); insert into misfit values ('a', '')`, "no ledger"],
      ...db.connector === "mysql"
        ? [[`(${ownColumns}) engine = MyISAM`, "must use InnoDB"]]
        : [],
    ];
    for (const [rest, words] of misfits) {
      await db.run(`create table misfit ${rest}`);
      await assertRejects(() => openTotals(db, "misfit"), Error, words);
      await db.run("drop table misfit");
    }
  },

  async "an edit is refused until the table is empty, also at a running sink"(
    db,
  ) {
    const edit = { values: { orders: "count", top: "max(json.total)" } };
    await using old = await openTotals(db, "edited");
    await old.add({ id: 1 }, { id: 2 });
    await assertRejects(() => openTotals(db, "edited", edit), Error, "another");
    await using reordered = await openTotals(db, "edited", {
      window: { ...sales.window, size: "60s" },
      values: { revenue: sales.values.revenue, orders: "count" },
    });
    await reordered.add({ id: 3, total: 5 });
    assertEquals(await db.rows("select orders from edited where revenue = 7"), [
      "3",
    ]);
    await db.run("delete from edited");
    await using next = await openTotals(db, "edited", edit);
    await next.add({ id: 1 }, { id: 2, total: 4 });
    await assertRejects(() => old.add({ id: 9 }), Error, "another");
    assertEquals(await db.rows("select orders from edited where top = 4"), [
      "2",
    ]);
  },

  async "a dropped table begins again, however large its ledger is"(db) {
    const events = Array.from(
      { length: forgottenPagesMax + 9 },
      (_, n) => ({ id: `${n}x` }),
    );
    await using sink = await openTotals(db, "dropped");
    await sink.add(...events);
    await sink.add(...events);
    const all = [`${events.length}`];
    assertEquals(await db.rows("select orders from dropped"), all);
    await db.run("drop table dropped");
    await assertRejects(() => sink.add({ id: 1 }), Error, "dropped");
    await sink.add(...events);
    assertEquals(await db.rows("select orders from dropped"), all);
    await db.run("drop table _conveyor_ledger_dropped");
    await assertRejects(() => openTotals(db, "dropped"), Error, "no ledger");
  },

  async "rows without their ledger or their state get nothing more"(db) {
    await using sink = await openTotals(db, "damaged");
    await sink.add({ id: 1 });
    await db.run("delete from _conveyor_ledger_damaged");
    await assertRejects(() => sink.add({ id: 1 }), Error, "no ledger");
    await db.run("alter table damaged drop column _conveyor_state");
    await assertRejects(() => sink.add({ id: 2 }), Error, "lost the column");
    assertEquals(await db.rows("select orders from damaged"), ["1"]);
  },

  async "a table under the name of another does not get its ledger"(db) {
    await using live = await openTotals(db, "live");
    await using rebuilt = await openTotals(db, "rebuilt");
    await live.add({ id: 1 });
    await rebuilt.add({ id: 1 }, { id: 2 });
    await db.run("drop table live");
    await db.run("alter table rebuilt rename to live");
    await assertRejects(() => live.add({ id: 2 }), Error, "its name back");
    await assertRejects(() => openTotals(db, "live"), Error, "its name back");
    await db.run("alter table live rename to rebuilt");
    await rebuilt.add({ id: 2 }, { id: 3 });
    assertEquals(await db.rows("select orders from rebuilt"), ["3"]);
  },

  async "a trigger refuses an event with an error of its own"(db) {
    await using sink = await openTotals(db, "unclear");
    await sink.add({ id: 1 });
    const trigger = "create trigger odd before update on unclear for each row";
    await db.run(
      {
        postgres: `create function odd() returns trigger language plpgsql
        as $$ begin raise sqlstate 'ZZ001'; end $$; ${trigger} execute function odd()`,
        mysql: `${trigger} signal sqlstate 'ZZ001'`,
        sqlite: `${trigger} begin select json(new.shop); end`,
      }[db.connector],
    );
    assertMatch(`${await sink.add({ id: 2 })}`, /refused the row/);
    assertEquals(await db.rows("select orders from unclear"), ["1"]);
  },

  async "closed windows leave the ledger, and never open again"(db) {
    const at = new Date().toJSON(), old = "2020-01-01T00:00:00Z";
    await using open = await openTotals(db, "closing");
    await open.add({ id: "a1", at: old }, { id: "b1", at });
    await open.add({ id: "b2", at: old });
    await using closing = await openTotals(db, "closing", {
      window: { ...sales.window, close_after: "48h" },
    });
    assertEquals(await closing.add({ id: "b3", at }), []);
    assertEquals(
      await db.rows("select entries from _conveyor_ledger_closing"),
      ["1,2,3"],
    );
    for (const sink of [closing, open]) {
      assertMatch(
        `${await sink.add({ id: "a1", at: old })}`,
        /json.at must be in an open window, found the window from 2020-01-01T00:00:00Z/,
      );
      assertEquals(await sink.add({ id: "b1", at }, { id: "b2", at: old }), []);
    }
    assertEquals(await db.rows("select orders from closing"), ["2", "2"]);
    await db.run("delete from _conveyor_ledger_closing");
    await assertRejects(
      () => closing.add({ id: "b1", at }),
      Error,
      "no ledger",
    );
    await db.run("delete from closing");
    assertEquals(await open.add({ id: "a1", at: old }), []);
    assertEquals(await db.rows("select orders from closing"), ["1"]);
  },

  async "a window closes as the database's clock goes on"(db) {
    await using sink = await openTotals(db, "clock", {
      window: { ...sales.window, size: "1s", close_after: "1s" },
    });
    await sink.add({ id: "future", at: "2999-01-01" });
    const at = new Date().toJSON();
    await until(async () => (await sink.add({ id: 1, at })).length > 0);
    assertEquals(await db.rows("select max(orders) from clock"), ["1"]);
    assertEquals(await db.rows("select count(*) from _conveyor_ledger_clock"), [
      "1",
    ]);
  },

  async "create makes a missing schema, which also gets the ledger"(db) {
    if (db.connector === "sqlite") return;
    await using sink = await openTotals(db, "billing.sales");
    await sink.add({ id: 1 });
    assertEquals(
      await db.rows(
        "select orders, entries from billing.sales, billing._conveyor_ledger_sales",
      ),
      ["1 1"],
    );
  },
};

const mysqlKinds = flavors.map((name) => ({
  name,
  missing: mysqlMissing(name),
  start: async () => mysqlDatabase(await MySqlServer.start(name)),
}));

for (const { name, missing, start } of [...databases, ...mysqlKinds]) {
  testOrSkip(missing, `aggregate in ${name}`, async (t) => {
    await using db = await start();
    for (const [title, run] of Object.entries(situations)) {
      await t.step(title, () => run(db));
    }
  });
}
