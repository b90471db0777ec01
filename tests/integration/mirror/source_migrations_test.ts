/** What reaches a target when the source migrates: excluded columns, partitions, and no needless copy. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  said,
  untilEqual,
  untilSound,
} from "../../fixtures/releases/watching.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { shortenPolls } from "../../fixtures/time/short_polls.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { Trial } from "./trial.ts";

shortenPolls();

const events = `
  create table events (day date primary key, n int) partition by range (day);
  create table events_1 partition of events for values from (minvalue) to ('2024-02-01');
  create table events_2 partition of events for values from ('2024-02-01') to ('2024-03-01');
  create table events_3 partition of events for values from ('2024-03-01') to (maxvalue);
  insert into events values ('2024-01-31', 1), ('2024-02-01', 2), ('2024-02-29', 3), ('2024-03-01', 4)`;

testOrSkip(
  postgresMissing,
  "a mirror under migrations of its source",
  async (t) => {
    await using server = await PostgresServer.start();
    await using router = await HostedRouter.start();
    const shows = ({ target }: Trial, query: string, ...rows: unknown[]) =>
      untilEqual(
        router,
        () =>
          target.unsafe(query).values().then(
            (all) => all.map((row) => row.join(" ")),
            String,
          ),
        rows,
      );
    const copies = (table: string): number =>
      router.process.lines.filter((line) =>
        line.includes("Table copied") && line.includes(`public.${table}`)
      ).length;
    const stopped = async (id: string, work: () => Promise<unknown>) => {
      await said(router, "disable", id);
      await untilEqual(
        router,
        () => server.sql`select from pg_replication_slots where active`,
        [],
      );
      await work();
      await said(router, "enable", id);
    };

    await t.step(
      "keeps excluded values out, and a table waits in doubt",
      async () => {
        await using trial = await Trial.start(server, router, "secrets");
        const { source } = trial,
          exclude_columns = ["users.password", "staff.password"];
        await source.unsafe(
          `create table users (id int primary key, email text, password text);
      create table staff (like users including all);
      insert into users values (1, 'a', 'secret'); insert into staff table users;
        create table audit (id int primary key)`,
        );
        await trial.apply({ source: { exclude_columns, exclude: ["audit"] } });
        await shows(trial, "select * from users, staff", "1 a 1 a");
        await stopped("secrets", () =>
          source.unsafe(
            `alter table users rename password to pw; insert into users values (2, 'b', 'secret');
        alter table users rename pw to digest; alter table users rename to people;
        alter table audit rename to actions; insert into actions values (1);
        alter table staff add password_new text; update staff set password_new = password;
        create table people_new (like people including all); insert into people_new table people`,
          ));
        await shows(trial, "table people order by 1", "1 a", "2 b");
        await untilSound(router, async () => {
          const status = await said(router, "status", "secrets");
          return /actions +left out.*"audit"[^]*people_new +left out.*"digest"[^]*staff +left out.*"password_new"/
              .test(status)
            ? undefined
            : status;
        });
        assertMatch(
          await trial.apply({
            source: {
              exclude_columns: [
                ...exclude_columns,
                "people.email",
                "people_new.digest",
              ],
              include_columns: ["staff.password_new", "people_new.email"],
            },
          }),
          /"users.password", whose column is now "people.digest"/,
        );
        await shows(trial, "table staff", "1 a secret");
        await shows(trial, "table people_new order by 1", "1 a", "2 b");
        await shows(trial, "table people order by 1", "1 ", "2 ");
        await trial.delete();
        await trial.apply({
          source: { tables: ["staff"], exclude_columns: ["staff.password*"] },
        });
        await untilEqual(
          router,
          async () => /Gap: /.test(await said(router, "status", "secrets")),
          true,
        );
        await said(router, "recopy", "secrets");
        await shows(trial, "table staff", "1 a ");
      },
    );

    await t.step(
      "keeps excluded values out of the tables that get their rows",
      async () => {
        await using trial = await Trial.start(server, router, "kin");
        const { source } = trial;
        const roots = ["sales", "brief", "logs", "kept"];
        const attach = (root: string, table: string) =>
          `alter table ${root} attach partition ${table} for values from (0) to (9);`;
        await source.unsafe(
          `create table old (id int primary key, card text); insert into old values (1, 'secret');
          ${
            ["visitor", "audit"].map((name) =>
              `create table ${name} (like old including all); insert into ${name} table old;`
            ).join("")
          } create table child (like old including all); ${
            roots.map((
              name,
            ) => `create table ${name} (like old including all) partition by range (id);
              create table ${name}_9 partition of ${name} for values from (9) to (99);`)
              .join("")
          } create table sales_0 partition of sales for values from (0) to (9) partition by range (id)`,
        );
        const exclude_columns = ["old.card", "visitor.card"];
        const options = { exclude_columns, old_partitions: "keep" };
        await trial.apply({ source: { ...options, exclude: ["audit"] } });
        await shows(trial, "select * from old, visitor", "1 1");
        await untilEqual(router, () => roots.map(copies), [1, 1, 1, 1]);
        await source.unsafe(
          `${attach("sales_0", "old")} insert into old values (2, 'secret')`,
        );
        await trial.shown('shares rows with table "old", whose column "card"');
        // A later copy would remove a row that has passed.
        await trial.target.unsafe(`create table seen (card text);
          create function note() returns trigger language plpgsql
            as 'begin insert into public.seen values (new.card); return new; end';
          create trigger note after insert on brief for each row execute function note();
          alter table brief enable always trigger note`);
        await stopped("kin", async () => {
          await source.unsafe(`${attach("brief", "visitor")}
            insert into visitor values (2, 'secret'); insert into brief values (9, 'open');
            insert into visitor values (3, 'secret')`);
          await source.unsafe(`alter table brief detach partition visitor;
            ${attach("logs", "audit")} insert into audit values (2, 'secret');
            alter table child inherit visitor; insert into child values (1, 'secret');
            insert into kept values (9, 'open')`);
        });
        await trial.shown('its partition "audit" was kept out');
        await trial.shown('shares rows with table "visitor"');
        await shows(trial, "table brief", "9 open");
        await source`insert into brief values (10, 'open')`;
        await shows(trial, "table brief order by 1", "9 open", "10 open");
        await shows(trial, "select distinct card from seen", "open");
        await shows(trial, "table kept", "9 open");
        await shows(trial, "table sales union table logs union table child");
        assertMatch(
          await said(router, "status", "kin"),
          /The copy of table public.old is no longer followed/,
        );

        await source`alter table logs detach partition audit`;
        await source`insert into logs values (9, 'open')`;
        await shows(trial, "table logs", "9 open");
        exclude_columns.push("sales.card", "child.card");
        await trial.apply({ source: { ...options, exclude: ["audit"] } });
        await shows(trial, "select * from sales order by 1", "1 ", "2 ");
        assertMatch(
          await said(router, "verify", "kin"),
          /copies that are no longer followed: public.old\n/,
        );
        await trial.apply({
          source: { ...options, exclude: ["audit", "old"] },
        });
        await untilEqual(
          router,
          async () =>
            /public.old|tables copied/.exec(
              (await said(router, "status", "kin")).split("\n").toReversed()
                .join(),
            )?.[0],
          "tables copied",
        );
      },
    );

    await t.step(
      "copies no row for a new column, a rename or an old partition",
      async () => {
        await using trial = await Trial.start(server, router, "cheap");
        const { source } = trial;
        await source.unsafe(
          `create type mood as enum ('sad'); create type size as enum ('s');
      create table notes (id int primary key, a text, b text, size size); insert into notes values (1, 'a', 'b'); ${events}`,
        );
        await trial.apply({ source: { exclude: ["events_*"] } });
        await untilEqual(router, () => [copies("notes"), copies("events")], [
          1,
          1,
        ]);
        await source.unsafe(
          `alter table notes add empty text, add mood mood default 'sad', add tags text[] default '{a,"b c"}',
        add at timestamptz default '2024-01-02 03:04:05.6+07', add flag boolean not null default false,
        add doc jsonb default '"it''s"', add span interval default '1 day', add bytes bytea default '\\x00ff';
      alter table events add kind int default 7; drop table events_1`,
        );
        await trial.equal();
        await stopped("cheap", () =>
          source.unsafe(
            `alter table notes rename a to c; insert into notes (id, c, b) values (2, 'a', 'b');
        alter table notes rename b to a; alter table notes rename c to b; alter table notes rename to notes_2024;
        create table notes (key text primary key); insert into notes values ('new');
        alter table events detach partition events_2`,
          ));
        await shows(trial, "select count(*) from events", "1");
        await shows(
          trial,
          "select id, a, b from notes_2024 order by 1",
          "1 b a",
          "2 b a",
        );
        await shows(trial, "table notes", "new");
        assertEquals([copies("notes_2024"), copies("events")], [0, 1]);
      },
    );

    await t.step(
      "keeps old partitions on request, and copies a partition that comes back",
      async () => {
        await using trial = await Trial.start(server, router, "archive");
        const { source } = trial, before = copies("events");
        await source.unsafe(events);
        await trial.apply({
          source: { exclude: ["events_*"], old_partitions: "keep" },
        });
        await untilEqual(router, () => copies("events"), before + 1);
        await source.unsafe(
          `drop table events_1; alter table events detach partition events_2;
      delete from events_2 where n = 2; update events_2 set n = 5;
      alter table events attach partition events_2 for values from ('2024-02-01') to ('2024-03-01')`,
        );
        await shows(trial, "select n from events order by day", "1", "5", "4");
        assert(
          !router.process.lines.some((line) => line.includes("rows stay")),
        );
      },
    );
  },
);
