/** A PostgreSQL mirror writes into tables whose types the user has chosen. The test makes the records. */
import { assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { postgresSink } from "../../../lib/connectors/postgres/definition.ts";
import { driver } from "../../../lib/connectors/postgres/mirror/sink.ts";
import { mirrorInspector } from "../../../lib/connectors/postgres/mirror/inspector.ts";
import type { StageContext } from "../../../lib/connectors/shared/contract/contract.ts";
import { batchOf } from "../../fixtures/drivers/batches.ts";
import {
  openSink,
  optionsOf,
  recordOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { Changes } from "./changes.ts";
import { MigratingTable } from "./migrating_table.ts";

const hex = "0123456789abcdef0123456789abcdef";
const uuid = "01234567-89ab-cdef-0123-456789abcdef";
const local = "timestamp without time zone", noon = "2026-01-02T12:00:00";

/** The source's type and the user's, a value with its text at the target, and a value that would change. */
const pairs = [
  ["smallint", "boolean default false", "1", "t", "2"],
  ["boolean", "smallint", "true", "1"],
  ["bigint", "integer", "-2147483648", "-2147483648", "2147483648"],
  ["numeric(9,2)", "integer", "5.00", "5", "5.50"],
  ["numeric(9,3)", "numeric(5,2)", "1.250", "1.25", "1.255"],
  ["numeric(9,3)", "price", "1.200", "1.20", "1.255"],
  ["double precision", "real", "0.1", "0.1", "0.123456789"],
  ["text", "varchar(3)", "😀b ", "😀b ", "abc "],
  ["text", "char(3)", "a", "a  ", "a "],
  ["text", "integer", "7", "7", "007"],
  ["text", "uuid", hex, uuid, ""],
  ["bytea", "uuid", `\\x${hex}`, uuid, "\\x00"],
  ["text", "bytea", "\\x41", "\\x5c783431"],
  ["text", "jsonb", '{"a":1.50}', '{"a": 1.50}', '{"a":1,"a":2}'],
  ["text", "inet", "::ffff:1.2.3.4", "::ffff:1.2.3.4", "unknown"],
  ["text", "mood", "glad", "glad", "sad"],
  ["text", "time(0)", "12:00:00.000000", "12:00:00", "12:00:00.500000"],
  ["text", "interval", "-838:59:58.5", "-838:59:58.5", "5"],
  [
    local,
    "timestamptz(3)",
    `${noon}.5`,
    "2026-01-02 12:00:00.5+00",
    `${noon}.0005`,
  ],
  [local, "date", "2026-01-02T00:00:00", "2026-01-02", noon],
  ["numeric[]", "numeric(3,1)[]", "{1.50,NULL}", "{1.5,NULL}", "{1.55}"],
] as const;

testOrSkip(postgresMissing, "types that the user has chosen", async (t) => {
  await using server = await PostgresServer.start();
  const { sql, url } = server;
  await sql.unsafe(
    `create type mood as enum ('glad'); create domain price as numeric(5,2);
    alter database postgres set timezone = 'America/New_York'`,
  );
  const options = optionsOf(postgresSink, { url, mirror: true });
  const stage = stageOf(), { logged } = stage;
  await using sink = await openSink(driver, options, stage);
  const inspector = mirrorInspector(options);
  await using _ = {
    [Symbol.asyncDispose]: async () => await inspector.close(),
  };
  const texts = async (query: string): Promise<string[]> => {
    const [, rows] = await sql.begin((
      sql,
    ) => [sql`set local timezone = 'UTC'`, sql.unsafe(query).values()]);
    return rows!.map(([text]) => text);
  };
  const valuesOf = (table: string) =>
    texts(`select distinct concat(v) from ${table} order by 1`);
  const typeOf = async (table: string) =>
    (await texts(`select pg_typeof(v)::text from ${table}`))[0];
  let count = 0;
  const tableOf = async (from: string, to: string) => {
    const name = `t${++count}`,
      c = new Changes(name, "first", 1_000n * BigInt(count));
    await sql.unsafe(`create table ${name} (id int primary key, v ${to})`);
    const migrate = (type: string) =>
      c.table = { ...c.table, columns: [["id", "integer"], ["v", type]] };
    migrate(from);
    return { name, c, migrate };
  };
  const refusalOf = async (writing: Promise<unknown>) =>
    (await assertRejects(() => writing, Error)).message;
  const wayOut = (message: string) =>
    sql.unsafe(message.split("run at the target: ")[1]!);
  const differences = async (c: Changes, v: string) =>
    (await inspector.compare(batchOf([recordOf(c.put({ id: 1, v }), 0)])))
      .flatMap((it) => it.columns);

  for (const [from, to, given, stored, lossy] of pairs) {
    await t.step(`${to} for ${from}`, async () => {
      const { name, c } = await tableOf(from, to);
      const rows = () =>
        Array.from({ length: 300 }, (_, id) => c.copied({ id, v: given }));
      logged.length = 0;
      await sink.write([
        ...c.start(),
        ...rows(),
        c.end(),
        c.put({ id: 300, v: given }),
      ]);
      assertEquals(await valuesOf(name), [stored]);
      assertEquals(logged, []);
      assertEquals(await differences(c, given), []);
      if (lossy === undefined) return;
      assertEquals(await differences(c, lossy), ["v"]);
      const change = c.put({ id: 1, v: lossy });
      const message = await refusalOf(sink.write([change]));
      for (
        const part of [name, 'column "v"', JSON.stringify(lossy), '{"id":1}']
      ) {
        assertStringIncludes(message, part);
      }
      assertEquals(await valuesOf(name), [stored]);
      await wayOut(message);
      await sink.write([c.put({ id: 1, v: lossy })]);
      assertEquals(await differences(c, lossy), []);
    });
  }

  await t.step("a copy rounds nothing either", async () => {
    const { name, c } = await tableOf("numeric", "numeric(3,0)");
    const start = c.start();
    const rows = Array.from(
      { length: 300 },
      (_, id) => c.copied({ id, v: id === 299 ? 0.5 : 1 }),
    );
    assertStringIncludes(
      await refusalOf(sink.write([...start, ...rows])),
      '"0.5" of the row with the key {"id":299}',
    );
    assertEquals(await texts(`select v from ${name} where id = 299`), []);
  });

  await t.step("an interval needs the unit of an integer", async () => {
    const { name, c } = await tableOf("bigint", "interval");
    const batch = [...c.start(), c.copied({ id: 1, v: 90_000_000_001 })];
    await wayOut(await refusalOf(sink.write(batch)));
    await sink.write(batch);
    assertEquals(await valuesOf(name), ["25:00:00.000001"]);
    assertEquals(await differences(c, "90000000001"), []);
  });

  await t.step("a migration is followed, and logged", async () => {
    const { name, c, migrate } = await tableOf("bigint", "integer");
    await sink.write([...c.start(), c.end()]);
    migrate("numeric(20,0)");
    await sink.write([
      c.announce({ hasCopy: true }),
      c.put({ id: 1, v: 2 ** 40 }),
    ]);
    assertEquals(await valuesOf(name), [`${2 ** 40}`]);
    assertStringIncludes(`${logged}`, `"${name}" alter "v" type numeric(20,0)`);
  });

  await t.step("the log has the name that a column gets", async () => {
    const c = new Changes("boxes", "first", 1_000n * BigInt(++count));
    c.table = { ...c.table, columns: [["id", "integer"], ["xmin", "integer"]] };
    await sink.write([...c.start(), c.put({ id: 1, xmin: 7 }), c.end()]);
    assertStringIncludes(logged.at(-1)!, 'target: "source_xmin"');
    assertEquals(await texts("select source_xmin::text from boxes"), ["7"]);
    c.table = {
      ...c.table,
      columns: [...c.table.columns, ["source_xmin", "text"]],
    };
    assertStringIncludes(
      await refusalOf(sink.write([c.announce({ hasCopy: true })])),
      "Rename or exclude one",
    );
  });

  await t.step("a type that is chosen later stays too", async () => {
    const { name, c, migrate } = await tableOf("smallint", "smallint");
    await sink.write([...c.start(), c.end()]);
    await sql.unsafe(`alter table ${name} alter v type boolean using v = 1`);
    migrate("smallint");
    await sink.write([c.announce({ hasCopy: true }), c.put({ id: 1, v: 1 })]);
    assertEquals(await typeOf(name), "boolean");
  });

  await t.step("a type that is narrowed meanwhile rounds nothing", async () => {
    for (const count of [1, 300]) {
      const { name, c } = await tableOf("numeric(9,3)", "numeric(9,3)");
      await sink.write([...c.start(), c.copied({ id: -1, v: "1.250" })]);
      await sql.unsafe(`alter table ${name} alter v type numeric(9,2)`);
      const rows = Array.from(
        { length: count },
        (_, id) => c.copied({ id, v: "1.255" }),
      );
      assertStringIncludes(await refusalOf(sink.write(rows)), '"1.255"');
      assertEquals(await valuesOf(name), ["1.25"]);
    }
  });

  await t.step("a table without stored types follows the source", async () => {
    const { name, c, migrate } = await tableOf("integer", "integer");
    await sink.write([...c.start(), c.end()]);
    await sql`update conveyor.table_states set state = state - 'types'`;
    migrate("bigint");
    await sink.write([c.announce({ hasCopy: true }), c.put({ id: 1, v: 1 })]);
    assertEquals(await typeOf(name), "bigint");
  });

  const open = (stage: StageContext) => openSink(driver, options, stage);

  await t.step("the source may give a column its usable name", async () => {
    const table = new MigratingTable("shapes", open);
    table.take({ columns: { 1: ["id", "integer"], 2: ["xmin", "integer"] } });
    await table.copy([{ id: 1, xmin: 7 }]);
    await table.migrate({
      columns: { 1: ["id", "integer"], 2: ["source_xmin", "integer"] },
    });
    assertEquals(await texts("select to_json(t)::text from shapes t"), [
      '{"id":1,"source_xmin":7}',
    ]);
  });

  await t.step("the bounds of a kept partition count as UTC", async () => {
    await sql`create table months (id int, at timestamptz, primary key (id, at))`;
    const table = new MigratingTable("months", open);
    await table.startMonths();
    await table.endMonths(async (ids) =>
      assertEquals(await texts("select id::text from months order by 1"), ids)
    );
  });
});
