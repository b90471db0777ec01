/** The steps that test `create: true` in both SQLite and PostgreSQL. */
import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import type { SinkDriver } from "../../../lib/connectors/shared/contract/contract.ts";
import type { Spec } from "../../../lib/connectors/shared/contract/definition.ts";
import { createdColumnsMax } from "../../../lib/connectors/shared/sql/limits.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";

export const refusal = async (work: Promise<unknown>): Promise<string> =>
  (await rejection(work, Code.FailedPrecondition)).message;

export async function trialOf<T>(
  spec: Spec<T>,
  place: object,
  values: (sql: string) => Promise<readonly unknown[][]> | unknown[][],
) {
  const { driver } = await spec.load() as { driver: SinkDriver<T> };
  const options = (table: string, more: object) =>
    optionsOf(spec, { ...place, table, create: true, ...more });
  return {
    open: (table: string, more = {}, stage = stageOf()) =>
      openSink(driver, options(table, more), stage),
    check: (table: string, more = {}) =>
      driver.check!(options(table, more), stageOf()),
    rows: async (sql: string) =>
      (await values(sql)).map((row) => row.map(String).join("|")),
  };
}

export type Trial = Awaited<ReturnType<typeof trialOf>>;

export async function sharedSteps(
  t: Deno.TestContext,
  { open, check, rows }: Trial,
) {
  await t.step("keeps values whose kind differs from the first", async () => {
    await using sink = await open("kinds", { keep_types: false });
    const big = "12345678901234567890.123456789";
    for (
      const record of [
        '{"n":1,"zip":"007","code":7,"later":null,"amount":1.5}',
        '{"n":2,"zip":1.10,"code":"007","later":"1e3","amount":9007199254740993}',
        `{"n":3,"zip":"","code":8.5,"later":5,"amount":${big}}`,
        '{"n":4,"zip":{"a":1},"code":" 7","later":"","amount":""}',
      ]
    ) assertEquals(await sink.write([record]), ["ok"]);
    assertEquals(await rows("select * from kinds order by n"), [
      "1|007|7|null|1.5",
      "2|1.10|007|1e3|9007199254740993",
      `3||8.5|5|${big}`,
      '4|{"a":1}| 7||',
    ]);
  });

  await t.step("adds a column for a new field, with any name", async () => {
    await using sink = await open("fields");
    await sink.write(['{"2":"b","1":"a","Id":1}', '{"id":2}']);
    await sink.write(['{"ID":3,"a\\"; --":"x","é f":"y"}']);
    assertEquals(await rows('select * from fields order by "Id"'), [
      "b|a|1|null|null",
      "null|null|2|null|null",
      "null|null|3|x|y",
    ]);
    await using strict = await open("fields", {
      unknown_fields: "dead_letter",
    });
    assertMatch((await strict.write(['{"more":1}']))[0]!, /has no column/);
  });

  await t.step("stops adding columns at the limit", async () => {
    await using sink = await open("wide");
    const fields = Array.from(
      { length: createdColumnsMax + 1 },
      (_, n) => `"f${n}":${n < createdColumnsMax ? null : 1}`,
    );
    const [wide, narrow] = await sink.write([`{${fields}}`, '{"f0":1}']);
    assertMatch(wide!, /"f1000" cannot get a column.*1000 columns/);
    assertEquals(narrow, "ok");
  });

  await t.step("gives a later field a column with another name", async () => {
    await using sink = await open("boxes");
    await sink.write(['{"n":1,"xmin_":1,"Name":"a"}']);
    const record = '{"n":2,"xmin":2,"xmin_":3,"Name":"b","name":"c"}';
    assertEquals(await sink.write([record, record]), ["ok", "ok"]);
    assertEquals(await rows("select * from boxes order by n"), [
      "1|1|a|null|null",
      "2|3|b|2|c",
      "2|3|b|2|c",
    ]);
  });

  await t.step(
    "keeps a version numeric, so that no update is lost",
    async () => {
      const options = { on_conflict: "update", key: ["id"], version: "v" };
      await using sink = await open("versions", options);
      for (const v of ["1", '"9"', "10"]) {
        assertEquals(await sink.write([`{"id":1,"v":${v}}`]), ["ok"]);
      }
      assertEquals(await rows("select v from versions"), ["10"]);
    },
  );

  await t.step("makes the key that on_conflict needs", async () => {
    const update = { on_conflict: "update" };
    assertMatch(await refusal(check("keyed", update)), /in "key"/);
    await using sink = await open("keyed", { ...update, key: ["id"] });
    const [bad, bare] = await sink.write(["{", "[1]"]);
    assertMatch(`${bad}${bare}`, /must be JSON.*must be a JSON object/);
    await sink.write(['{"ID":"07","n":1}', '{"ID":"7","n":2}']);
    await sink.write(['{"ID":"07","n":3}']);
    assertEquals(await rows("select id, n from keyed order by n"), [
      "7|2",
      "07|3",
    ]);
  });

  await t.step("makes the entries of columns, also later", async () => {
    const columns = { once: "idempotency_key", n: "json.a.n" };
    const records = ['{"a":{"n":1},"b":"x"}', '{"a":{"n":2},"b":"y"}'];
    await using first = await open("named", {
      columns,
      on_conflict: "nothing",
    });
    await first.write(records.slice(0, 1));
    const more = {
      columns: { ...columns, b: "json.b" },
      on_conflict: "nothing",
    };
    assertEquals(await check("named", more), []);
    await using second = await open("named", more);
    await second.write(records);
    assertEquals(await rows("select n, b from named order by n"), [
      "1|null",
      "2|y",
    ]);
  });

  await t.step("lets several writers create one table", async () => {
    await Promise.all([0, 1, 2, 3].map(async (n) => {
      await using sink = await open("raced");
      const code = n % 2 ? '"007"' : "7";
      const record = `{"n":${n},"code":${code},"f${n}":1}`;
      assertEquals(await sink.write([record]), ["ok"]);
    }));
    assertEquals(
      await rows("select code, coalesce(f0, f1, f2, f3) from raced order by n"),
      ["7|1", "007|1", "7|1", "007|1"],
    );
  });
}
