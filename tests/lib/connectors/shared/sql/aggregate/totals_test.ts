/** Goal: totals do not depend on the borders of batches. */
import { assertEquals } from "@std/assert";
import { decimalOf } from "../../../../../../lib/connectors/shared/sql/aggregate/decimal.ts";
import { Totals } from "../../../../../../lib/connectors/shared/sql/aggregate/totals.ts";

const values = (["count", "sum", "min", "max", "avg"] as const)
  .map((kind) => ({ kind }));

function added(texts: readonly string[], state?: string) {
  const totals = new Totals(values);
  for (const number of texts.map((text) => decimalOf(text))) {
    totals.add([true, number, number, number, number]);
  }
  return totals.addedTo("mark", state);
}

Deno.test("totals go on from their state", () => {
  const texts = ["", "9.500", "-0.5", "10"];
  for (let cut = 0; cut <= texts.length; cut++) {
    assertEquals(added(texts.slice(cut), added(texts.slice(0, cut)).state), {
      state: '[[4],[3,"19"],[3,"-0.5"],[3,"10"],[3,"19"],"mark"]',
      values: ["4", "19", "-0.5", "10", "6.33333333333333333333"],
    });
  }
  assertEquals(added([""]).values, ["1", null, null, null, null]);
});
