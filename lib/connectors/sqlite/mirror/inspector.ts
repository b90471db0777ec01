/** Reads a SQLite mirror for `verify`. */
import type { SourceTable } from "../../../core/records/table_change.ts";
import { inspectionKeys } from "../../shared/mirror/limits.ts";
import type { StoreListing } from "../../shared/mirror/versions/store_inspector.ts";
import type { KeyPage } from "../../shared/contract/inspection.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import { returnArrays } from "../database.ts";
import { columnsNamed, textOf, type Value, valueOf } from "./layout.ts";
import type { SqliteStore } from "./store.ts";

export function listingOf(store: SqliteStore): StoreListing {
  const { database } = store;
  return {
    readable: async (target, columns) => {
      if (!database.exists) return undefined;
      const found = await database.read(() => store.affinities(target));
      return found.size > 0
        ? columns.filter((name) => found.has(name))
        : undefined;
    },
    keys: (target, table, after) =>
      database.read(() => keysOf(store, target, table, after)),
  };
}

function keysOf(
  store: SqliteStore,
  target: string,
  table: SourceTable,
  after?: string,
): KeyPage {
  const { key } = table, columns = columnsNamed(table, key);
  const found = store.affinities(target), names = key.map(identifier);
  const from = `select ${names} from ${identifier(target)} where`;
  const hasNull = names.map((name) => `${name} is null`).join(" or ");
  const rowsOf = (condition: string, values: Value[] = []) => {
    const select = store.database.prepared(
      `${from} ${condition} order by ${names} limit ${inspectionKeys}`,
    );
    returnArrays(select);
    return (select.all(...values) as unknown as Value[][]).map((row) =>
      row.map((value, k) => textOf(value, columns[k]))
    );
  };
  const last: string[] = JSON.parse(after ?? "[]");
  const keys = rowsOf(
    `not (${hasNull})` +
      (after ? `and (${names}) > (${names.map(() => "?")})` : ""),
    last.map((text, k) =>
      valueOf(found.get(key[k]!)!, text, columns[k]!) ?? text
    ),
  ) as string[][];
  return {
    keys,
    // SQLite allows NULL in a primary key.
    strays: after
      ? []
      : rowsOf(hasNull).map((row) =>
        JSON.stringify(Object.fromEntries(key.map((name, k) => [name, row[k]])))
      ),
    next: keys.length < inspectionKeys
      ? undefined
      : JSON.stringify(keys.at(-1)),
  };
}
