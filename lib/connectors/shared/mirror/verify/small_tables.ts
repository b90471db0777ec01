/** Compares many small tables at once. It can only find them equal: each other table needs a `Comparison`. */
import type { InspectedTable } from "../../contract/inspection.ts";
import { BatchView } from "../../../../core/records/batch_view.ts";
import { copyGroupTables, inspectionKeys } from "../limits.ts";
import { activity, type ComparisonEvent, type Sides } from "./comparison.ts";
import { keyReader } from "./record_keys.ts";

/** Returns the tables that are large, or may differ. */
export async function* passSmallTables(
  { source, target, expected }: Sides,
  tables: readonly InspectedTable[],
): AsyncGenerator<ComparisonEvent, Iterable<InspectedTable>> {
  const left = new Set(tables);
  const small = tables.filter((it) => it.rowsEstimated < inspectionKeys);
  while (small.length > 0) {
    const pages = await source.scan(
      small.slice(0, copyGroupTables).map((table) => ({ table })),
    );
    const whole = small.splice(0, pages.length)
      .map((table, n) => ({ table, page: pages[n]! }))
      .filter(({ page }) => page.next === undefined);
    const wanted = [];
    for (const { table, page } of whole) {
      const hasRows = page.versions.length > 0;
      wanted.push({
        table,
        batch: hasRows ? await expected(table, page) : undefined,
      });
    }
    for (const [n, found] of (await target.keysIfEqual(wanted)).entries()) {
      if (!found || found.next !== undefined || found.strays.length > 0) {
        continue;
      }
      const { table, page: { batch, versions } } = whole[n]!;
      const keyOf = keyReader(new BatchView(batch), table);
      const keys = new Set(
        versions.keys().map((i) => JSON.stringify(keyOf(i))),
      );
      if (!found.keys.every((key) => keys.has(JSON.stringify(key)))) continue;
      left.delete(table);
      yield {
        kind: "scanned",
        table,
        rows: versions.length,
        targetRows: found.keys.length,
      };
    }
    yield activity(`${tables.length - left.size} small tables compared`);
  }
  return left;
}
