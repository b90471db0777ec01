/** Goal: a new name lets no value pass a mirror's function. Method: real servers, `once`, and a router that is killed. */
import { Buffer } from "node:buffer";
import { DatabaseSync } from "node:sqlite";
import { inflateRawSync } from "node:zlib";
import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { runInProcess } from "../../fixtures/process/in_process.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { until } from "../../fixtures/time/until.ts";
import { testTwoMirrors } from "../mysql/two_mirrors.ts";

/** It keeps hiding the addresses under their first name. */
function mask(table: string, column: string): string {
  return `export default (record) => {
    const { table, after } = record.json;
    if (table.endsWith(".customers") && after?.email) after.email = "hidden";
    if (table.endsWith(".${table}") && after?.${column}) after.${column} = "hidden";
    return record;
  }`;
}

const tables = `create table customers (id int primary key, email text);
  create table orders (id int primary key);
  insert into customers values (1, 'one@example.com')`;

/** The schema `shop` of a PostgreSQL server, and its copy in SQLite. */
class Shop extends OnceFolder {
  constructor(readonly server: PostgresServer, readonly source: object = {}) {
    super();
  }

  /** Fills the source, and copies it. */
  async begin(): Promise<void> {
    await this.dropSlot();
    await this.alter(
      `drop schema if exists shop cascade; create schema shop; ${tables}`,
    );
    this.hide("customers", "email");
    await this.load(0);
  }

  async alter(statements: string): Promise<void> {
    await this.server.sql.unsafe(`set search_path = shop; ${statements}`);
  }

  async dropSlot(): Promise<void> {
    const { sql } = this.server;
    await until(async () =>
      (await sql`select from pg_replication_slots where active`).length === 0
    );
    await sql`select pg_drop_replication_slot(slot_name) from pg_replication_slots`;
  }

  /** Without names, the pipeline has no function. */
  hide(table?: string, column?: string): void {
    const { url } = this.server;
    const postgres = { url, tables: ["shop.*"], existing_rows: true };
    this.pipeline({
      read: { connector: { postgres: { ...postgres, ...this.source } } },
      ...table && { mask: { function: mask(table, column!) } },
      copy: { connector: { sqlite: { path: "shop.db", mirror: true } } },
    });
  }

  /** Returns the error of the run, if it has one. */
  async load(code: number): Promise<string> {
    return `${(await this.once("--data-dir state", code)).error}`;
  }

  async ctl(line: string): Promise<void> {
    const ended = await runInProcess("conveyor", line.split(" "), {
      cwd: this.path,
    });
    assertEquals(ended.code, 0, ended.stderr);
  }

  /** Runs the command that ends this error. */
  confirm(error: string): Promise<void> {
    return this.ctl(error.split("run: conveyor ")[1]!);
  }

  values(query: string): string {
    using db = new DatabaseSync(`${this.path}/shop.db`);
    return db.prepare(query).all().flatMap(Object.values).join();
  }

  assertHidden(): void {
    const names = this.values(
      "select name from sqlite_schema where type = 'table' and name like 'shop%'",
    );
    for (const name of names.split(",")) {
      assert(!this.values(`select * from ${name}`).includes("@"), name);
    }
  }
}

testOrSkip(postgresMissing, "once waits at a new name", async (t) => {
  await using server = await PostgresServer.start();
  const rename = "alter table customers rename email to contact";
  const renameTable = "alter table customers rename to clients";
  const byNames = { renames: "copy" };
  const afterGap = { on_gap: "continue" };
  const reuse = `${rename}; alter table customers add email text`;
  const replace = "alter table customers drop email, add contact text";
  const addColumn =
    "alter table customers add contact text; update customers set contact = email";
  const addTable =
    "create table clients (like customers including all); insert into clients table customers";
  const cases = [
    [{}, addColumn, "customers", "contact"],
    [{}, addTable, "clients", "email"],
    [{}, rename, "customers", "contact"],
    [{}, renameTable, "clients", "email"],
    [{}, reuse, "customers", "contact"],
    [{}, replace, "customers", "contact"],
    [byNames, reuse, "customers", "contact"],
    [byNames, renameTable, "clients", "email"],
    [afterGap, rename, "customers", "contact"],
    [afterGap, renameTable, "clients", "email"],
  ] as const;
  for (const [source, migration, table, column] of cases) {
    await t.step(`${migration}, with ${JSON.stringify(source)}`, async () => {
      using shop = new Shop(server, source);
      await shop.begin();
      if (source === afterGap) await shop.dropSlot();
      await shop.alter(
        `${migration}; insert into ${table} (id, ${column}) values (2, 'two@example.com');
        insert into orders values (7)`,
      );
      const error = await shop.load(78);
      shop.assertHidden();
      assertEquals(shop.values("select id from shop_orders"), "7");
      shop.hide(table, column);
      await shop.confirm(error);
      await shop.load(0);
      shop.assertHidden();
      assertEquals(
        shop.values(`select ${column} from shop_${table} where id = 2`),
        "hidden",
      );
    });
  }

  await t.step("only its own command releases the table", async () => {
    using shop = new Shop(server, afterGap);
    await shop.begin();
    await shop.alter(renameTable);
    await shop.load(78);
    await shop.ctl("recopy p --data-dir state");
    await shop.ctl("recopy p shop.* orders --data-dir state");
    await shop.load(78);
    await shop.dropSlot();
    shop.hide();
    const error = await shop.load(78);
    shop.assertHidden();
    await shop.confirm(error);
    await shop.load(0);
    assertEquals(
      shop.values("select id, email from shop_clients"),
      "1,one@example.com",
    );
  });

  await t.step("a confirmation counts once", async () => {
    using shop = new Shop(server);
    await shop.begin();
    for (const [old, now] of [["customers", "a"], ["a", "b"], ["b", "a"]]) {
      await shop.alter(`alter table ${old} rename to ${now}`);
      const error = await shop.load(78);
      shop.hide(now, "email");
      await shop.confirm(error);
      await shop.load(0);
    }
    shop.assertHidden();
  });

  await t.step("a new table waits under the name of a first one", async () => {
    using shop = new Shop(server);
    await shop.begin();
    await shop.alter("alter table orders rename to sales");
    await shop.confirm(await shop.load(78));
    await shop.load(0);
    await shop.alter(addTable.replaceAll("clients", "orders"));
    assertMatch(await shop.load(78), /shop.orders.*the table is new/);
    shop.assertHidden();
  });

  await t.step("a table that is made twice waits once", async () => {
    using shop = new Shop(server);
    await shop.begin();
    await shop.alter(addTable);
    await shop.alter("drop table clients");
    await shop.alter(`${addTable}; insert into orders values (7)`);
    const error = await shop.load(78);
    shop.assertHidden();
    assertEquals(shop.values("select id from shop_orders"), "7");
    shop.hide("clients", "email");
    await shop.confirm(error);
    await shop.load(0);
    assertEquals(shop.values("select id, email from shop_clients"), "1,hidden");
  });

  await t.step("a new table takes the wait of a renamed one", async () => {
    using shop = new Shop(server);
    await shop.begin();
    await shop.alter("alter table orders rename to clients");
    await shop.load(78);
    await shop.alter(`drop table clients; ${addTable}`);
    const error = await shop.load(78);
    assertMatch(error, /changes of "?shop.clients"?\. Table/);
    shop.assertHidden();
    shop.hide("clients", "email");
    await shop.confirm(error);
    await shop.load(0);
    assertEquals(shop.values("select id, email from shop_clients"), "1,hidden");
  });

  await t.step("a table that goes again leaves no wait", async () => {
    using shop = new Shop(server);
    await shop.begin();
    await shop.alter(addTable);
    await shop.load(78);
    await shop.alter("drop table clients; alter table customers drop email");
    await shop.load(0);
    shop.assertHidden();
  });

  await t.step("without a function, nothing waits", async () => {
    using shop = new Shop(server);
    await shop.begin();
    shop.hide();
    await shop.alter(
      `alter table customers add age int default 30;
      create table notes (id int primary key); insert into notes values (5)`,
    );
    await shop.load(0);
    assertEquals(
      shop.values(
        "select email, age, n.id as note from shop_customers, shop_notes n",
      ),
      "hidden,30,5",
    );
  });

  await t.step("the kept start of a transaction has no value", async () => {
    using shop = new Shop(server);
    await shop.begin();
    {
      using db = new DatabaseSync(`${shop.path}/shop.db`);
      db.exec(
        `create table if not exists _conveyor_kept_changes (mirror, number, note, size, data, primary key (mirror, number));
        create table seen (data);
        create trigger watch after insert on _conveyor_kept_changes begin insert into seen values (new.data); end`,
      );
    }
    await shop.alter(
      `${rename}; do $$ begin for n in 2..10001 loop
        insert into customers values (n, 'two@example.com'); insert into orders values (n);
      end loop; end $$`,
    );
    await shop.load(78);
    const kept = shop.values("select data from seen").split(",")
      .map((it) => inflateRawSync(Buffer.from(it, "base64"))).join();
    assert(kept.includes("shop.orders"), "the transaction was kept");
    assert(!kept.includes("@example.com"));
    assertEquals(shop.values("select count(*) from shop_orders"), "10000");
  });
});

testTwoMirrors("a router waits at a new name", async (mirrors) => {
  const { source, router, sqlite, postgres: { sql } } = mirrors;
  const stored = async (column: string) =>
    [
      sqlite.values(`select id, ${column} from shop_customers order by id`),
      await sql.unsafe(`select id, ${column} from shop.customers order by id`)
        .values(),
    ].join(" ");
  /** Both mirrors have passed all earlier changes. */
  const passed = async (order: number) => {
    await source.query(`insert into orders values (${order})`);
    await mirrors.agree("orders");
  };
  await source.client(tables);
  await router.apply(mirrors.pipeline({}, mask("customers", "email")));
  await passed(1);
  await mirrors.verify();

  await source.client(
    `alter table customers rename column email to contact;
    insert into customers values (2, 'two@example.com')`,
  );
  await passed(2);
  await until(async () =>
    /critical.*leaves out shop.customers/i.test(
      (await router.ctl("problems")).stdout,
    )
  );
  await router.restart("SIGKILL");
  await router.apply(mirrors.pipeline({}, mask("customers", "contact")));
  await router.ctl("recopy", "shop");
  await source.query("insert into customers values (3, 'three@example.com')");
  await passed(3);
  assertEquals(await stored("email"), "1,hidden 1,hidden");

  await until(async () => (await mirrors.status()).includes("left out"));
  const status = await mirrors.status();
  assertMatch(status, /customers +left out .*"email" was renamed to "contact"/);
  await router.ctl(.../run: conveyor (.*)/.exec(status)![1]!.trim().split(" "));
  const rows = "1,hidden,2,hidden,3,hidden";
  await until(async () =>
    await stored("contact").catch(String) === `${rows} ${rows}`
  );
  await mirrors.verify();

  await source.client(
    `create table clients like customers; insert into clients select * from customers;
    alter table customers add mail text; update customers set mail = contact`,
  );
  await passed(4);
  await until(async () => {
    const status = await mirrors.status();
    return /clients +left out .*the table is new/.test(status) &&
      /customers +left out .*"mail" is new/.test(status);
  });
  const copy = "select name from sqlite_schema where name = 'shop_clients'";
  assertEquals(`${sqlite.values(copy)}`, "");
  assertEquals(await stored("contact"), `${rows} ${rows}`);
  await assertRejects(() => stored("mail"));
  await assertRejects(() => sql`table shop.clients`);
  const hideAll = `export default (record) => {
    const { after } = record.json;
    for (const name of ["contact", "mail"]) if (after?.[name]) after[name] = "hidden";
    return record;
  }`;
  await router.apply(mirrors.pipeline({}, hideAll));
  await router.ctl("recopy", "shop", "shop.clients", "shop.customers");
  await until(async () =>
    await stored("mail").catch(String) === `${rows} ${rows}` &&
    !(await mirrors.status()).includes("left out")
  );
  await mirrors.verify();
  assertEquals(
    `${sqlite.values("select id, contact from shop_clients")}`,
    rows,
  );
});
