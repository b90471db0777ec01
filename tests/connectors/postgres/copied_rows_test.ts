/** Large batches of the sink, which it writes with COPY if that stores the same as INSERT. */
import { assertEquals, assertMatch } from "@std/assert";
import { postgresSink } from "../../../lib/builtin/postgres/definition.ts";
import { postgresSinkCopyRowsMin } from "../../../lib/builtin/postgres/limits.ts";
import { oddRows, rowsTo } from "../../contract/acceptance/rows.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { shortenPolls } from "../../fixtures/time/short_polls.ts";
import { postgresMissing, PostgresServer } from "../servers/postgres.ts";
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
