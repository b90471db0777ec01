/** This version finishes a mirror that release d4ace07 has begun, in each target, and keeps its rules. */
import { assertEquals } from "@std/assert";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  releaseMissing,
  withVersions,
} from "../fixtures/releases/released_source.ts";
import {
  copyPhases,
  untilEqual,
  untilStored,
} from "../fixtures/releases/watching.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";
import { until } from "../fixtures/time/until.ts";
import { targets } from "../integration/mirror/targets.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../fixtures/servers/postgres.ts";
import { testHalfMirror } from "./half_mirror.ts";

const missing = postgresMissing ?? await releaseMissing("d4ace07");
const following = (table: string) => `public.${table} following`;

for (const target of Object.keys(targets)) {
  await testHalfMirror("d4ace07", "postgres", target);
}

testOrSkip(
  missing,
  "a mirror of release d4ace07 keeps its rules for names and partitions, and its exclusions",
  () =>
    withVersions("d4ace07", async ({ released, present }) => {
      await using source = await PostgresServer.start();
      await using target = await targets["sqlite"]!();
      const { sql } = source;
      const shows = (
        router: HostedRouter,
        name: string,
        column: string,
        ...values: string[]
      ) =>
        untilEqual(
          router,
          () =>
            Promise.try(() => target.rows({ name, columns: [column] }, sql))
              .then((rows) => rows.toSorted(), String),
          values.map((value) => JSON.stringify([value])),
        );
      await sql.unsafe(
        `create table users (id int primary key, password text); create table notes (id int primary key);
        create table staff (id int primary key, pin text); create table guests (like staff including all);
        insert into staff values (1, 'secret'); insert into guests table staff;
        create table events (id int primary key) partition by list (id);
        create table events_1 partition of events for values in (1);
        create table events_2 partition of events for values in (2);
        insert into users values (1, 'secret'); insert into notes values (1); insert into events values (1), (2)`,
      );
      const tables = ["events", "guests", "notes", "staff", "users"];
      {
        await using router = await HostedRouter.start(released);
        const postgres = {
          url: source.url,
          tables: ["public.*"],
          existing_rows: true,
          exclude_columns: ["users.password", "*.pin"],
        };
        await router.apply(JSON.stringify({
          id: "shop",
          enabled: true,
          stages: [
            { id: "read", connector: { postgres } },
            { id: "copy", connector: target.connector },
          ],
          edges: ["read -> copy"],
        }));
        await untilEqual(
          router,
          () => copyPhases(router, "shop"),
          tables.map(following),
        );
      }
      await sql.unsafe(
        `alter table users rename password to digest; alter table staff rename pin to code;
        alter table guests add n int default 3`,
      );
      await using router = await HostedRouter.start(present);
      await sql`insert into notes values (2)`;
      await shows(router, "notes", "id", "1", "2");
      const logs = (text: string) =>
        until(() => router.process.lines.some((line) => line.includes(text)));
      await logs("users is left out");
      await logs("staff is left out: it was migrated");
      await shows(router, "guests", "n", "3");
      await untilStored(router, "shop/read", '\\"details\\":\\"later');
      await sql.unsafe(
        `alter table events add n int default 7; drop table events_1; alter table notes rename to remarks`,
      );
      await shows(router, "events", "n", "7", "7");
      await shows(router, "remarks", "id", "1", "2");
      // The reader of the target takes its types from the source.
      await sql`create table notes (id int)`;
      await shows(router, "notes", "id", "1", "2");
      await logs("its rows stay at the target");
      await logs("Table copied");
      const copied = router.process.lines.filter((line) =>
        line.includes("Table copied")
      );
      assertEquals(copied.map((line) => /public\.\w+/.exec(line)![0]), [
        "public.guests",
        "public.remarks",
      ]);
    }),
);
