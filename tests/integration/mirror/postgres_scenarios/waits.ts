/** One table waits for a person, who takes the advice of the status. */
import { assertEquals } from "@std/assert";
import {
  becomes,
  type Scenarios,
  shop,
  shopRows,
  started,
  texts,
} from "./shop.ts";

export const waits: Scenarios = {
  async "a row that an own rule refuses makes only its table wait"(trial) {
    const { source, target } = trial;
    await started(trial, shop, shopRows);
    await target`alter table customers add constraint own check (id < 9), add constraint short check (length(role) < 6)`;
    await trial.apply();
    await trial.equal();
    await source`insert into customers values (9)`;
    await source`update orders set id = id + 100`;
    await trial.shown('check constraint "own"');
    await becomes(target, "select min(id) from orders", ["101"]);
    // Each attempt is a transaction of the ledger, and none of them costs a copy.
    const since = "select since from conveyor.mirror_tables order by id";
    const copies = await texts(target, since);
    const [writes] = await texts(target, "select writes from conveyor.mirrors");
    await becomes(
      target,
      `select writes > ${writes} + 1 from conveyor.mirrors`,
      ["true"],
    );
    assertEquals(await texts(target, since), copies);
    await target`alter table customers drop constraint own`;
    await trial.equal();
    // The same at the end of a rebuild, with the other way out.
    await source`alter table customers alter email type int using length(email) + id, alter role type text using role || 'istrator'`;
    const advice = await trial.shown('run "conveyor ');
    await source`update orders set id = id + 100`;
    await becomes(target, "select min(id) from orders", ["201"]);
    await source`update customers set role = 'user'`;
    await trial.ctl(...advice.split('"')[0]!.split(" "));
    await trial.equal();
  },

  async "a table that needs a person waits, and the others go on"(trial) {
    const { source, target, urls: [, url] } = trial;
    await started(trial, shop, shopRows);
    await target.unsafe(`create role writer login password 'secret';
      grant set on parameter session_replication_role to writer;
      grant all on customers, orders to writer`);
    const sink = { url: url.replace("postgres:elephant", "writer:secret") };
    await target.unsafe(
      /create schema .*/.exec(await trial.refusal({ sink }))![0],
    );
    await trial.apply({ sink });
    await trial.equal();
    await source.unsafe(`alter table customers drop constraint one_email;
      update customers set email = 'same'`);
    await target.unsafe(
      await trial.advice("alter table public.customers drop constraint"),
    );
    await trial.equal();
    await source`alter table customers rename id to customer_id`;
    const rename = await trial.advice(
      'alter table public.customers rename "id"',
    );
    await source`update orders set id = id + 100`;
    await becomes(target, "select min(id) from orders", ["101"]);
    await target.unsafe(rename);
    await trial.equal();
    await source.unsafe(`create extension hstore;
      alter table customers alter email type hstore using hstore('mail', email)`);
    await target`create view emails as select email from customers`;
    await target.unsafe(await trial.advice("create extension"));
    await target.unsafe(
      await trial.advice('alter table "public"."customers" owner to'),
    );
    await trial.shown('view emails (SQLSTATE 42501). Make "writer" its owner');
    await target`alter view emails owner to writer`;
    await trial.equal();
    const trigger = `create trigger same before update on orders for each row
      execute function suppress_redundant_updates_trigger(); alter table orders enable always trigger same`;
    await target.unsafe(trigger);
    await source.unsafe(`${trigger}; delete from orders where id > 110`);
    await target.unsafe(
      await trial.advice('alter table "public"."orders" owner to'),
    );
    await trial.equal();
  },

  async "a function that writes an old name holds up its table"(trial) {
    const { source, target } = trial;
    const masking = (name: string) => ({
      code:
        `(r) => { if (r.json.table === "public.customers") r.json.after.${name} = r.json.after.id; return r; }`,
    });
    await source.unsafe(`${shop}; ${shopRows}`);
    await trial.apply(masking("email"));
    await becomes(target, "select email from customers order by 1", ["1", "2"]);
    await source.unsafe(`alter table customers rename email to mail;
      insert into customers values (3, 'user', 'secret')`);
    const confirmation = await trial.shown("copy the table, run: conveyor ");
    await trial.ctl(...confirmation.split(" "));
    await trial.shown('renamed that column to "mail"');
    await source`update orders set id = id + 100`;
    await becomes(target, "select min(id) from orders", ["101"]);
    await becomes(target, "select max(id) from customers", ["2"]);
    const advice = await trial.shown('run "conveyor ');
    await trial.apply(masking("mail"));
    await trial.ctl(...advice.split('"')[0]!.split(" "));
    await becomes(target, "select mail from customers order by 1", [
      "1",
      "2",
      "3",
    ]);
  },
};
