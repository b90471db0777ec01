import { assertEquals } from "@std/assert";
import type { InspectedTable } from "../../../../../../lib/connectors/shared/contract/inspection.ts";
import type { Finding } from "../../../../../../lib/connectors/shared/mirror/verify/comparison.ts";
import {
  cutoverBusyKeysMax,
  Tally,
  verifyRepairKeysMax,
} from "../../../../../../lib/connectors/shared/mirror/verify/tally.ts";

const table = {} as InspectedTable;

function tallyOf(findings: readonly Partial<Finding>[], targetRows = 9): Tally {
  const tally = new Tally();
  findings.forEach((finding, i) =>
    tally.add({
      kind: "finding",
      table,
      key: [`${i}`],
      label: "",
      verdict: "missing",
      columns: [],
      needsCopy: false,
      ...finding,
    })
  );
  tally.add({ kind: "scanned", table, rows: 9, targetRows });
  return tally;
}

Deno.test("Tally repairs wrong rows by their keys, and leaves busy rows alone", () => {
  const { wrong, counts, repair, busy } = tallyOf([
    {},
    { verdict: "busy" },
    { verdict: "extra" },
  ]);
  assertEquals([wrong, counts.busy, counts.rows], [2, 1, 9]);
  assertEquals(busy, [["1"]]);
  assertEquals(repair, { kind: "keys", keys: [["0"], ["2"]] });
  assertEquals(tallyOf([{ verdict: "busy" }], 0).repair, { kind: "none" });
});

Deno.test("Tally lists no busy rows if they are too many", () => {
  const many = Array(cutoverBusyKeysMax + 1).fill({ verdict: "busy" });
  assertEquals(tallyOf(many).busy, undefined);
  assertEquals(tallyOf(many.slice(1)).busy?.length, cutoverBusyKeysMax);
});

Deno.test("Tally asks for a copy if keys cannot mend the table", () => {
  const many = tallyOf(Array(verifyRepairKeysMax + 1).fill({}));
  for (
    const { repair } of [
      many,
      tallyOf([{ needsCopy: true }, {}]),
      tallyOf([{}], 0),
    ]
  ) {
    assertEquals(repair, { kind: "copy" });
  }
});
