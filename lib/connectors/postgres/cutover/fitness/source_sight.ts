/** What the application's roles can do at a source in PostgreSQL. They need no more at the target. */
import { withDatabase } from "../../database.ts";
import type { SourceOptions } from "../../definition.ts";
import type { SchemaObject } from "../schema/types.ts";
import { readSight, serverPathSql } from "./sight.ts";
import type { Sight } from "./types.ts";

/**
 * Keeps the relations that move with their schemas, and those of the `roles` that can connect and use one. Unless
 * the user has named it, the pipeline's user counts only if it writes.
 */
export async function sourceSight(
  options: SourceOptions,
  roles: readonly string[],
  wanted: readonly SchemaObject[],
  isNamed: boolean,
): Promise<Sight> {
  // The move's own connection hides the server's search path.
  const sight = await withDatabase(options, async (sql) => {
    const [row] = await sql.unsafe(serverPathSql);
    return await readSight(sql, roles, row!.path);
  }, { jit: "off" });
  const keys = new Set(wanted.map(({ key }) => key));
  const relations = sight.things
    .filter(({ key, columns }) => columns && keys.has(key));
  const schemas = new Set(relations.map(({ schema }) => `schema ${schema}`));
  const uses = (name: string) =>
    sight.things[0]!.rights[name]!.includes("CONNECT") &&
    relations.some(({ rights }) =>
      rights[name]!.some((it) =>
        it === "INSERT" || it === "SELECT" && (isNamed || name !== sight.user)
      )
    );
  return {
    ...sight,
    logins: sight.logins.filter(({ name }) => uses(name)),
    things: [
      ...sight.things.filter(({ key }) => schemas.has(key)),
      ...relations,
    ],
  };
}
