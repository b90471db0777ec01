import { assertEquals } from "@std/assert";
import { pairResults } from "../../../../../lib/core/flow/calls/result_pairs.ts";

/** "a2" is the id "a" with the tag 2, and "a2:no" is a result for it that says "no". */
function paired(records: string, results: string) {
  const read = (list: string) =>
    list.split(" ").map((word) => {
      const [, id, tag, said = ""] = /^(\D)(\d?):?(\w*)$/.exec(word)!;
      return { id: id!, tag: Number(tag), said };
    });
  const said = read(results);
  const { recordOf, unclear, contradicted } = pairResults(
    read(records),
    said,
    (at) => said[at]!.said,
  );
  return [[...recordOf], unclear, contradicted];
}

Deno.test("pairResults() follows tags, also if results are missing or some have no tag", () => {
  const records = "a1 a2 a3";
  assertEquals(paired(records, "a3:no a1 a2"), [[2, 0, 1], [], []]);
  assertEquals(paired(records, "a2"), [[1], [], []]);
  assertEquals(paired(records, "a3 a1 a:no"), [[2, 0, 1], [], []]);
  assertEquals(paired(records, "a3 a a:no"), [[2, -1, -1], [0, 1], []]);
});

Deno.test("pairResults() uses results without tags only if each record has one and all say the same", () => {
  const records = "a1 b2 a3";
  assertEquals(paired(records, "b:no a a"), [[1, 0, 2], [], []]);
  assertEquals(paired(records, "a b a:no"), [[-1, 1, -1], [0, 2], []]);
  assertEquals(paired(records, "a b"), [[-1, 1], [0, 2], []]);
  assertEquals(paired(records, "b"), [[1], [], []]);
});

Deno.test("pairResults() trusts no tag of an id if one comes twice", () => {
  assertEquals(paired("a1 a2 a3", "a1 a1 a2"), [[-1, -1, -1], [0, 1, 2], []]);
});

Deno.test("pairResults() takes a repeated result, but none of two that differ", () => {
  assertEquals(paired("a b", "a a b b:no"), [[0, -1, -1, -1], [], [1]]);
});
