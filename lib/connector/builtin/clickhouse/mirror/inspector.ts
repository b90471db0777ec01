/** Reads a ClickHouse mirror for `verify`, as `FINAL` shows it. */
import { inspectionKeys } from "../../../../mirror/limits.ts";
import type { StoreListing } from "../../../../mirror/versions/store_inspector.ts";
import { identifier, literal } from "./layout.ts";
import type { ClickHouseStore } from "./store.ts";

export function listingOf(store: ClickHouseStore): StoreListing {
  const { server } = store;
  return {
    readable: async (target, columns) => {
      const found = await store.describe(target);
      return found.size > 0
        ? columns.filter((name) => found.has(name))
        : undefined;
    },
    keys: async (target, { key }, after) => {
      const names = key.map(identifier);
      const keys = (await server.rows<string[]>(
        `SELECT ${names.map((name) => `toString(${name})`)} FROM ${
          store.sqlNameOf(target)
        } FINAL ` +
          `WHERE ${after ? isAfter(names, JSON.parse(after)) : "true"} ` +
          `ORDER BY ${names} LIMIT ${inspectionKeys}`,
      ))!;
      const isLast = keys.length < inspectionKeys;
      return {
        keys,
        strays: [],
        next: isLast ? undefined : JSON.stringify(keys.at(-1)),
      };
    },
  };
}

/** The primary index does not answer a comparison of tuples. */
function isAfter(
  [name, ...names]: readonly string[],
  [text, ...texts]: readonly string[],
): string {
  const value = literal(text!);
  return names.length === 0
    ? `${name} > ${value}`
    : `(${name} > ${value} OR ${name} = ${value} AND ${isAfter(names, texts)})`;
}
