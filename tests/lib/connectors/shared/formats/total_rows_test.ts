import { assertEquals } from "@std/assert";
import {
  hasLabel,
  isTotal,
  Sum,
} from "../../../../../lib/connectors/shared/formats/total_rows.ts";

Deno.test("hasLabel() takes a whole word at the start or the end", () => {
  const labels = ["Total", "SUMME:", "Total sales", "North Total"];
  const others = ["Totally", "Sumatra", "A total loss"];
  assertEquals([...labels, ...others].filter(hasLabel), labels);
});

Deno.test("isTotal() needs more signs for a sum that can be chance", () => {
  const samples = [
    ["Total sales", [0.1, 0.2], 0.3, {}, true],
    ["Total Recall", [1, 2], 3, {}, false],
    ["Total", [1, 2], 3, {}, true],
    ["Total", [1, 2], 3, { isBare: false }, false],
    ["Total", [10, 20], 31, {}, false],
  ] as const;
  for (const [label, above, amount, signs, expected] of samples) {
    const sum = new Sum();
    for (const each of above) sum.add(each);
    const amounts = [{ amount, sums: [sum] }];
    const row = { label, amounts, isBare: true, ...signs };
    assertEquals(isTotal(row), expected, `${label} ${amount}`);
  }
});
