/** Reads a ClickHouse mirror for `verify`, as `FINAL` shows it. */
import { inspectionKeys } from "../../../../mirror/limits.ts";
import { storeInspector } from "../../../../mirror/versions/store_inspector.ts";
import type { MirrorInspector } from "../../../inspection.ts";
import type { ClickHouseOptions } from "../definition.ts";
import { identifier, literal } from "./layout.ts";
import type { ClickHouseStore } from "./store.ts";

export function clickHouseInspector(
  store: ClickHouseStore,
  { database }: ClickHouseOptions,
): MirrorInspector {
  const { server } = store;
  return storeInspector(store, {
    readable: async (target, columns) => {
      const found = (await server.rows<[string]>(
        `SELECT name FROM system.columns WHERE database = ${
          literal(database)
        } AND table = ${literal(target)}`,
      ))!.flat();
      return found.length > 0
        ? columns.filter((name) => found.includes(name))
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
