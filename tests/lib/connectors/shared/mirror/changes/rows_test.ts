import { assertEquals, assertThrows } from "@std/assert";
import { MalformedChange } from "../../../../../../lib/connectors/shared/mirror/changes/rows.ts";
import { rowsOf } from "../../../../../fixtures/drivers/table_rows.ts";

Deno.test("RowReader finds values in any order, and tells NULL from omitted values and from JSON's null", () => {
  const head = '{"op":"update","before":null,"after":';
  const cases = [
    [`${head}{"id":1,"é\\"":"a","doc": [1]\n}}`, ["1", '"a"', " [1]\n"]],
    [`${head}{"doc":null,"\\u00e9\\"":"b","id":2}}`, ["2", '"b"', null]],
    [`${head}{"id":3,"doc":null},"json_nulls":["doc"]}`, ["3", null, "null"]],
    [`${head}{"id":4},"unchanged":["doc"],"x":{}}`, ["4", null, undefined]],
    ['{ "after": { "id": 5 }, "op": "update" }', ["5", null, null]],
  ] as const;
  const { reader, texts } = rowsOf(...cases.map(([payload]) => payload));
  cases.forEach(([, expected], i) => {
    assertEquals(reader.read(i), "update");
    assertEquals(texts(reader.after), [...expected]);
    assertEquals(reader.hasOmitted, i === 3);
  });
});

Deno.test("RowReader reports a new key, an added field, and a payload that is no change", () => {
  const { reader, texts } = rowsOf(
    { op: "update", before: { id: 1 }, after: { id: 10, extra: 1 } },
    { op: "update", before: { id: 1, other: 2 }, after: { id: 1 } },
    { op: "delete", before: null, after: { id: 7 } },
    "[]",
    { op: "merge" },
    { op: "insert", after: null },
    { op: "insert", after: { id: null } },
  );
  reader.read(0);
  assertEquals([reader.hasNewKey, reader.unknownField], [true, "extra"]);
  reader.read(1);
  assertEquals([reader.hasNewKey, reader.unknownField], [false, undefined]);
  assertEquals([reader.read(2), texts(reader.before)[0]], ["delete", "7"]);
  for (const i of [3, 4, 5, 6]) {
    assertThrows(() => reader.read(i), MalformedChange);
  }
});
