/** Reads a ClickHouse mirror for `verify`, as `FINAL` shows it. */
import type { RowSet } from "../../../core/records/table_change.ts";
import { inspectionKeys } from "../../shared/mirror/limits.ts";
import type { StoreListing } from "../../shared/mirror/versions/store_inspector.ts";
import type { Columns } from "./columns.ts";
import { holderOf, identifier, literal } from "./layout.ts";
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
    keys: async (target, { key }, after, wanted) => {
      const names = key.map(identifier);
      const conditions = [
        after ? isAfter(names, JSON.parse(after)) : "true",
        ...wanted ? narrowing(wanted, await store.describe(target)) : [],
      ];
      const keys = (await server.rows<string[]>(
        `SELECT ${names.map((name) => `toString(${name})`)} FROM ${
          store.sqlNameOf(target)
        } FINAL ` +
          `WHERE ${conditions.join(" AND ")} ` +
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

/** Those of the conditions that the server can test. A text does not sort as its value does. */
function narrowing(rows: RowSet, columns: Columns): string[] {
  return rows.flatMap((condition) => {
    const name = identifier(condition.column);
    const { type } = columns.get(condition.column)!, holds = holderOf(type);
    if (!holds) return [];
    if ("among" in condition) {
      const { among } = condition;
      return among.every(holds) ? `${name} IN (${among.map(literal)})` : [];
    }
    const bound = (operator: string, text: string | undefined) =>
      text !== undefined && type !== "String" && holds(text)
        ? [`${name} ${operator} ${literal(text)}`]
        : [];
    return [...bound(">=", condition.from), ...bound("<", condition.below)];
  });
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
