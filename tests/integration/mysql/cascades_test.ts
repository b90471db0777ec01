/** Foreign keys that change rows, which the binlog lacks. `SEED` chooses the random writes. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { Connection } from "../../../lib/connectors/mysql/connection.ts";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import { shortenPolls } from "../../fixtures/time/short_polls.ts";
import { until } from "../../fixtures/time/until.ts";
import { numbersBelow } from "../../fixtures/servers/mysql.ts";
import { testTwoMirrors } from "./two_mirrors.ts";

shortenPolls();

const both = "on delete cascade on update cascade";
const rows = 20_000;
/** Children come first by their names. */
const schema = [
  "create table users (id bigint unsigned primary key, code varchar(9) unique)",
  `create table orders (id int primary key, buyer bigint unsigned, seller varchar(9),
    foreign key (buyer) references users (id) ${both},
    foreign key (seller) references users (code) on delete set null on update cascade)`,
  `create table items (of_order int, n int, primary key (of_order, n),
    foreign key (of_order) references orders (id) ${both})`,
  `create table comments (id int primary key, of_order int, n int, reply_to int, quotes int,
    foreign key (of_order, n) references items (of_order, n) ${both},
    foreign key (reply_to) references comments (id) ${both},
    foreign key (quotes) references comments (id) on delete set null)`,
  `create table awards (id int primary key, comment int, giver bigint unsigned,
    foreign key (comment) references comments (id) ${both},
    foreign key (giver) references users (id) on delete cascade on update set null)`,
  "set foreign_key_checks = 0",
  `insert users select n, concat('u', n) from ${numbersBelow(rows / 20)}`,
  `insert orders select n, n div 4, concat('U', n % 997) from ${
    numbersBelow(rows / 5)
  }`,
  `insert items select n div 5, n % 5 from ${numbersBelow(rows)}`,
  // A reply often has a lower key than its parent, so a copy reads it first.
  `insert comments select n, if(n >= 4000, n - 4000, null), 0, if(n < 4000, n + 1000, null), (n * 7 + 1) % 5000
    from ${numbersBelow(5_000)}`,
  `insert awards select n, n * 2, n % 1000 from ${numbersBelow(2_500)}`,
];
const excluded = {
  exclude_columns: ["notes.owner"],
  include_columns: ["*.owner"],
};
const tables = ["users", "orders", "items", "comments", "awards"];

testTwoMirrors("a cascade costs only its rows", async (mirrors, t) => {
  const { source, postgres: { sql }, sqlite, router } = mirrors;
  const logsCascades = await source.logsCascades();
  /** Returns the tables that were copied for these statements. */
  const after = async (checked: string[], ...statements: string[]) => {
    const { length } = mirrors.copies;
    await source.query(...statements);
    await mirrors.agree(...checked);
    return [...new Set(mirrors.copies.slice(length))].sort();
  };
  const create = async (checked: string[], ...statements: string[]) => {
    await after(checked, ...statements);
    await mirrors.verify("--stage", "near");
  };
  const copiesOf = (...names: string[]) => logsCascades ? [] : names;
  await source.query("create database other", ...schema);
  await router.apply(mirrors.pipeline());
  await mirrors.agree(...tables);

  await t.step("over several levels, with SET NULL and new keys", async () => {
    const copies = await after(
      tables,
      "delete from users where id = 7",
      "delete from orders where id between 100 and 400",
      "update orders set id = id + 100000 where id between 500 and 520",
      "update orders set id = id + 1 where id > 100000 order by id desc",
      "update users set id = 9007199254740993, code = 'Top' where id = 150",
      "update users set code = null where id = 151",
      "delete from comments where id = 3700",
      "replace orders values (700, 1, null)",
      "begin",
      "insert items values (800, 9)",
      "delete from orders where id = 800",
      "insert orders values (800, 1, 'TOP')",
      "insert items values (800, 1)",
      "commit",
      "set foreign_key_checks = 0",
      "delete from orders where id = 900",
      "update users set id = 5000 where id = 152",
    );
    assertEquals([copies, mirrors.logged(/WARN|ERROR/)], [[], []]);
  });

  await t.step("writes and reads no other rows", async () => {
    const counts = async () =>
      (await sql`select sum(n_tup_del)::int as deleted, sum(n_tup_ins + n_tup_upd)::int as written,
        sum(seq_tup_read + idx_tup_fetch)::int as read from pg_stat_user_tables where relname = 'awards'`)[
        0
      ]!;
    const versions = () =>
      sqlite.values("select max(_conveyor_version) from shop_awards");
    const left = async () => 2_500 - await source.count("awards");
    await until(async () => (await counts()).deleted === await left());
    const before = await counts(), version = versions();
    const deletes = [...Array(20).keys()].map((n) =>
      `delete from orders where id = ${930 + 2 * n}`
    );
    assertEquals(await after([], ...deletes), []);
    await until(async () => (await counts()).deleted === await left());
    const { deleted, written, read } = await counts();
    assertEquals(
      [deleted - before.deleted, written - before.written],
      [100, 0],
    );
    assert(read - before.read <= 200, `${read - before.read} rows were read`);
    await mirrors.agree(...tables);
    assertEquals(versions(), version);
    if (logsCascades) return;
    assertMatch(
      `${
        sqlite.values(
          "explain query plan select * from shop_orders where lower(seller) = 'a'",
        )
      }`,
      /USING INDEX/,
    );
  });

  await t.step("from a parent that is not mirrored", async () => {
    await create(
      ["tags(id, top)"],
      "create table other.tops (id binary(3) primary key)",
      `create table tags (id int primary key, top binary(3), foreign key (top) references other.tops (id) ${both})`,
      "insert other.tops values (x'01'), (x'02'), (x'03')",
      "insert tags values (1, x'01'), (2, x'02'), (3, x'03')",
    );
    const copies = await after(
      ["tags"],
      "delete from other.tops where id = x'010000'",
      "update other.tops set id = x'ff' where id = x'020000'",
    );
    assertEquals(copies, []);
  });

  await t.step(
    "in tables that the user has made, with other types",
    async () => {
      const [a, b, c] = [1, 2, 3].map((n) => `'${`${n}f`.repeat(16)}'`);
      await sql.unsafe(`create table shop.teams (id uuid primary key);
      create table shop.seats (id bigint primary key, team uuid) partition by range (id);
      create table shop.low partition of shop.seats for values from (0) to (2);
      create table shop.high partition of shop.seats default;
      create index own on shop.seats (team, id)`).simple();
      await create(
        [],
        "create table teams (id char(32) primary key)",
        `create table seats (id bigint unsigned primary key, team char(32), foreign key (team) references teams (id) ${both})`,
        `create table passes (id int primary key, xmin bigint unsigned, foreign key (xmin) references seats (id) ${both})`,
        `insert teams values (${a}), (${b})`,
        `insert seats values (1, ${a}), (2, ${b})`,
        "insert passes values (1, 1), (2, 2)",
      );
      const copies = await after(
        ["seats(id)", "passes(id)"],
        `update teams set id = ${c} where id = ${b}`,
        "update seats set id = 3 where id = 2",
        `delete from teams where id = ${a}`,
      );
      await mirrors.verify();
      const indexes =
        await sql`select from pg_indexes where tablename = 'seats'`;
      assertEquals([copies, indexes.length], [[], 2]);
    },
  );

  await t.step("copies a table whose rows a target cannot find", async () => {
    const child = (name: string, type: string, parent: string, rest = "") =>
      `create table ${name} (id int primary key, owner ${type} ${rest}, foreign key (owner) references ${parent} ${both})`;
    const odd = ["leaves", "notes(id)", "places", "rings", "sums"];
    await source.query(
      "create table roots (id int primary key, name varchar(9) unique, ring int)",
      child("notes", "int", "roots (id)"),
    );
    await router.apply(mirrors.pipeline(excluded));
    await create(
      odd,
      child("other.branches", "int", "shop.roots (id)"),
      child("leaves", "int", "other.branches (id)"),
      child("places", "varchar(9)", "roots (name)"),
      child("rings", "int", "roots (id)", ", next int"),
      child("links", "int", "rings (id)"),
      "alter table rings add foreign key (next) references links (id) on delete cascade",
      "create table sums (id int primary key, owner int, twice int as (2 * owner), foreign key (owner) references roots (id) on delete set null)",
      "insert roots (id, name) values (1, 'e'), (2, 'b')",
      ...["other.branches", "leaves", "notes", "rings", "links", "sums"].map((
        it,
      ) => `insert ${it} (id, owner) values (1, 1), (2, 2)`),
      "insert rings values (3, 2, 1)",
      "insert places values (1, 'é'), (2, 'b')",
    );
    assertEquals(
      await after([...odd, "links"], "delete from roots where id = 1"),
      copiesOf("leaves", "links", "notes", "places", "rings", "sums"),
    );
    assertEquals(
      mirrors.logged(/copied again after each cascade/).length,
      logsCascades ? 0 : 6,
    );
  });

  await t.step("gives no row the key of a stale one", async () => {
    await create(
      ["desks"],
      "create table clubs (id int primary key, code int)",
      `create table other.halls (id int primary key, foreign key (id) references shop.clubs (id) ${both})`,
      `create table desks (club int primary key, hall int, foreign key (club) references clubs (id) on update cascade,
        foreign key (hall) references other.halls (id) on delete cascade)`,
      `create table fans (id int primary key, club int, foreign key (club) references clubs (id) ${both})`,
      "insert clubs values (1, 1), (2, 3), (3, 2), (4, 4), (5, 5), (6, 6)",
      "insert fans values (1, 1), (2, 2), (3, 3)",
      "insert other.halls values (4)",
      "insert desks values (5, 4), (6, null)",
    );
    await after(
      ["desks"],
      "begin",
      "delete from clubs where id = 4",
      "delete from clubs where id = 5",
      "update clubs set id = 5 where id = 6",
      "commit",
    );
    assertEquals(mirrors.logged(/"shop.desks" waits/), []);
  });

  await t.step("in a backlog that ends with new names", async () => {
    const backlog = async (...statements: string[]) => {
      const pipeline = mirrors.pipeline(excluded);
      await router.apply(pipeline.replace('"enabled":true', '"enabled":false'));
      await source.query(...statements);
      await router.apply(pipeline);
      await mirrors.agree("members");
    };
    await backlog(
      "delete from clubs where id = 1",
      "rename table fans to members",
    );
    await mirrors.verify();
    await backlog(
      "delete from clubs where id = 3",
      "alter table clubs rename column id to code, rename column code to id",
    );
  });

  await t.step("lets a table wait as long as one on its way does", async () => {
    await sql`alter table shop.items add constraint small check (n < 50)`;
    await source.query("insert items values (600, 50)");
    await until(() => mirrors.logged(/"shop.items" waits/).length > 0);
    await source.query("insert comments values (9000, 600, 50, null, null)");
    await source.query("delete from orders where id = 600");
    await mirrors.agree("orders");
    await sql`alter table shop.items drop constraint small`;
    await mirrors.agree(...tables);
  });

  await t.step("copies behind a function, which can change a key", async () => {
    await router.apply(mirrors.pipeline(
      excluded,
      `export default (record) => {
        const { table, after } = record.json;
        if (table === "shop.orders" && after) after.buyer = null;
        return record;
      }`,
    ));
    await router.ctl("recopy", "shop", "orders");
    await until(async () =>
      (await sql`select from shop.orders where buyer > 0`).length === 0
    );
    await after(["orders(id)", "items"], "delete from users where id = 200");
  });
});

testTwoMirrors("random cascades, also during copies", async (mirrors) => {
  const { source, router } = mirrors, seed = Number(Deno.env.get("SEED") ?? 1);
  const random = seededRandom(seed);
  const below = (end: number) => Math.floor(random() * end);
  const any = (end: number) => below(below(2) ? 12 : end);
  const user = () => any(1_000),
    order = () => any(4_000),
    comment = () => any(5_000);
  const steady = [
    () => `delete from users where id = ${user()}`,
    () => `delete from orders where id in (${order()}, ${order()})`,
    () => `delete from comments where id = ${comment()}`,
    () => `insert ignore users values (${user()}, 'u${user()}')`,
    () => `replace orders values (${order()}, ${user()}, 'U${user()}')`,
    () => `insert ignore items values (${order()}, 0), (${order()}, 0)`,
    () =>
      `insert ignore comments values (${comment()}, ${order()}, 0, null, null)`,
    () =>
      `insert ignore comments values (${comment()}, null, 0, ${comment()}, ${comment()})`,
    () =>
      `insert ignore awards values (${any(2_500)}, ${comment()}, ${user()})`,
    () => `update orders set buyer = ${user()} where id = ${order()}`,
    () =>
      `update users set id = ${user()}, code = 'u${user()}' where id = ${user()}`,
  ];
  const all = [
    ...steady,
    () => `update orders set id = ${order()} where id = ${order()}`,
    () => `update comments set id = ${comment()} where id = ${comment()}`,
  ];
  /** Returns after `work`, and at least so many statements. */
  const underWrites = async (
    kinds: typeof all,
    count: number,
    work: () => Promise<unknown>,
  ) => {
    let isOver = false;
    const write = async () => {
      for (let n = 0; !isOver || n < count; n++) {
        await db.query(kinds[below(kinds.length)]!()).catch((error) => {
          if (error.sqlState !== "23000" && !/cascade/i.test(error.message)) {
            throw error;
          }
        });
        if (n % 4 === 0) await db.query("do sleep(0.02)");
      }
    };
    await Promise.all([write(), work().finally(() => isOver = true)]);
  };
  const db = new Connection({ url: source.url });
  using _closing = { [Symbol.dispose]: () => db.close() };
  await db.ready();
  await source.query(...schema);

  // A first copy ends although parents are deleted all the time.
  await underWrites(steady, 0, async () => {
    await router.apply(mirrors.pipeline());
    await mirrors.verify("--stage", "far");
  });
  await mirrors.agree(...tables);

  const { length } = mirrors.copies;
  await underWrites(all, 400, () => Promise.resolve());
  await mirrors.agree(...tables);
  assertEquals(mirrors.copies.slice(length), [], `seed ${seed}`);

  await underWrites(all, 200, async () => {
    await router.ctl("recopy", "shop", tables[below(tables.length)]!);
    await until(() => mirrors.copies.length > length);
    await router.ctl("recopy", "shop");
    await router.restart();
    await until(() => mirrors.copies.length > 1);
  });
  await mirrors.agree(...tables);
});
