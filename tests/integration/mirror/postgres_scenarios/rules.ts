/** Which constraints, indexes and triggers of the target stay in effect. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import {
  becomes,
  type Scenarios,
  shop,
  shopRows,
  started,
  texts,
} from "./shop.ts";

export const rules: Scenarios = {
  async "rules go only if they are the source's"(trial) {
    const { source, target } = trial;
    const checks =
      `alter table orders add constraint late check (id > 5) not valid,
      add constraint small check (id < 99) not valid`;
    await started(trial, shop, `${shopRows}; ${checks}`);
    await target.unsafe(
      `${checks}; alter table customers add constraint own check (id < 9)`,
    );
    const said = await trial.apply();
    assertStringIncludes(said, 'break the constraint "late"');
    assert(!said.includes('"small"'), said);
    await trial.equal();
    await source.unsafe(`alter table orders drop constraint small;
      alter table customers rename constraint one_email to unique_email`);
    await becomes(
      target,
      `select conname from pg_constraint
      where connamespace = 'public'::regnamespace and contype in ('c', 'u') order by 1`,
      ["late", "own", "unique_email"],
    );
  },

  async "a table that was copied without a state loses a rule only if it refuses a row"(
    trial,
  ) {
    const { source, target } = trial;
    await started(
      trial,
      `${shop}; create index by_customer on orders (customer)`,
      shopRows,
    );
    await trial.apply();
    await trial.equal();
    // The ledger of that version has no states.
    await trial.ctl("disable", trial.id);
    await target`delete from conveyor.table_states`;
    await trial.ctl("enable", trial.id);
    await becomes(target, "select count(*) from conveyor.table_states", ["2"]);
    await source.unsafe(`drop index by_customer; alter table orders add n int;
      alter table customers drop role, drop constraint one_email; insert into customers values (3, 'a')`);
    await trial.equal();
    assertEquals(
      await texts(
        target,
        "select role from customers where id = 3 union all select to_regclass('by_customer')::text",
      ),
      ["user", "by_customer"],
    );
  },

  async "options keep dropped rules, and stop at a misfit"(trial) {
    const { source, target } = trial;
    await started(
      trial,
      `${shop}; create index by_customer on orders (customer)`,
      shopRows,
    );
    const sink = { dropped_rules: "keep", on_misfit: "stop" };
    await trial.apply({ sink });
    await trial.equal();
    await source.unsafe(
      `drop index by_customer; alter table customers drop role, drop constraint one_email;
      insert into customers values (3, 'c')`,
    );
    await becomes(
      target,
      "select role from customers where id = 3 union all select to_regclass('by_customer')::text",
      ["user", "by_customer"],
    );
    await source`update customers set email = 'a' where id = 3`;
    await trial.stopped("copy", "one_email");
    await target`alter table customers drop constraint one_email`;
    await source`alter table customers alter email type int using length(email)`;
    await trial.stopped("copy", "Set on_misfit: continue");
    await target`alter table customers alter email type int using 0`;
    await trial.equal();
    await source`alter table customers alter email type uuid using md5(email::text)::uuid`;
    await trial.stopped("copy", "Set on_misfit: continue");
    await trial.apply({ sink: { ...sink, on_misfit: "continue" } });
    await trial.equal();
  },

  async "only the target's own triggers fire on a replica"(trial) {
    const { source, target } = trial;
    const trigger = (name: string, table: string, mode: string) => `
      create trigger ${name} before insert or update or delete on ${table} for each row execute function note();
      alter table ${table} enable ${mode} trigger ${name};`;
    await started(
      trial,
      `create table items (id int primary key, n text) partition by range (id);
      create table items_1 partition of items for values from (0) to (9000);
      create schema own; create table own.fired (name text);
      create function note() returns trigger language plpgsql as
        $$ begin insert into own.fired values (tg_name); return coalesce(new, old); end $$;
      ${trigger("stamp", "items", "always")} ${
        trigger("echo", "items", "replica")
      }`,
      "insert into items select n, n from generate_series(1, 2000) n",
    );
    await target.unsafe(trigger("mine", "items", "always"));
    await trial.apply({ source: { exclude: ["items_1"] } });
    await becomes(target, "select count(*) from items", ["2000"]);
    await source.unsafe(
      `delete from items where id > 9; alter table items alter n type int using n::int + 1`,
    );
    await becomes(target, "select sum(n) from items", ["54"]);
    assertEquals(await texts(target, "select distinct name from own.fired"), [
      "mine",
    ]);
    assertEquals(
      await texts(
        target,
        "select distinct tgname || tgenabled::text from pg_trigger order by 1",
      ),
      ["echoR", "mineA", "stampA"],
    );
  },
};
