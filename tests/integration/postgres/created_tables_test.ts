/** `create: true` in PostgreSQL. */
import { assertEquals, assertMatch } from "@std/assert";
import { postgresSink } from "../../../lib/connectors/postgres/definition.ts";
import {
  type DataType,
  decimalType,
} from "../../../lib/connectors/shared/column_types/data_type.ts";
import { typeNamed } from "../../../lib/connectors/shared/column_types/postgres_types.ts";
import { stageOf } from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { refusal, sharedSteps, trialOf } from "../sql/created_tables.ts";
import { announcing, cells, typedSteps } from "../sql/typed_tables.ts";

testOrSkip(postgresMissing, "create in postgres", async (t) => {
  await using server = await PostgresServer.start();
  const { sql, url } = server;
  const trial = await trialOf(
    postgresSink,
    { url },
    (text) => sql.unsafe(text).values(),
  );
  const { open, check, rows } = trial;
  const typesOf = (table: string) =>
    rows(`select format_type(atttypid, atttypmod) from pg_attribute
      where attrelid = '${table}'::regclass and attnum > 0 order by attnum`);
  // No stored value may depend on these settings.
  await sql.unsafe(`alter user postgres set datestyle = 'SQL, DMY';
    alter user postgres set timezone = 'Asia/Tokyo';
    alter user postgres set extra_float_digits = 0;
    alter user postgres set bytea_output = escape`);
  await sharedSteps(t, trial);
  await typedSteps(t, trial, typesOf);

  await t.step(
    "gives columns the announced types, and widens them",
    async () => {
      const nanos = { kind: "time", form: "local", digits: 9 } as const;
      const id = "123e4567-e89b-12d3-a456-426614174000";
      const columns: [
        DataType,
        first: unknown,
        string,
        later: unknown,
        string,
      ][] = [
        [{ kind: "short" }, 5, "smallint", 40_000, "bigint"],
        [{ kind: "ulong" }, 5, "numeric(20,0)", 0.5, "numeric"],
        [decimalType(5, 2), 1.25, "numeric(5,2)", 1.125, "numeric"],
        [{ kind: "float" }, 0.1, "real", 0.123456789, "double precision"],
        [{ kind: "double" }, 0.1 + 0.2, "double precision", "x", "text"],
        [{ kind: "double" }, 5, "double precision", "NaN", "double precision"],
        [{ kind: "uuid" }, id, "uuid", id.toUpperCase(), "text"],
        [{ kind: "string" }, "2026-01-31", "text", 5, "text"],
        [
          { ...nanos, form: "date", digits: 0 },
          "infinity",
          "date",
          "0044-03-15 BC",
          "date",
        ],
        [
          nanos,
          "2026-01-31T13:45:00.123456",
          "timestamp without time zone",
          "2026-01-31T13:45:00.123456789",
          "text",
        ],
        [
          { kind: "list", item: { kind: "int" } },
          [1, null],
          "integer[]",
          [0.5],
          "jsonb",
        ],
        [typeNamed("interval"), "P1DT-2.5S", "interval", "3 days", "text"],
        [typeNamed("inet"), "10.0.0.1", "inet", "10.0.x.x", "text"],
        [typeNamed("int4range"), "[1,5)", "int4range", "1 to 4", "text"],
        [{ kind: "map", item: { kind: "int" } }, { a: 1 }, "jsonb", 5, "jsonb"],
      ];
      const part = <K extends number>(k: K) => columns.map((each) => each[k]);
      const named = <T>(values: readonly T[]) =>
        Object.fromEntries(values.map((value, at) => [`c${at}`, value]));
      await using sink = await open(
        "known",
        { keep_types: false },
        await announcing(named(part(0))),
      );
      for (const k of [1, 3]) {
        assertEquals(await sink.write([JSON.stringify(named(part(k)))]), [
          "ok",
        ]);
        assertEquals(await typesOf("known"), part(k + 1));
      }
      const stored = await rows(
        "select to_json(known)::text from known order by c0",
      );
      const expected = [part(1), part(3)].map((values) =>
        named(
          values.map((value, at) =>
            columns[at]![4] === "text" ? `${value}` : value
          ),
        )
      );
      assertEquals(
        stored.map((text) => JSON.parse(text)),
        expected,
      );
    },
  );

  await t.step("widens a date to a timestamp", async () => {
    await using sink = await open("days");
    await sink.write([cells({ day: "2026-01-31" })]);
    await sink.write([cells({ day: "2026-02-01 13:45:00" })]);
    assertEquals(await rows("select day::text from days order by days.day"), [
      "2026-01-31 00:00:00",
      "2026-02-01 13:45:00",
    ]);
  });

  await t.step(
    "refuses only the misfits of a column that a view holds",
    async () => {
      const stage = stageOf();
      await using sink = await open("held", {}, stage);
      await sink.write(['{"n":1,"free":1,"late":null}']);
      await sql`create view holding as select n, late from held`;
      const misfit = '{"n":1.5}';
      const outcomes = await sink.write([
        misfit,
        '{"n":2,"free":0.5,"late":7}',
      ]);
      assertMatch(
        outcomes.join(),
        /"n" \(bigint\) needs the type numeric.*view holding.*,ok$/,
      );
      assertMatch(stage.logged.join(), /stays text.*"late"/s);
      await sql`drop view holding`;
      assertEquals(await sink.write([misfit]), ["ok"]);
      assertEquals(await rows("select * from held order by n"), [
        "1|1|null",
        "1.5|null|null",
        "2|0.5|7",
      ]);
    },
  );

  await t.step(
    "leaves a column whose type or comment a user has changed",
    async () => {
      await using sink = await open("pinned");
      await sink.write(['{"a":1,"b":1}']);
      await sql`alter table pinned alter a type int`;
      await sql`comment on column pinned.b is null`;
      const outcomes = await sink.write(['{"a":"x"}', '{"b":"x"}']);
      assertMatch(outcomes.join(), /refused the row.*refused the row/);
      assertEquals(await typesOf("pinned"), ["integer", "bigint"]);
    },
  );

  await t.step(
    "fits a row of many integers and texts into a page",
    async () => {
      await using sink = await open("survey");
      const row = Array.from(
        { length: 900 },
        (_, k) => [`q${k}`, k % 2 ? "3" : "disagree"],
      );
      assertEquals(await sink.write([cells(Object.fromEntries(row))]), ["ok"]);
      assertEquals(await rows("select sum(q899) from survey"), ["3"]);
    },
  );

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
      await using sink = await open("digits", { keep_types: false });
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
    assertMatch(await refusal(check("no.t", guest)), /new schema "no"/);
    assertMatch(await refusal(check("t", guest)), /CREATE priv/);
  });
});
