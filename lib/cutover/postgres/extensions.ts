/** Finds each extension that the target cannot create, or has in another form. */
import postgres from "postgres";
import { isTemporary, type Sql } from "../../builtin/postgres/database.ts";
import type { Catalog } from "./catalog.ts";
import { quotedName } from "./schema/sql_text.ts";

/** Each provider has its own rules, so this creates the extension, and takes it back. */
export function mayCreateExtension(sql: Sql, name: string): Promise<boolean> {
  return sql.unsafe(`create extension ${quotedName(name)} cascade; rollback`)
    .simple().then(() => true, (error) => {
      const isRefusal = error instanceof postgres.PostgresError &&
        !isTemporary(error);
      if (isRefusal) return false;
      throw error;
    });
}

/** A missing extension gets the server's default version, and the target's user as its owner. */
export function extensionWarnings(
  names: readonly string[],
  source: Catalog,
  target: Catalog,
): string[] {
  return names.flatMap((name) => {
    const from = source.extensions.get(name)!, to = target.extensions.get(name);
    if (!to) return [];
    const found = to.owner
      ? to
      : { ...from, version: to.version, owner: target.user };
    return (["version", "owner", "schema"] as const)
      .filter((fact) => from[fact] !== found[fact])
      .map((fact) =>
        `The extension ${name} has the ${fact} ${
          from[fact]
        } at the source, and ${found[fact]} at the target`
      );
  });
}
