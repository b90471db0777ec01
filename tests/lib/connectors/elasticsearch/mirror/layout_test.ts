import { assertEquals, assertMatch } from "@std/assert";
import {
  documentId,
  fieldOf,
  isOwnMapping,
  keepsField,
  mappingOf,
  targetOf,
} from "../../../../../lib/connectors/elasticsearch/mirror/layout.ts";

Deno.test("targetOf() makes a name that the server takes", () => {
  const table = { schema: "public", name: "_My Orders*" };
  assertEquals(targetOf({ index: "" }, table), "public._my_orders_");
  assertEquals(targetOf({ index: "{{table}}" }, table), "my_orders_");
});

Deno.test("documentId() is the key, or a digest that no key can equal", () => {
  assertEquals([["7"], ["a", "b"]].map(documentId), ["7", '["a","b"]']);
  const keys = ["", "é".repeat(257), documentId([""])];
  const ids = new Set(keys.map((key) => documentId([key])));
  assertEquals(ids.size, 3);
  for (const id of ids) assertMatch(id, /^digest:\w{32}$/);
});

Deno.test("fieldOf() keeps different columns apart", () => {
  assertEquals(["a_b", "_id", "a.b", "a%2Eb"].map(fieldOf), [
    "a_b",
    "%5Fid",
    "a%2Eb",
    "a%252Eb",
  ]);
});

Deno.test("mappingOf() adds a subfield for a new type once, and leaves the user's mapping", () => {
  const long = mappingOf(["n", "integer"], undefined);
  assertEquals(mappingOf(["n", "bigint"], long), undefined);
  const both = mappingOf(["n", "numeric(8,2)"], long);
  assertEquals([both?.type, both?.fields?.double?.type], ["long", "double"]);
  assertEquals(mappingOf(["n", "numeric"], both), undefined);
  assertEquals(mappingOf(["n", "text"], { type: "ip" }), undefined);
});

Deno.test("keepsField() follows the patterns of _source", () => {
  assertEquals(
    [
      {},
      { excludes: ["b.dy", "vector"] },
      { includes: ["id", "b*"] },
      { excludes: ["bo*"] },
      { includes: ["id"] },
    ]
      .map((source) => keepsField(source, "body")),
    [true, true, true, false, false],
  );
});

Deno.test("isOwnMapping() tells the mirror's mappings from those of a user", () => {
  for (const type of ["uuid", "text", "boolean", "date", "numeric(18,0)"]) {
    const own = mappingOf(["c", type], undefined);
    assertEquals(isOwnMapping(mappingOf(["c", "real"], own) ?? own), true);
  }
  assertEquals(
    [{ type: "ip" }, { type: "long" }, { type: "text", analyzer: "german" }]
      .filter(isOwnMapping),
    [],
  );
});
