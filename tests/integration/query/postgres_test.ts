/** The query source of `postgres`, with a role that may only select. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import postgres from "postgres";
import { Code } from "../../../lib/base/errors.ts";
import { typeAt } from "../../../lib/connectors/shared/column_types/data_type.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { until } from "../../fixtures/time/until.ts";
import { pgbouncerMissing } from "../../fixtures/servers/pgbouncer.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { type Place, range, Runs } from "./runs.ts";
import { runSituations } from "./situations.ts";

const byId = {
  query: "select * from t",
  cursor: "id",
  key: ["id"],
  overlap: 0,
};
/** More than the buffers of a connection hold. */
const wideRows =
  "insert into t select n, null, repeat('x', 10000) from generate_series(1, 4000) n";

function placeOf({ url, sql }: Pick<PostgresServer, "url" | "sql">): Place {
  return {
    connector: "postgres",
    options: { url: url.replace("postgres:elephant", "reader:owl") },
    run: (statements) => sql.unsafe(statements),
  };
}

type Situation = (server: PostgresServer, place: Place) => Promise<void>;

const situations: Record<string, Situation> = {
  async "values do not depend on the role's settings, and the query means what it means in psql"(
    _,
    place,
  ) {
    await using runs = new Runs(place, {
      query: String
        .raw`select 9223372036854775807 as long, 1.10::numeric(5, 2) as price, 0.1::float8 + 0.2 as double,
        'NaN'::numeric as nan, true as yes, '\x00ff'::bytea as bytes, e'{"a":\n1.0}'::json as json, e'é"\t' as text,
        array[1, null] as list, interval '1 day 2 s' as span, '02/01/2020'::date as day, null::uuid as uuid,
        '2020-01-31 23:00:00.000001+00'::timestamptz as at, '2020-01-31 23:00+00'::timestamptz::date as there,
        '2020-01-31 08:00'::timestamp as local, 'infinity'::timestamptz as never, '0044-03-15 12:00+00 BC'::timestamptz as ides`,
    });
    await place.run(
      `alter role reader set timezone = 'Asia/Tokyo'; alter role reader set datestyle = 'German';
      alter role reader set extra_float_digits = -3; alter role reader set bytea_output = 'escape';
      alter role reader set intervalstyle = 'postgres_verbose'`,
    );
    assertEquals(await runs.run(), [
      String
        .raw`{"long":9223372036854775807,"price":1.10,"double":0.30000000000000004,"nan":"NaN","yes":true,` +
      String
        .raw`"bytes":"\\x00ff","json":{"a": 1.0},"text":"é\"\t","list":[1,null],"span":"P1DT2S",` +
      '"day":"2020-01-02","uuid":null,"at":"2020-01-31T23:00:00.000001Z","there":"2020-02-01",' +
      '"local":"2020-01-31T08:00:00","never":"infinity","ides":"0044-03-15T12:00:00Z BC"}',
    ]);
    const { atSource } = await runs.stage.types.load();
    assertEquals(
      ["price", "uuid", "at"].map((name) => typeAt(atSource, [name])),
      [
        { kind: "decimal", digits: 3, scale: 2 },
        { kind: "uuid" },
        { kind: "time", form: "instant", digits: 6 },
      ],
    );
  },

  async "many sources take turns, so they need few connections"(_, place) {
    const options = {
      query:
        "select count(*)::int as id from pg_stat_activity where usename = 'reader' and xact_start is not null",
      max_connections: 2,
    };
    const seen = await Promise.all(
      range(1, 16).map(async () => {
        await using runs = new Runs(place, options);
        return await runs.ids();
      }),
    );
    // The server can take a moment to end a session, and a slow pass gives up its turn.
    assert(Math.max(...seen.flat()) <= 6, `${seen}`);
  },

  async "a new table keeps arrays, intervals and addresses"(server, place) {
    await place.run(String.raw`create domain amount as bigint;
      create table typed as select '{9223372036854775807,null}'::bigint[] as longs, '{1}'::amount[] as amounts,
        array['a,"b\', 'NULL', '', '2020-01-31'] as texts, '{1.10}'::numeric(4, 2)[] as prices, '{0.1,NaN}'::float8[] as doubles,
        array[now()] as times, '{}'::uuid[] as ids, '{{1},{2}}'::int[] as grid, '[0:0]={1}'::int[] as shifted,
        interval '-1 year 3 days 0.5 s' as span, '::ffff:1.2.3.4/120'::inet as host, '10/8'::cidr as net,
        '08:00:2b:01:02:03'::macaddr as mac, tstzrange(now(), null) as since`);
    using folder = new OnceFolder();
    const { url } = server;
    await folder.pipeline({
      read: { connector: { postgres: { url, query: "select * from typed" } } },
      copy: { connector: { postgres: { url, table: "copy", create: true } } },
    }).once();
    const [row] = await server.sql`select
      (select to_jsonb(typed) || '{"shifted":"[0:0]={1}"}' from typed) = (select to_jsonb(copy) from copy) as "isSame",
      string_agg(format_type(atttypid, atttypmod), ', ' order by attnum) as types
      from pg_attribute where attrelid = 'copy'::regclass and attnum > 0`;
    assertEquals(
      { ...row },
      {
        isSame: true,
        types:
          "bigint[], bigint[], text[], numeric(4,2)[], double precision[], timestamp with time zone[], uuid[], " +
          "jsonb, text, interval, inet, cidr, macaddr, tstzrange",
      },
    );
  },

  async "a null of JSON is reported, and the advice keeps it"(_, place) {
    const from = "from (values ('null'::jsonb), (null), ('null')) as v (doc)";
    await using runs = new Runs(place, { query: `select doc ${from}` });
    await runs.run();
    assertEquals(runs.stage.logged.length, 1);
    const [advice] = /select \S+::text/.exec(runs.stage.logged[0]!)!;
    await using advised = new Runs(place, { query: `${advice} ${from}` });
    assertEquals(
      (await advised.run()).map((row) => JSON.parse(row).doc),
      ["null", null, "null"],
    );
  },

  async "a date and a local time are cursors"(_, place) {
    for (const type of ["date", "timestamp"]) {
      await place.run(
        "truncate t; insert into t values (1, now() - interval '3 days'), (2, now())",
      );
      await using runs = new Runs(place, {
        query: `select id, at::${type} from t`,
        cursor: "at",
        key: ["id"],
      });
      assertEquals(await runs.ids(), [1, 2]);
      await place.run("insert into t values (3, now())");
      assertEquals([await runs.ids(), await runs.ids()], [[3], []]);
    }
  },

  async "a function of the query cannot write"(server, place) {
    await place.run(
      "create function add() returns int language sql as 'insert into t values (1) returning 1'",
    );
    await using runs = new Runs(place, {
      url: server.url,
      query: "select add()",
    });
    assertMatch(
      (await rejection(runs.run(), Code.FailedPrecondition)).message,
      /read-only transaction/,
    );
    assertEquals(await server.count("t"), 0);
  },

  async "an open writer of another role holds the overlap, and a writer of another table does not"(
    { sql },
    place,
  ) {
    await using runs = new Runs(place, byId);
    await sql.begin(async (other) => {
      await other`create table other as select 1`;
      await sql.begin(async (late) => {
        await late`insert into t values (1)`;
        await sql`insert into t values (2), (3)`;
        assertEquals([await runs.ids(), await runs.ids()], [[2, 3], []]);
      });
      assertEquals([await runs.ids(), await runs.ids()], [[1], []]);
      assertMatch(runs.cursor!, /\{"floor":"3","spans"/);
    });
    assertMatch(runs.stage.logged.join(), /transaction stays open/);
  },

  async "with pg_read_all_stats, a transaction holds the overlap before its first write"(
    { sql },
    place,
  ) {
    await sql`grant pg_read_all_stats to reader`;
    await using runs = new Runs(place, {
      ...byId,
      cursor: "at",
      overlap: "0s",
    });
    await sql.begin(async (late) => {
      await sql`insert into t values (2, now())`;
      assertEquals(await runs.ids(), [2]);
      await late`insert into t values (1, now())`;
    });
    assertEquals(await runs.ids(), [1]);
    await sql`revoke pg_read_all_stats from reader`;
  },

  async "a pass with nothing new reads only the index of the cursor"(
    { sql },
    place,
  ) {
    await place.run(
      `insert into t select n, now() - n * interval '1 min' from generate_series(1, 20000) n;
      create index on t (at); analyze t; select pg_stat_force_next_flush()`,
    );
    await using runs = new Runs(place, {
      ...byId,
      cursor: "at",
      overlap: "5m",
    });
    const rowsRead = async (): Promise<number> => {
      await until(async () =>
        (await sql`select from pg_stat_activity where usename = 'reader'`)
          .length === 0
      );
      const [row] =
        await sql`select (seq_tup_read + idx_tup_fetch)::int as n from pg_stat_user_tables where relname = 't'`;
      return row!.n;
    };
    await runs.run();
    const before = await rowsRead();
    await runs.run();
    const count = await rowsRead() - before;
    assert(count > 0 && count < 100, `${count} rows were read`);
  },

  async "a slow reader holds the server back beyond its timeout, and a cut connection repeats no row"(
    server,
    place,
  ) {
    const { sql } = server;
    await place.run(
      `${wideRows}; alter role reader set statement_timeout = '1s'`,
    );
    await using proxy = new TcpProxy(server.port);
    const url = `postgres://reader:owl@127.0.0.1:${proxy.port}/postgres`;
    await using runs = new Runs(place, { url, query: "select * from t" });
    let rowsInKernel = 0;
    await rejection(
      runs.run(Infinity, async () => {
        await until(async () =>
          proxy.open === 0 || (await sql`select from pg_stat_activity
            where wait_event = 'ClientWrite' and clock_timestamp() - query_start > '1s'`)
            .length > 0
        );
        rowsInKernel ||= proxy.bytesInKernel / 10_000;
        proxy.cut();
      }),
      Code.Unavailable,
    );
    const count = runs.records.length;
    const ahead = count - rowsInKernel;
    assert(count > 0 && ahead < 1_000, `${ahead} rows were read ahead`);
    assertEquals(await runs.ids(), range(count + 1, 4_000));
    await place.run("alter role reader reset all");
  },

  async "a copy from a standby names the unlogged tables"(server, place) {
    await place.run(
      `create schema s; create table s.kept as select 1 as id; create unlogged table s.cache (id int);
      create table s.parted (id int) partition by list (id); create unlogged table s.part partition of s.parted default`,
    );
    await using cleanup = new AsyncDisposableStack();
    cleanup.defer(async () => {
      const dropSlot = () => server.sql`
        select pg_drop_replication_slot(slot_name) from pg_replication_slots where not active`;
      await until(async () => (await dropSlot()).length > 0);
    });
    await using standby = await server.startStandby();
    using folder = new OnceFolder();
    const line = `copy ${standby.url} out.db --tables 's.*'`;
    const refused = await folder.shell(line);
    assertMatch(refused.stderr, /cache"? \(unlogged.*parted"? \(unlogged/);
    const { code, stderr } = await folder.shell(
      `${line} --read 'exclude: [s.cache, s.parted]'`,
    );
    assertEquals(code, 0, stderr);
    await place.run("drop schema s cascade");
  },

  async "a standby waits for the primary's writers, and goes on after a conflict with recovery"(
    server,
    place,
  ) {
    await place.run(wideRows);
    await using standby = await server.startStandby();
    await standby.restart("max_standby_streaming_delay=0");
    const replayed = async (): Promise<void> => {
      const [row] = await server.sql`select pg_current_wal_lsn() as lsn`;
      await until(async () =>
        (await standby.sql`select where pg_last_wal_replay_lsn() >= ${
          row!.lsn
        }`).length > 0
      );
    };
    await using runs = new Runs(placeOf(standby), byId);
    let hasConflict = false;
    await rejection(
      runs.run(Infinity, async () => {
        const isBlocked = async () =>
          (await standby
            .sql`select from pg_stat_activity where wait_event = 'ClientWrite'`)
            .length > 0;
        if (hasConflict) return;
        hasConflict = true;
        await until(isBlocked);
        await place.run(
          "alter table t alter note drop default",
        );
        await replayed();
      }),
      Code.Unavailable,
    );
    const count = runs.records.length;
    assertEquals(await runs.ids(), range(count + 1, 4_000));
    await server.sql.begin(async (late) => {
      await late`insert into t values (4001)`;
      await server.sql`insert into t values (4002)`;
      await replayed();
      assertEquals(await runs.ids(), [4_002]);
    });
    await replayed();
    await using atPrimary = new Runs(place, byId);
    atPrimary.cursor = runs.cursor;
    assertEquals([await runs.ids(), await atPrimary.ids()], [[4_001], [4_001]]);
  },

  async "a pooler's connection keeps its settings"() {
    await using server = await PostgresServer.start({
      pgbouncer: { poolSize: 1 },
    });
    const place = placeOf(server);
    await place.run("create table t as select 1 as id");
    await using runs = new Runs(place, { ...byId, url: server.url });
    assertEquals([await runs.ids(), await runs.ids()], [[1], []]);
    const sql = postgres(server.url, { prepare: false });
    const [row] = await sql`select current_setting('intervalstyle') as style,
      current_setting('transaction_read_only') as "readOnly"`.finally(() =>
      sql.end()
    );
    assertEquals({ ...row }, { style: "postgres", readOnly: "off" });
  },

  // The source notices these only after a wait.
  ...Deno.args.includes("long") && {
    async "a query that is held back gives way to a migration, and repeats no row"(
      _,
      place,
    ) {
      await place.run(wideRows);
      await using runs = new Runs(place, { query: "select id, note from t" });
      const migrate = () =>
        place.run("alter table t add if not exists more int");
      const { message } = await rejection(
        runs.run(Infinity, migrate),
        Code.Unavailable,
      );
      assertMatch(message, /a lock .* waited for it/);
      const count = runs.records.length;
      assertEquals(await runs.ids(), range(count + 1, 4_000));
    },

    async "a silent query is awaited, and a silent connection is replaced"(
      server,
      place,
    ) {
      await place.run(wideRows);
      await using proxy = new TcpProxy(server.port);
      const url = `postgres://reader:owl@127.0.0.1:${proxy.port}/postgres`;
      await using slow = new Runs(place, {
        query: "select 1 as id from pg_sleep(45)",
      });
      await using runs = new Runs(place, { ...byId, url });
      let isFrozen = false;
      const freeze = () => {
        if (!isFrozen) proxy.freeze();
        isFrozen = true;
      };
      const [ids] = await Promise.all([
        slow.ids(),
        rejection(runs.run(Infinity, freeze), Code.Unavailable),
      ]);
      const count = runs.records.length;
      assertEquals([ids, await runs.ids()], [[1], range(count + 1, 4_000)]);
    },
  } satisfies Record<string, Situation>,
};

testOrSkip(
  postgresMissing ?? pgbouncerMissing,
  "a query of PostgreSQL",
  async (t) => {
    await using server = await PostgresServer.start();
    const place = placeOf(server);
    await place.run(`create user reader password 'owl';
    alter default privileges grant select on tables to reader`);
    await runSituations(t, place, "timestamptz");
    for (const [name, situation] of Object.entries(situations)) {
      await place.run(
        "drop table t; create table t (id integer, at timestamptz, note text)",
      );
      await t.step(name, () => situation(server, place));
    }
  },
);
