import { assert, assertEquals } from "@std/assert";
import { seededRandom } from "../../../../../fixtures/seeded_random.ts";
import { querySpansMax } from "../../../../../../lib/connectors/shared/sql/query/limits.ts";
import {
  extended,
  RowHashes,
  rowsIn,
  type Span,
  spansIn,
  spansText,
} from "../../../../../../lib/connectors/shared/sql/query/spans.ts";

Deno.test("extended() stays within its limit, and gives the same spans for any size of its steps", () => {
  const random = seededRandom(1), hashes = new RowHashes();
  const half = () => random() * 2 ** 32 | 0;
  for (let n = 0; n < 600_000; n++) hashes.add(half(), half());
  for (const count of [0, 1, querySpansMax, querySpansMax + 1, 600_000]) {
    let spans: readonly Span[] = [];
    for (let at = 0, to; at < count; at = to) {
      to = Math.min(count, at + 1 + Math.floor(random() * (at + 1_000)));
      spans = extended(spans, hashes, at, to, querySpansMax);
    }
    assertEquals(
      spansText(spans),
      spansText(extended([], hashes, 0, count, querySpansMax)),
    );
    assertEquals(spansIn(spansText(spans)), spans);
    assertEquals(rowsIn(spans), count);
    assert(spans.length <= querySpansMax);
    assertEquals(spans.length === count, count <= querySpansMax);
  }
});
