// Pure
/**
 * Names what the mirror has added to a schema that the application has made.
 *
 * MySQL has the table "user", and the application's migrations have made "app_user" at the target. The mirror has
 * created and filled public.user. No rule can tell that the two belong together, so the warning shows both.
 */
import { rowNumberName } from "../../../../core/records/table_change.ts";
import { listed } from "../../../shared/mirror/name_list.ts";
import { pathOf } from "./names.ts";
import type { Scene, Thing } from "./types.ts";

export function additionWarnings(scene: Scene): string[] {
  const { source, target, filled, adopted } = scene;
  // A move from PostgreSQL makes the schemas equal, and names each difference.
  if (source) return [];
  const unfilled = unfilledTables(scene).map(({ key }) => key);
  if (adopted.size === 0 && unfilled.length === 0) return [];
  const added = [...filled.keys()].filter((key) => !adopted.has(key));
  for (const table of target.things) {
    const { key, schema, name, columns = [] } = table;
    const own = filled.get(key)?.columns;
    const more = columns.filter((it) =>
      it !== rowNumberName && scene.added[key]?.includes(it)
    );
    if (!own || more.length === 0) continue;
    const label = (column: string) => `column ${schema}.${name}.${column}`;
    added.push(...more.map(label));
    unfilled.push(...columns.filter((it) => !own.includes(it)).map(label));
  }
  if (added.length === 0) return [];
  const rest = unfilled.length > 0
    ? `. The mirror does not fill: ${listed(unfilled)}`
    : "";
  return [
    `The target's own schema lacked these, so the mirror has added them: ${
      added.join(", ")
    }. ` +
    `If the application has other names for them, it will not find their data${rest}`,
  ];
}

/** The tables beside the filled ones, and those in the application's search path. */
function unfilledTables({ target, filled }: Scene): Thing[] {
  const schemas = new Set([
    ...filled.values().map(({ schema }) => schema),
    ...target.logins.flatMap(pathOf),
  ]);
  return target.things.filter(({ kind, key, schema, isPartition }) =>
    kind === "table" && !isPartition && !filled.has(key) && schemas.has(schema)
  );
}
