/** A table that is built again keeps what only the target has. */
import { assertEquals } from "@std/assert";
import {
  becomes,
  type Scenarios,
  shop,
  shopRows,
  started,
  texts,
} from "./shop.ts";

export const rebuilds: Scenarios = {
  async "a new type keeps views, grants, policies and own columns"(trial) {
    const { source, target } = trial;
    await started(trial, shop, shopRows);
    await target.unsafe(`create role analyst;
      alter table customers add own int default 7;
      create view roles with (security_barrier) as select id, role from customers;
      create materialized view role_counts as select role, count(*) from roles group by 1;
      create unique index one_count on role_counts (role);
      create view lengths as select length(role) from customers;
      create index by_role on customers (role text_pattern_ops);
      create policy known on customers using (role is not null);
      create policy short on customers as restrictive using (length(role) < 5);
      grant select on customers, roles to analyst`);
    await trial.apply();
    await trial.equal();
    await target`update customers set own = id`;
    await source.unsafe(`create type role as enum ('user', 'admin');
      alter table customers alter role drop default, alter role type role using role::role;
      insert into customers values (3, 'user', 'c')`);
    await becomes(target, "select t::text from customers t order by id", [
      "(1,admin,a,1)",
      "(2,user,b,2)",
      "(3,user,c,7)",
    ]);
    await trial.equal();
    assertEquals(
      await texts(
        target,
        `select t::text from role_counts t where role > 'user'
        union all select indexname::text from pg_indexes where tablename = 'role_counts'
        union all select reloptions::text from pg_class where relname = 'roles'
          and has_table_privilege('analyst', oid, 'select')
        union all (select policyname || ' ' || qual from pg_policies order by 1)
        union all (select kind || ' ' || name from conveyor.set_aside order by 1)`,
      ),
      [
        "(admin,1)",
        "one_count",
        "{security_barrier=true}",
        "known (role IS NOT NULL)",
        "short false",
        "default role",
        "index by_role",
        "policy short",
        "view public.lengths",
      ],
    );
  },

  async "a new key keeps foreign keys, and sets own values aside"(trial) {
    const { source, target } = trial;
    await started(trial, shop, shopRows);
    await target`alter table customers add own int`;
    await trial.apply();
    await trial.equal();
    await target`update customers set own = 5 where id = 2`;
    await source.unsafe(
      `alter table orders drop constraint orders_customer_fkey;
      alter table customers alter id type uuid using md5(id::text)::uuid;
      alter table orders alter customer type uuid using md5(customer::text)::uuid,
        add foreign key (customer) references customers on delete cascade`,
    );
    await trial.equal();
    const [saved, ...more] = await texts(
      target,
      "select name from conveyor.set_aside",
    );
    assertEquals(more, []);
    assertEquals(await texts(target, `select t::text from ${saved} t`), [
      "(2,user,b,5)",
    ]);
    assertEquals(
      await texts(
        target,
        "select conname from pg_constraint where contype = 'f'",
      ),
      ["orders_customer_fkey"],
    );
    // An exclusion reaches the rows that were set aside too.
    await source`alter table customers rename email to mail`;
    await trial.equal();
    await trial.apply({ source: { exclude_columns: ["customers.mail"] } });
    await becomes(target, "select count(mail) from customers", ["0"]);
    await becomes(target, `select t::text from ${saved} t`, ["(2,user,5)"]);
  },
};
