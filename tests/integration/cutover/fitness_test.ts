/**
 * Goal: `cutover` says "ready" only if the application will work. Method: break what it needs at the target, follow
 * the printed advice, switch, and write as its role. Nobody in the pipeline is a superuser.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import { testSeed } from "../../fixtures/test_seed.ts";
import { shortenPolls } from "../../fixtures/time/short_polls.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import {
  missing,
  obstaclesOf,
  recipe,
  run,
  withServers,
} from "./applications.ts";
import { Moving } from "./moving.ts";

shortenPolls();

const tables = ["tools", "members", "loans"];
/** A lending shop, with an enum, a domain, a view, a trigger, partitions, and sequences that no column owns. */
const lending = `
  create type state as enum ('new', 'worn'); create domain year as int check (value > 1900);
  create function touch() returns trigger language plpgsql as 'begin return new; end';
  ${
    tables.map((it) => `create sequence ${it}_seq; create table ${it} (
      id int primary key default nextval('${it}_seq'::text), state state, made year);`)
      .join("")
  }
  create view worn as select * from tools where state = 'worn';
  create table visits (id serial, day date) partition by range (day);
  create table all_visits partition of visits default;
  create trigger touch before insert on visits for each row execute function touch();
  grant all on all tables in schema public to owner, web; grant all on all sequences in schema public to owner, web;
  create schema auth; create table auth.members (id serial); create sequence auth.tokens;
  create extension pg_buffercache`;

/** A superuser runs the script. The check must name the object. */
const breaks = (table: string): (readonly [string, string])[] => [
  [
    `revoke insert on ${table} from web`,
    `rights of web on table public.${table}`,
  ],
  [
    `revoke all on ${table}_seq from web`,
    `rights of web on sequence public.${table}_seq`,
  ],
  [`revoke update on ${table}_seq from owner`, `sequence public.${table}_seq`],
  [
    "revoke usage on schema public from public; alter schema public owner to postgres; grant all on schema public to owner",
    "rights of web on schema public",
  ],
  [
    "alter database lend owner to postgres; revoke connect on database lend from public; grant all on database lend to owner",
    "rights of web on database lend",
  ],
  ["alter role web nologin", "login of web"],
  ["alter role web set default_transaction_read_only = on", "writes of web"],
  [
    "alter role web in database lend set search_path = nowhere",
    "search path of web",
  ],
  [
    "alter role web in database lend set search_path = ''",
    "search path of web",
  ],
  [
    `create schema web authorization web; create view web.${table} as select 1 as id; alter role web in database lend reset search_path`,
    "search path of web",
  ],
  [
    `alter role owner bypassrls; alter table ${table} enable row level security`,
    `row security of table public.${table} for web`,
  ],
  [
    `create sequence ${table}_id_seq increment 50; grant all on ${table}_id_seq to owner, web`,
    `sequence public.${table}_id_seq`,
  ],
];

testOrSkip(
  missing,
  "the check names each break",
  () =>
    withServers(async (create) => {
      const moving = await create("lend"), random = seededRandom(testSeed);
      const asAdmin = (text: string) => run(moving.targetUrl, "postgres", text);
      await moving.source(...tables.flatMap((it) => [
        `create table ${it} (id int auto_increment primary key, state enum('new', 'worn'), made int)`,
        `insert into ${it} (state) values ('new'), ('worn')`,
      ]));
      await asAdmin(lending);
      await moving.mirror({}, recipe);
      const flags = ["--app-role", "web"];
      const sound = await moving.cutover(0, "--check", ...flags);
      assertEquals([sound.app_roles, sound.differences], [["web"], []]);
      const table = tables[Math.floor(random() * tables.length)]!;
      const shuffled = breaks(table).map((it) => [random(), it] as const)
        .sort(([a], [b]) => a - b);
      // The next check shows that the advice has mended the break.
      for (const [, [script, object]] of shuffled) {
        await asAdmin(script);
        const found = obstaclesOf(await moving.cutover(1, "--check", ...flags));
        assertEquals(found.map((it) => it.object), [object], script);
        const { statement, reason } = found[0]!;
        if (statement) await asAdmin(statement);
        else flags.push("--sequence", /--sequence '(.*)'/.exec(reason)![1]!);
      }
      await moving.cutover(0, ...flags);
      const asWeb = (text: string) => run(moving.targetUrl, "web", text);
      for (const it of tables) {
        assertEquals(
          await asWeb(`insert into ${it} default values returning id`),
          "3",
        );
      }
      assertEquals(await asWeb(`select nextval('${table}_id_seq')`), "52");
    }),
);

testOrSkip(
  missing,
  "the role gets the mirror's tables",
  (t) =>
    withServers(async (create) => {
      const fill = async (id: string, options: object, own = "") => {
        const moving = await create(id);
        await moving.source(
          `create table orders (id int auto_increment primary key, total int,
          changed timestamp default current_timestamp on update current_timestamp)`,
          "insert into orders (total) values (5)",
          "create table notes (text text)",
        );
        await moving.target.unsafe(own);
        await moving.mirror({}, { ...recipe, ...options });
        return moving;
      };
      const insert = "insert into orders (total) values (7) returning id";

      await t.step("the owner of the database can migrate them", async () => {
        const moving = await fill(
          "heir",
          {},
          `create type mood as enum ('good'); create table history (id serial);
        create view moods as select 'good'::mood`,
        );
        assertEquals((await moving.cutover(0)).app_roles, ["app"]);
        assertEquals(
          await run(
            moving.targetUrl,
            "app",
            `alter table orders add note text; alter type mood add value 'bad';
          drop view moods; insert into history default values; insert into notes values ('x');
          drop function orders_changed_on_update cascade; ${insert}`,
          ),
          "2",
        );
        // A mirror that goes on after a seal has these rights.
        await moving.target`alter table orders drop note`;
      });

      await t.step("more tables than one transaction can lock", async () => {
        const moving = await fill("many", {});
        const unique = [..."abcdefgh"].map((it) => `${it} text unique`);
        for (let n = 0; n < 300; n++) {
          await moving.target.unsafe(`create table t${n} (${unique})`);
        }
        await moving.server.restart("max_locks_per_transaction=10");
        await moving.cutover(0);
        assertEquals(
          await run(
            moving.targetUrl,
            "app",
            "select count(*) from pg_tables where tableowner = 'app'",
          ),
          "302",
        );
      });

      await t.step(
        "another role gets grants, in a schema that it must find",
        async () => {
          const moving = await fill("guest", { table: "shop.{{table}}" });
          const flags = ["--app-role", "web"];
          const refused = await moving.cutover(78, ...flags, "--no-owner");
          assertEquals(obstaclesOf(refused).map(({ object }) => object), [
            "search path of web",
            "rights of web on schema shop",
            "rights of web on table shop.notes",
            "rights of web on table shop.orders",
          ]);
          await run(
            moving.targetUrl,
            "postgres",
            obstaclesOf(refused)[0]!.statement,
          );
          const { warnings } = await moving.cutover(0, ...flags);
          assertStringIncludes(warnings.join(), "only their owner can migrate");
          assertEquals(await run(moving.targetUrl, "web", insert), "2");
        },
      );
    }),
);

testOrSkip(
  missing,
  "the application finds its rows under its own names",
  () =>
    withServers(async (create) => {
      const moving = await create("names"), { router, target } = moving;
      const long = "n".repeat(64);
      await moving.source(
        "create table User (id int auto_increment primary key)",
        "create table posts (id int primary key, userId int)",
        `create table ${long} (id int primary key)`,
        "insert into User values (1), (2)",
        "insert into posts values (1, 2)",
        `insert into ${long} values (4)`,
      );
      // As with Doctrine, the application calls the sequence.
      await target.unsafe(
        `create table "User" (id int primary key); create sequence ids;
      create table posts (id int primary key, "userId" int); create table ${long} (id int primary key)`,
      );
      await moving.mirror({}, recipe);
      const flags = ["--sequence", "ids=*.id"];
      const twins = obstaclesOf(
        await moving.cutover(1, "--check", ...flags),
      );
      assertEquals(twins.map(({ object }) => object).sort(), [
        "column public.posts.userId",
        "table public.User",
        `table public.${long.slice(1)}`,
      ]);
      assertStringIncludes(
        twins.map((it) => it.reason).join(),
        "with lower_case: false",
      );
      assertEquals((await router.ctl("delete", "names", "--force")).code, 0);
      for (const { reason } of twins) {
        await target.unsafe(/run (.*?) and apply/.exec(reason)![1]!);
      }
      await moving.mirror({}, { ...recipe, lower_case: false });
      const [cut, ...rest] = obstaclesOf(
        await moving.cutover(1, "--check", ...flags),
      );
      assertEquals(rest, []);
      await moving.cutover(0, ...flags, "--leave-out", cut!.object);
      await target.unsafe(/after the switch: (.*)/.exec(cut!.reason)![1]!);
      assertEquals(
        await run(
          moving.targetUrl,
          "app",
          `insert into "User" values (nextval('ids'));
        select concat_ws(' ', max(id), (select "userId" from posts), (table ${long})) from "User"`,
        ),
        "5 2 4",
      );
    }),
);

testOrSkip(
  postgresMissing,
  "a role needs what it has at a source in PostgreSQL",
  async () => {
    await using old = await PostgresServer.start();
    await using server = await PostgresServer.start();
    await using router = await EmbeddedRouter.start();
    await using moving = await Moving.create("shop", router, server, old);
    const { sourceAdmin, targetAdmin } = moving;
    await sourceAdmin.unsafe(`
    create role web login; create role guest login; alter role guest set work_mem = '5MB';
    alter database shop set search_path = "$user", sales;
    set role mover; create schema sales; grant usage on schema sales to public;
    create table sales.orders (id serial primary key); create table sales.secrets (id int primary key);
    create table public.orders (id int primary key); insert into sales.orders default values;
    grant select, insert on sales.orders to web; grant usage on sales.orders_id_seq to web;
    create function sales.total() returns int security definer language sql as 'select 1'`);
    await targetAdmin`create role web login password 'elephant'`;
    await moving.mirror();
    assertStringIncludes(
      (await moving.cutover(0, "--prepare")).warnings.join(),
      'CREATE ROLE "guest"',
    );
    await sourceAdmin.unsafe(
      "drop function sales.total; grant select on sales.orders to public",
    );
    const { app_roles, warnings } = await moving.cutover(0, "--prepare");
    assertEquals(app_roles, ["mover", "web"]);
    await targetAdmin.unsafe(
      /CREATE ROLE "guest".*/.exec(warnings.join("\n"))![0],
    );
    for (
      const [script, object] of [
        ["alter role web set search_path = public", "search path of web"],
        [
          "create schema web authorization web; create table web.orders ()",
          "search path of web",
        ],
        [
          "alter role web set default_transaction_read_only = on",
          "writes of web",
        ],
      ] as const
    ) {
      await targetAdmin.unsafe(script);
      const found = obstaclesOf(await moving.cutover(1, "--check"));
      assertEquals(found.map((it) => it.object), [object], script);
      await targetAdmin.unsafe(found[0]!.statement);
    }
    assert(!(await moving.cutover(0)).warnings.join().includes("guest"));
    assertEquals(
      await run(
        moving.targetUrl,
        "web",
        "insert into orders default values returning id",
      ),
      "2",
    );
  },
);
