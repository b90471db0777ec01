import { assertEquals } from "@std/assert";
import {
  type ExclusionOptions,
  type Exclusions,
  review,
} from "../../../../../../lib/connectors/shared/mirror/backfill/exclusions.ts";
import { relativeCheckOf } from "../../../../../../lib/connectors/shared/mirror/backfill/relatives.ts";
import { tableOf } from "../../../postgres/backfill/marks.ts";

type Table = ReturnType<typeof tableOf>;
const old = tableOf("id card", "old", 1),
  sales = tableOf("id card", "sales", 2);
const part = tableOf("id card", "part", 3);

const parted = (table: Table, ...partitions: Table[]) => ({
  ...table,
  tree: [table, ...partitions],
});

/** Looks at the catalog once for each list. Returns the tables that a relative then holds up. */
function waiting(
  looks: (Table & { tree?: Table[]; ancestors?: Table[] })[][],
  more: ExclusionOptions = {},
): string {
  const options = { exclude_columns: ["old.card"], ...more };
  let exclusions: Exclusions = {};
  for (const tables of [...looks, looks.at(-1)!]) {
    const stored = JSON.parse(JSON.stringify(exclusions));
    ({ exclusions } = review(stored, tables, options, () => true));
  }
  const check = relativeCheckOf(exclusions, options);
  return looks.at(-1)!.filter(({ tree = [], ancestors = [], ...table }) =>
    check(table, table.streamed, [...tree.slice(1), ...ancestors])
  ).map(({ name }) => name).join();
}

Deno.test("a table waits that gets a table with an excluded column as a partition", () => {
  const attached = [[old, sales], [parted(sales, part, old)]];
  assertEquals(waiting(attached), "sales");
  assertEquals(waiting([[old, sales], [old, parted(sales, part)]]), "");
  assertEquals(waiting(attached, { include_columns: ["sales.card"] }), "");
  const exclude_columns = ["old.card", "sales.card"];
  assertEquals(waiting(attached, { exclude_columns }), "");

  const renamed = parted(tableOf("id pan", "sales", 2), { ...old, name: "a" });
  assertEquals(waiting([[old, sales], [renamed]]), "sales");
  assertEquals(waiting([[old], [renamed]], { include_columns: ["*.pan"] }), "");
  const grown = parted(tableOf("id pan note", "sales", 2), old);
  assertEquals(waiting([...attached, [grown]], { exclude_columns }), "");
  assertEquals(
    waiting([[parted(sales, part)]], { exclude_columns: ["p*.card"] }),
    "sales",
    "no look has found the partition alone",
  );
});

Deno.test("a partition or a child keeps the excluded column of its table", () => {
  const first = [parted(old, part), sales], rest = [parted(old), sales];
  assertEquals(waiting([first]), "");
  assertEquals(waiting([first, rest, [old, parted(sales, part)]]), "sales");
  assertEquals(waiting([first, [...rest, tableOf("id x", "part", 3)]]), "part");
  const child = { ...sales, ancestors: [old] };
  assertEquals(waiting([[old, child]]), "sales");
  assertEquals(waiting([[old, child], [old, sales]]), "sales");
});
