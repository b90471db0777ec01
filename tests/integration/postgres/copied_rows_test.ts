/** Large batches of the sink, which it writes with COPY if that stores the same as INSERT. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { postgresSink } from "../../../lib/connectors/postgres/definition.ts";
import { postgresSinkCopyRowsMin } from "../../../lib/connectors/postgres/limits.ts";
import { postgresPartBytesMin } from "../../../lib/connectors/postgres/sink/copied_lines.ts";
import { oddRows, rowsTo } from "../../contract/acceptance/rows.ts";
import { stageOf } from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { shortenPolls } from "../../fixtures/time/short_polls.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import {
  assertBothWaysAlike,
  blockOf,
  columnOf,
  WatchedBatch,
} from "../sql/block_rows.ts";
import { trialOf } from "../sql/created_tables.ts";

shortenPolls();

const many = rowsTo(postgresSinkCopyRowsMin);

testOrSkip(postgresMissing, "large batches for postgres", async (t) => {
  await using server = await PostgresServer.start();
  const { sql, url } = server;
  const { open, rows } = await trialOf(
    postgresSink,
    { url },
    (text) => sql.unsafe(text).values(),
  );
  /** Makes a table whose column `command` shows how a row came, and a sink that knows the table. */
  const prepare = async (table: string, more = {}) => {
    await sql.unsafe(
      `create table ${table} (n bigint check (n <> -13), amount numeric, text text,
      doc jsonb, command text default left(current_query(), 4))`,
    );
    const sink = await open(table, { create: false, ...more });
    await sink.write([]);
    return sink;
  };
  const commands = (table: string) =>
    rows(`select command, count(*) from ${table} group by 1 order by 1`);

  await t.step("stores the same values with COPY as with INSERT", async () => {
    const odd = [
      ...oddRows,
      '{"n":7.0,"text":{"a": [1,\t2]},"doc":{"a":\n"\\\\ \\" \\u00e9"}}',
      '{"n":"7","amount":"","text":1.10,"doc":"a\\tb"}',
      '{"text":"\\/\\b\\f\\ud83d\\ude9a","doc":null}',
    ];
    await using sink = await prepare("odd");
    for (const batch of [odd, many, [...odd, ...many]]) {
      assertEquals(new Set(await sink.write(batch)), new Set(["ok"]));
    }
    assertEquals(await commands("odd"), [
      `copy|${odd.length + 2 * many.length}`,
      `inse|${odd.length}`,
    ]);
    assertEquals(
      await rows(
        `select n, amount::text, text, doc from odd where command = 'inse'
        except all select n, amount::text, text, doc from odd where command = 'copy'`,
      ),
      [],
    );
  });

  await t.step("refuses only the bad rows", async () => {
    const bad = ['{"n":-13}', '{"text":"\\ud83d"}'];
    for (const [k, row] of bad.entries()) {
      await using sink = await prepare(`bad${k}`);
      const outcomes = await sink.write([...many, row, ...many]);
      assertMatch(outcomes[many.length]!, /refused the row/);
      assertEquals(await commands(`bad${k}`), [`inse|${2 * many.length}`]);
    }
  });

  await t.step(
    "ends a long search for bad rows before the timeout",
    async () => {
      await using sink = await prepare("slow");
      await sql.unsafe(`create sequence calls; alter table slow add late text
      default pg_sleep(case nextval('calls') when 1 then 2 else 0 end)::text`);
      const [bad, good] = await sink.write(['{"n":-13}', '{"n":1}'], 4_000);
      assertMatch(bad!, /check constraint/);
      assertEquals([good, await commands("slow")], ["not tried", []]);
    },
  );

  await t.step("gives a missing field its default", async () => {
    await using sink = await prepare("partly");
    await sink.write([...many, '{"command":"mine"}']);
    assertEquals(await commands("partly"), [`inse|${many.length}`, "mine|1"]);
  });

  await t.step("names the record of a late slice that is no row", async () => {
    await using sink = await prepare("late");
    const outcomes = await sink.write([...many, "no JSON", ...many]);
    assertEquals(outcomes.findIndex((each) => each !== "ok"), many.length);
    assertEquals(await commands("late"), [`copy|${2 * many.length}`]);
  });

  await t.step("obeys a rule that is new", async () => {
    await using sink = await prepare("ruled");
    await sql`create rule small as on insert to ruled where new.n > 2 do instead nothing`;
    for (const _ of [1, 2]) await sink.write(many);
    assertEquals(await commands("ruled"), ["inse|4"]);
  });

  await t.step("obeys row security that is new", async () => {
    await sql`create user guest password 'elephant'`;
    await sql`alter default privileges grant insert on tables to guest`;
    const guest = { url: url.replace("//postgres", "//guest") };
    await using sink = await prepare("secure", guest);
    await sql`alter table secure enable row level security`;
    await sql`create policy most on secure with check (n > 1)`;
    assertMatch((await sink.write(many))[0]!, /row-level security/);
    assertEquals(await commands("secure"), [`inse|${many.length - 1}`]);
  });
});

const columns = [
  columnOf("id", "number", "bigint"),
  columnOf("price", "number", "numeric(9,2)"),
  columnOf("note", "text", "text"),
];
const note = "x".repeat(postgresPartBytesMin / 100);

/** Rows for four connections, of which each gets 100. `ids` has the id of a row, if that is not its number. */
function fourParts(from = 0, ids: Record<number, number> = {}): WatchedBatch {
  const lines = Array.from(
    { length: 400 },
    (_, n) => `${1_000 + (ids[n] ?? from + n)}\t${100 + n}.25\t${note}`,
  );
  return new WatchedBatch(
    [lines.slice(0, 150), lines.slice(150)].map((it) => blockOf(columns, it)),
  );
}

function failuresIn(outcomes: readonly string[]): number[] {
  return outcomes.flatMap((it, n) => it === "ok" ? [] : n);
}

testOrSkip(postgresMissing, "blocks for postgres", async (t) => {
  await using server = await PostgresServer.start();
  const { sql, url } = server;
  const trial = await trialOf(
    postgresSink,
    { url },
    (text) => sql.unsafe(text).values(),
  );
  const { open, rows } = trial;
  /** The default of `pid` shows the connection, and is not volatile. The row 1001 is slow. */
  const prepare = async (
    table: string,
    rest = ", primary key (id)",
    options = {},
    stage = stageOf(),
  ) => {
    await sql.unsafe(
      `create table ${table} (id bigint check (id > 0 and (id <> 1001 or pg_sleep(0.05)::text = '')),
      price numeric(9,2), note text, pid int default pg_backend_pid() ${rest})`,
    );
    return await open(table, { create: false, ...options }, stage);
  };
  /** The rows of a table, and its connections or its transactions. */
  const spread = async (table: string, by = "xmin::text") =>
    (await rows(`select count(*), count(distinct ${by}) from ${table}`))[0]!;
  /** A check of the lease, which holds the first commit back until so many parts are copied. */
  const afterParts = (count: number, first = async () => {}) => {
    let waiting: Promise<void> | undefined;
    const copied = () =>
      sql`select from pg_stat_activity where state = 'idle in transaction' and query ~ 'as version'`;
    return () =>
      waiting ??= until(async () => (await copied()).length === count).then(
        first,
      );
  };

  await t.step("does with blocks what it does with their records", async () => {
    await sql`create domain document as jsonb`;
    await assertBothWaysAlike(
      trial,
      (text) => sql.unsafe(text),
      (column) => `${column}::text, pg_typeof(${column})::text`,
      ["bytea", "varchar(3)", "int[]", "document", "interval"],
    );
  });

  await t.step("commits the parts of four connections in order", async () => {
    await using sink = await prepare("spread");
    const batch = fourParts(), seen: string[] = [], wait = afterParts(4);
    await sink.write(batch, undefined, undefined, async () => {
      await wait();
      seen.push(...await rows("select count(*), max(id) from spread"));
    });
    assertEquals(seen, ["0|null", "100|1099", "200|1199", "300|1299"]);
    assertEquals(
      [await spread("spread", "pid"), batch.asRecords],
      ["400|4", 0],
    );
  });

  await t.step("commits no part after the lease has ended", async () => {
    await using sink = await prepare("leased");
    let checks = 0;
    const outcomes = await sink.write(
      fourParts(),
      undefined,
      undefined,
      () =>
        ++checks > 1 ? Promise.reject(new Error("late")) : Promise.resolve(),
    );
    assertEquals(outcomes.indexOf("not tried"), 100);
    assertEquals(await spread("leased"), "100|1");
  });

  await t.step("uses one connection if the order can show", async () => {
    await sql.unsafe(
      "create function pass() returns trigger language plpgsql as 'begin return new; end'",
    );
    const tables = {
      keyless: "",
      counted: ", n serial, primary key (id)",
      tree: ", parent bigint references tree, primary key (id)",
      deferred: ", primary key (id), unique (price) deferrable",
      watched:
        ", primary key (id)); create trigger pass after insert on watched execute function pass(",
    };
    for (const [table, rest] of Object.entries(tables)) {
      await using sink = await prepare(table, rest);
      const batch = fourParts();
      await sink.write(batch);
      assertEquals([await spread(table), batch.asRecords], ["400|1", 0], table);
    }
  });

  await t.step("numbers the rows of a draft in their order", async () => {
    const rest = ", n serial, primary key (id)";
    await using sink = await prepare("drafted", rest, { replace: true });
    await sink.write(fourParts());
    const [draft] = await rows(
      "select relname from pg_class where relname ~ '^_conv' and relkind = 'r'",
    );
    assertEquals(await spread(draft!), "400|1");
  });

  await t.step("writes only a refused part as records", async () => {
    await using sink = await prepare("refused");
    const batch = fourParts(0, { 150: -1_001 });
    assertEquals(failuresIn(await sink.write(batch)), [150]);
    assertMatch(await spread("refused"), /^399/);
    assert(batch.asRecords <= 101, `${batch.asRecords}`);
  });

  await t.step("lets the same row win among parts with one key", async () => {
    const winners = { error: 195, nothing: 195, update: 301 };
    for (const [mode, price] of Object.entries(winners)) {
      const stage = stageOf(), table = `on_${mode}`;
      const options = { on_conflict: mode };
      await using sink = await prepare(table, undefined, options, stage);
      await sink.write(fourParts(1_000));
      // The third part comes to the key long before the first one.
      const outcomes = await sink.write(fourParts(0, { 201: 95 }));
      assertEquals(failuresIn(outcomes), mode === "error" ? [201] : []);
      assertEquals(
        await rows(`select price from ${table} where id = 1095`),
        [`${price}.25`],
      );
      assertMatch(await spread(table), /^799/);
      assertEquals(stage.logged, []);
    }
  });

  await t.step("follows a migration that a part has waited for", async () => {
    const stage = stageOf();
    await using sink = await prepare("moved", undefined, {}, stage);
    let writing!: Promise<string[]>;
    await sql.begin(async (migration) => {
      await migration`alter table moved alter price type numeric(9,1)`;
      writing = sink.write(fourParts());
      await until(async () =>
        (await migration`select from pg_locks where not granted`).length > 0
      );
    });
    assertEquals(failuresIn(await writing), []);
    assertMatch(stage.logged[0]!, /less precision.*price/s);
    assertMatch(await spread("moved"), /^400/);
  });

  await t.step(
    "reports the committed part if connections are cut",
    async () => {
      await using sink = await prepare("cut");
      const cut = afterParts(4, async () => {
        await server.superuser`select pg_terminate_backend(pid, 1000) from (
        select pid from pg_stat_activity where state = 'idle in transaction'
        order by backend_start offset 1) as further`;
      });
      // The sink cannot know whether the server has got the second COMMIT, so it must not write that part again.
      const outcomes = await sink.write(fourParts(), undefined, undefined, cut);
      assertEquals(outcomes.indexOf("not tried"), 100);
      assertEquals(
        failuresIn(await sink.write(fourParts().slice(100, 400))),
        [],
      );
      assertMatch(await spread("cut"), /^400/);
    },
  );

  await t.step("uses the connections that the server allows", async () => {
    await sql`create user few password 'elephant' connection limit 2`;
    await sql`alter default privileges grant all on tables to few`;
    const few = { url: url.replace("//postgres", "//few") }, stage = stageOf();
    await using sink = await prepare("few", undefined, few, stage);
    await sink.write(fourParts(), undefined, undefined, afterParts(2));
    assertEquals([await spread("few", "pid"), stage.logged], ["400|2", []]);
    // The steps after the rows need a connection of their own.
    await sink.finish();
    await until(
      async () =>
        (await sql`select from pg_stat_activity where usename = 'few'`)
          .length === 0,
      { stallMs: 5_000 },
    );
  });
});
