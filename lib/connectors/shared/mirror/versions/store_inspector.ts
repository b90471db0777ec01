/** Reads a `MirrorStore` for `verify`, and compares its texts with the texts that the mirror would write. */
import type {
  Difference,
  KeyPage,
  MirrorInspector,
} from "../../contract/inspection.ts";
import { BatchView } from "../../../../core/records/batch_view.ts";
import type {
  RowSet,
  SourceColumn,
  SourceTable,
} from "../../../../core/records/table_change.ts";
import { isFloat, isNumeric } from "../../column_types/data_type.ts";
import { withoutZeros } from "../../column_types/number_text.ts";
import { columnType } from "../../column_types/postgres_types.ts";
import { mirrorReadBytesMax, mirrorReadKeysMax } from "../limits.ts";
import { ExpectedRows } from "../verify/expected.ts";
import type { MirrorStore, StoredRow } from "./store.ts";

/** What `verify` needs of a store. A mirror needs it to find the rows of a partition. */
export interface StoreListing {
  /** Those of the columns that can be read. Undefined if the target is missing. */
  readable(
    target: string,
    columns: readonly string[],
  ): Promise<readonly string[] | undefined>;
  /** It may leave out the keys that are not among the `wanted` rows, whose values are stored texts. */
  keys(
    target: string,
    table: SourceTable,
    after?: string,
    wanted?: RowSet,
  ): Promise<KeyPage>;
  close?(): Promise<void>;
}

export function storeInspector(
  store: MirrorStore,
  listing: StoreListing,
): MirrorInspector {
  const inspector: MirrorInspector = {
    compare: (batch) => compare(store, listing, batch),
    keys: async ({ table, after }) => {
      const target = store.targetOf(table);
      return after || await readable(listing, target, table, [])
        ? await listing.keys(target, table, after)
        : { keys: [], strays: [] };
    },
    async keysIfEqual(tables) {
      const pages = [];
      for (const { table, batch } of tables) {
        const [wrong] = batch
          ? await inspector.compare(new BatchView(batch))
          : [];
        pages.push(wrong ? undefined : await inspector.keys({ table }));
      }
      return pages;
    },
    close: async () => {
      await listing.close?.();
      store[Symbol.dispose]();
    },
  };
  return inspector;
}

async function compare(
  store: MirrorStore,
  listing: StoreListing,
  batch: BatchView,
): Promise<readonly Difference[]> {
  const rows = new ExpectedRows(batch), { table, reader, cells, width } = rows;
  const target = store.targetOf(table);
  const names = await readable(listing, target, table, reader.names);
  const textAt = (i: number, n: number): string | null => {
    const text = reader.textAt(cells, n, i * width) ?? null;
    return text === null ? null : store.storedText(table.columns[n]!, text);
  };
  const keys = rows.isAbsent.map((_, i) =>
    reader.key.map((n) => textAt(i, n)!)
  );
  const stored = new Map<string, StoredRow>();
  for (let at = 0, count = mirrorReadKeysMax; names && at < keys.length;) {
    const some = keys.slice(at, at + count);
    const bytesMax = some.length > 1 ? mirrorReadBytesMax : Infinity;
    const found = await store.read(
      { target, source: table, columns: names },
      some,
      bytesMax,
    );
    if (found) at += some.length;
    else count = Math.ceil(some.length / 4);
    for (const row of found ?? []) stored.set(JSON.stringify(row.key), row);
  }
  const places = reader.names.map((name) => names?.indexOf(name) ?? -1);
  return keys.flatMap((key, i) => {
    const row = stored.get(JSON.stringify(key));
    return rows.differences(
      i,
      row && {
        version: `${row.version}`,
        columns: reader.names.filter((_, n) =>
          !isSame(table.columns[n]!, textAt(i, n), row.values![places[n]!])
        ),
      },
    );
  });
}

/** Undefined if the target has no row with such a key, as while a table with a new key is built. */
async function readable(
  listing: StoreListing,
  target: string,
  { key }: SourceTable,
  columns: readonly string[],
): Promise<readonly string[] | undefined> {
  const found = await listing.readable(target, [
    ...new Set([...columns, ...key]),
  ]);
  return key.every((name) => found?.includes(name)) ? found : undefined;
}

/** A float can have other digits for the same number, and a decimal other zeros at its end. */
function isSame(
  column: SourceColumn,
  wanted: string | null,
  found: unknown,
): boolean {
  if (wanted === found) return true;
  const type = columnType(column);
  if (!isNumeric(type) || wanted === null) return false;
  if (!isFloat(type)) {
    return typeof found === "string" &&
      withoutZeros(wanted) === withoutZeros(found);
  }
  const [a, b] = [wanted, found].map(floatOf);
  if (a === undefined || b === undefined) return false;
  return type.kind === "float"
    ? Object.is(Math.fround(a), Math.fround(b))
    : Object.is(a, b);
}

function floatOf(text: unknown): number | undefined {
  return typeof text === "string" &&
      /^(-?(\d[\d.e+-]*|inf(inity)?)|nan)$/i.test(text)
    ? Number(text.replace(/inf$/, "Infinity"))
    : undefined;
}
