/** The round trips of a mirror to its PostgreSQL target, and the transaction that small tables share. */
import { assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { postgresSink } from "../../../lib/connectors/postgres/definition.ts";
import { driver } from "../../../lib/connectors/postgres/mirror/sink.ts";
import {
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { assertTrips } from "../../fixtures/net/link.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { statementTrips } from "../sql/distance_steps.ts";
import { type Batch, Changes, Tables } from "./changes.ts";

testOrSkip(postgresMissing, "a mirror into a distant PostgreSQL", async (t) => {
  await using server = await PostgresServer.start({ roundTripMs: 2 });
  const { sql, link } = server, url = `${server.url}?sslmode=disable`;
  const options = optionsOf(postgresSink, { url, mirror: true });
  /** Has opened its connection and its ledger. */
  const open = async ({ schema }: Tables) => {
    const sink = await openSink(driver, options, stageOf(schema));
    await sink.write([new Changes(`${schema}_first`).announce()]);
    const writeIn = async (tripsMax: number, batch: Batch) =>
      assertTrips(
        await statementTrips(link, () => sink.write(batch)),
        tripsMax,
      );
    return Object.assign(sink, { writeIn });
  };
  /** The ids of each table. */
  const idsOf = async ({ schema, all }: Tables): Promise<string[]> => {
    const lists = all.map(({ table: { name } }) =>
      `(select string_agg(id::text, ',' order by id) from ${schema}.${name})`
    );
    return (await sql.unsafe(`select ${lists}`).values())[0]!;
  };
  const assertIds = async (tables: Tables, ids: string) =>
    assertEquals(await idsOf(tables), tables.all.map(() => ids));

  await t.step("no table of a batch costs a round trip", async () => {
    const tables = new Tables("many", 40);
    await using sink = await open(tables);
    await sink.writeIn(6, tables.copy([1, 2, 3]));
    await assertIds(tables, "1,2,3");
    await sink.writeIn(2, tables.each((it) => [it.put({ id: 4 })]));
    await sink.writeIn(1, tables.each((it) => [it.remove(1), it.move(2, 5)]));
    await assertIds(tables, "3,4,5");

    await using restarted = await open(tables);
    const announced = tables.each((it) => [it.announce({ hasCopy: true })]);
    await restarted.writeIn(3, announced);
    await restarted.writeIn(4, tables.copy([4, 6]));
    await assertIds(tables, "4,6");
  });

  await t.step("nor does a table of a dump, or a shared type", async () => {
    const tables = new Tables("dumped", 20);
    await sql.unsafe(
      `create schema dumped; create type dumped.mood as enum ('glad');` +
        tables.all.map(({ table: { name } }) =>
          `create table dumped.${name} (id int primary key, email text unique, big text);`
        ).join(""),
    );
    const checking = () =>
      driver.check!(options, stageOf("dumped"), {
        database: "another",
        tables: tables.all.map(({ table }) => table),
        patterns: [],
        excluded: [],
        hasRun: false,
      });
    assertTrips(await statementTrips(link, async () => await checking()), 12);
    await using sink = await open(tables);
    const mood = { kind: "enum", schema: "dumped", name: "mood" };
    const types = [{ ...mood, labels: ["glad"] }];
    await sink.writeIn(7, tables.copy([1], { types }));
    await assertIds(tables, "1");
  });

  await t.step("a type of each table costs one", async () => {
    const tables = new Tables("typed", 10), { schema } = tables;
    await using sink = await open(tables);
    const withLabels = (...labels: string[]) =>
      tables.each((it) => {
        const name = `${it.table.name}_mood`, { columns } = it.table;
        it.table = {
          ...it.table,
          columns: columns.with(1, ["email", `${schema}.${name}`]),
        };
        const types = [{ kind: "enum", schema, name, labels }];
        return [it.announce({ types })];
      });
    const rows = (id: number, email: string) =>
      tables.each((it) => [it.put({ id, email })]);
    await sink.writeIn(6 + 10, [...withLabels("glad"), ...rows(1, "glad")]);
    await sink.write([...withLabels("glad", "sad"), ...rows(2, "sad")]);
    await assertIds(tables, "1,2");
  });

  await t.step("a copy removes the rows of its own batch", async () => {
    const tables = new Tables("twice", 2);
    await using sink = await open(tables);
    await sink.write([...tables.copy([1, 2]), ...tables.copy([2, 3])]);
    await assertIds(tables, "2,3");
  });

  await t.step("a refusal loses no other table's notice", async () => {
    const tables = new Tables("refused", 3);
    await sql.unsafe(
      `create schema refused; create view refused.t1 as select 0 as id;
      create table refused.t2 (id int primary key check (id < 2), email text, big text)`,
    );
    await using sink = await open(tables);
    const batch = tables.copy([1, 2]);
    await assertRejects(() => sink.write(batch), Error, '"refused.t1"');
    await sql`drop view refused.t1`;
    await assertRejects(() => sink.write(batch), Error, '{"id":2}');
    assertEquals(await idsOf(tables), ["1,2", "1,2", "1"]);
    await sql`alter table refused.t2 drop constraint t2_id_check`;
    await sink.write(batch);
    await assertIds(tables, "1,2");
  });

  await t.step("a late router's copy undoes no newer change", async () => {
    const tables = new Tables("fenced", 2);
    await using late = await open(tables);
    await late.write(tables.copy([1]));
    const again = tables.copy([1, 2]);
    await using next = await open(tables);
    await next.write(again);
    await next.write(tables.each((it) => [it.remove(2), it.put({ id: 3 })]));
    await late.write(again);
    await assertIds(tables, "1,3");
  });

  await t.step("an earlier place of a table counts as lost", async () => {
    const tables = new Tables("twins", 1);
    await using sink = await open(tables);
    await sink.write(tables.copy([1]));
    const renamed = { ...options, table: "twins.other_{{table}}" };
    await using other = await openSink(driver, renamed, stageOf("twins"));
    await other.write(tables.copy([2]));
    const change = tables.each((it) => [it.put({ id: 3 })]);
    await assertRejects(() => sink.write(change), Error, "has lost changes");
  });

  await t.step("only many rows get a COPY of their own", async () => {
    const idsFrom = (from: number, length: number) =>
      Array.from({ length }, (_, n) => from + n);
    const tables = new Tables("sized", 5), table = tables.all.at(-1)!;
    await using sink = await open(tables);
    await sink.writeIn(6, tables.copy(idsFrom(0, 300)));
    const chunk = (from: number) =>
      idsFrom(from, 300).map((id) => table.copied({ id }));
    await sink.write([table.copied({ id: -1 })]);
    const trips = await statementTrips(link, () => sink.write(chunk(300)));
    assertTrips(trips, 2);
    assertStringIncludes(trips[0]!, "begin");
    // The server refuses a COPY of a row that it has.
    await sink.write(chunk(599));
    assertEquals(await server.count("sized.t4"), 900);
  });
});
