/** Removes rows by the partition that they belong to. The stores keep some keys as texts, so the mirror compares. */
import type { RowSet } from "../../../../core/records/table_change.ts";
import { hasRow, mapValues } from "../migrations/row_sets.ts";
import { mirrorStop } from "../stops.ts";
import type { Key, StoreTable } from "./store.ts";
import type { StoreTarget } from "./store_driver.ts";

/** The rows of one partition, or the rows with a lower version that are in none of these. */
type Choice = { readonly inside: RowSet } | {
  readonly oldOutside: readonly RowSet[];
};

/** The deletes get this version. */
export async function removeRows(
  parent: StoreTarget,
  { target, source, raise }: StoreTable,
  version: bigint,
  choice: Choice,
): Promise<void> {
  const { store, marks } = parent, listing = await parent.listing?.();
  if (!listing) throw mirrorStop(`${store.serverName} cannot list its rows`);
  const table = { target, source, columns: source.key, raise };
  const sets = ("inside" in choice ? [choice.inside] : choice.oldOutside)
    .map((rows) =>
      mapValues(rows, source, (column, text) => store.storedText(column, text))
    );
  const isInside = (key: Key): boolean =>
    sets.some((rows) => hasRow(rows, (name) => key[source.key.indexOf(name)]!));
  const chosen = async (keys: readonly Key[]): Promise<readonly Key[]> => {
    if ("inside" in choice) return keys.filter(isInside);
    const outside = keys.filter((key) => !isInside(key));
    if (outside.length === 0) return [];
    const rows = await store.read(table, outside, Infinity);
    return rows!.flatMap((row) => row.version < version ? [row.key] : []);
  };
  const hint = "inside" in choice ? sets[0] : undefined;
  let after: string | undefined;
  do {
    const page = await listing.keys(target, source, after, hint);
    const deletes = (await chosen(page.keys))
      .map((key) => ({ key, version, values: undefined }));
    const result = deletes.length > 0 ? await store.write(table, deletes) : 0n;
    if (typeof result !== "bigint") {
      throw mirrorStop(
        `Cannot remove a row from ${parent.labelOf(source)}: ${result.reason}`,
      );
    }
    marks.wrote(source, result);
    after = page.next;
  } while (after !== undefined);
}
