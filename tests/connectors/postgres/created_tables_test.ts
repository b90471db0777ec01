/** `create: true` in PostgreSQL. */
import { assertEquals, assertMatch } from "@std/assert";
import { postgresSink } from "../../../lib/connector/builtin/postgres/definition.ts";
import { stageOf } from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { postgresMissing, PostgresServer } from "../servers/postgres.ts";
import { refusal, sharedSteps, trialOf } from "../sql/created_tables.ts";

testOrSkip(postgresMissing, "create in postgres", async (t) => {
  await using server = await PostgresServer.start();
  const { sql, url } = server;
  const trial = await trialOf(
    postgresSink,
    { url },
    (text) => sql.unsafe(text).values(),
  );
  const { open, check, rows } = trial;
  await sharedSteps(t, trial);

  const plain = { infer_types: false };
  await t.step(
    "without infer_types, keeps texts, and changes only its own columns",
    async () => {
      await sql`create schema "A b"`;
      const table = '"A b".Types', stage = stageOf();
      const types = () =>
        rows(
          `select pg_typeof(n), pg_typeof(m), pg_typeof(b), pg_typeof(j), pg_typeof(d)
        from ${table} limit 1`,
        );
      await using sink = await open(table, plain, stage);
      await sink.write(['{"n":1,"m":1,"b":true,"j":[1],"d":"2026-01-31"}']);
      assertEquals(await types(), ["numeric|numeric|boolean|jsonb|text"]);
      await sql.unsafe(`alter table ${table} alter m type int`);
      await sink.write(['{"m":"2","b":"yes","j":"007"}']);
      assertEquals(await types(), ["numeric|integer|text|jsonb|text"]);
      assertEquals(await rows(`select b, j::text from ${table} order by m`), [
        "true|[1]",
        'yes|"007"',
      ]);
      assertMatch(stage.logged.join(), /became text.*"b"/s);
    },
  );

  await t.step(
    "keeps the stored digits when a column becomes text",
    async () => {
      await using sink = await open("digits");
      await sink.write(['{"n":1,"a":1.10,"b":false,"j":{}}']);
      await sink.write(['{"n":2,"a":9007199254740993.000,"b":true,"j":""}']);
      await sink.write(['{"n":3,"a":"007","b":0,"j":"[1]"}']);
      assertEquals(await rows("select a, b, j::text from digits order by n"), [
        "1.10|false|{}",
        '9007199254740993.000|true|""',
        '007|0|"[1]"',
      ]);
    },
  );

  await t.step(
    "without infer_types, lets records wait while a view holds a type",
    async () => {
      await using sink = await open("viewed", plain);
      await sink.write(['{"n":1}']);
      await sql`create view total as select sum(n) from viewed`;
      assertMatch(await refusal(sink.write(['{"n":"007"}'])), /used by a view/);
      await sql`drop view total`;
      assertEquals(await sink.write(['{"n":"007"}']), ["ok"]);
    },
  );

  await t.step("apply refuses a table that cannot be created", async () => {
    await sql`create user guest password 'elephant'`;
    const guest = { url: url.replace("//postgres", "//guest") };
    assertMatch(await refusal(check("no.t")), /schema "no"/);
    assertMatch(await refusal(check("t", guest)), /CREATE priv/);
  });
});
