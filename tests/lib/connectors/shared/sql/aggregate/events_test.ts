/** Goal: `aggregate` reads each record exactly, or says why it cannot. Method: SQLite shows the totals. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { openTotals } from "../../../../../integration/aggregate/totals_sink.ts";
import { startSqlite } from "../../../../../integration/replace/databases.ts";
import { bytesOf } from "../../../../../fixtures/drivers/direct_stage.ts";

const byKey = { window: null, id: "idempotency_key" };

Deno.test("a dead letter names the field, the rule and the value", async () => {
  await using db = await startSqlite();
  await using sink = await openTotals(db, "t");
  const faults = [
    [{ at: "soon" }, "The time json.at must be a time", '"soon"'],
    [{ at: 1772323200 }, '"window.unit"', '"1772323200"'],
    [{ at: null }, "The time json.at", "none"],
    [{ id: null }, "The id json.id must be", "none"],
    [{ id: "" }, "The id json.id", '""'],
    [{ id: "\ud800" }, "The id json.id", '"\\ud800"'],
    [{ shop: "x".repeat(16_001) }, "The group json.shop must have", '"xx'],
    [{ shop: "\ud800" }, "The group json.shop", '"\\ud800"'],
    ...["n/a", "NaN", "1,5", ".", "0x10", "1e999999999", true].map((total) =>
      [{ total }, "The value json.total must be", `"${total}"`] as const
    ),
  ] as const;
  for (const [id, [fault, words, found]] of faults.entries()) {
    const [error = ""] = await sink.add({ id, ...fault }, { id });
    assertStringIncludes(error, words);
    assertStringIncludes(error, `found ${found}`);
  }
  assertStringIncludes(`${await sink.write(["{"])}`, "must be JSON");
  assertEquals(await db.rows("select orders from t"), [`${faults.length}`]);
});

Deno.test("a dead letter names a field that differs only in case", async () => {
  await using db = await startSqlite();
  await using sink = await openTotals(db, "t", {
    id: ["json.order.id", "metadata.x.till"],
  });
  const order = { id: 1 };
  const cases = [
    [{ Order: { ID: 1 } }, {}, "json.Order.ID"],
    [{ order: {}, ORDER: order }, {}, "json.ORDER.id"],
    [{ order }, { "X.Till": "1" }, "metadata.X.Till"],
    [{ order, AT: "2026-03-01T10:00Z" }, { "x.till": "1" }, "json.AT"],
    [{ order: { id: null, ID: 1 } }, {}, undefined],
    [{ Order: null }, {}, undefined],
  ] as const;
  for (const [json, metadata, named] of cases) {
    const payload = bytesOf(JSON.stringify(json));
    const [error = ""] = await sink.write([{ payload, metadata }]);
    assertStringIncludes(error, "found none");
    assertEquals(/has "(.+)", which differs/.exec(error)?.[1], named);
  }
});

Deno.test("a broken payload beside an empty column fails alone", async () => {
  await using db = await startSqlite();
  await using sink = await openTotals(db, "t", byKey);
  assertMatch(`${await sink.write(["{", "{}"])}`, /must be JSON.*,ok$/);
  assertEquals(await db.rows("select orders from t"), ["1"]);
});

Deno.test("numbers are exact in each spelling", async () => {
  await using db = await startSqlite();
  await db.run(`create table t (_conveyor_group primary key,
    sum text, min text, max text, avg text, count)`);
  const kinds = ["sum", "min", "max", "avg", "count"];
  const values = Object.fromEntries(kinds.map((it) => [it, `${it}(json.a.n)`]));
  await using sink = await openTotals(db, "t", { ...byKey, values });
  const numbers = [
    ...["0.1", "0.20", "1E2", "-1e-20", "12345678901234567890", "null"],
    ...['"+5"', '" .5 "', '"007."', '"12345678901234567891"', '""'],
  ];
  await sink.write(numbers.map((n) => `{"a":{"n":${n}}}`));
  assertEquals(await db.rows("select sum, min, max, avg, count from t"), [
    "24691357802469135893.79999999999999999999 -0.00000000000000000001 12345678901234567891 " +
    "2743484200274348432.6444444444444444444433333333333333333333 10",
  ]);
});

Deno.test("a group does not depend on the form of its JSON", async () => {
  await using db = await startSqlite();
  await using sink = await openTotals(db, "t", byKey);
  const cell = (cells: string) => ({ payload: bytesOf('{"shop":""}'), cells });
  await sink.write([
    ...['{"shop":7}', '{"shop":7.0}', '{ "shop" : "7" }', '{"é":1,"shop":7}'],
    ...['{"sh\\u006fp":"\\u0037"}', '{"shop":1,"shop":7}', '{"shop":7}'],
    ...['{"shop":"é"}', '{"shop":"\\u00e9"}', '{"shop":true}'],
    ...['{"shop":null}', '{"shoq":7}', "[]", cell("n"), cell("t")],
  ]);
  assertEquals(
    await db.rows("select shop, orders from t order by 1"),
    ["null 4", " 1", "7 7", "true 1", "é 2"],
  );
});

Deno.test("the parts of an id and of a group stay apart", async () => {
  await using db = await startSqlite();
  await using sink = await openTotals(db, "t", {
    id: ["json.a", "json.b"],
    by: { a: "json.a", b: "json.b" },
  });
  const texts = ["1", "11", "01", "1:", ":1", "1:1", "1,", "1000", "x"];
  const events = texts.flatMap((a) => texts.map((b) => ({ a, b })));
  await sink.add(...events);
  await sink.add(...events);
  assertEquals(await db.rows("select count(*), max(orders) from t"), ["81 1"]);
});

Deno.test("updates, deletes and tombstones are refused, and other events with such words count", async () => {
  await using db = await startSqlite();
  await using sink = await openTotals(db, "t", byKey);
  const typed = (recordType: string, metadata = {}) => ({
    recordType,
    metadata,
    payload: bytesOf("{}"),
  });
  const changes = [
    ...["update", "delete", "truncate", "u", "d"]
      .map((op) => `{"op":"${op}","before":null,"after":{}}`),
    typed("public.orders.update", { "postgres.lsn": "0/1" }),
    typed("shop.orders.delete", { "mysql.gtid": "0-1-1" }),
    { metadata: { "kafka.tombstone": "true" } },
  ];
  for (const result of await sink.write(changes)) {
    assertStringIncludes(result, "cannot take back");
  }
  const results = await sink.write([
    '{"op":"insert","before":null,"after":{}}',
    '{"op":"delete"}',
    typed("app.cart.update"),
    typed("public.orders.notice", { "conveyor.notice": "{}" }),
  ]);
  assertEquals(results.join(), "ok,ok,ok,ok");
  assertEquals(await db.rows("select orders from t"), ["3"]);
  await using audit = await openTotals(db, "audit", {
    ...byKey,
    by: { op: "json.op" },
  });
  await using typedSink = await openTotals(db, "typed", {
    ...byKey,
    by: { kind: "type" },
  });
  assertMatch(
    `${await typedSink.write([changes[0]!, changes[5]!])}`,
    /add json.op to "by",ok$/,
  );
  await audit.write([changes[0]!, changes[1]!, changes[5]!]);
  assertEquals(await db.rows("select op from audit order by 1"), [
    "delete",
    "update",
  ]);
});
