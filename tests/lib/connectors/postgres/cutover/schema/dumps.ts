/** Small dumps, written as pg_dump writes its entries. */
import type { ArchiveEntry } from "../../../../../../lib/connectors/postgres/cutover/schema/archive.ts";
import { schemaObjects } from "../../../../../../lib/connectors/postgres/cutover/schema/objects.ts";
import type { SchemaObject } from "../../../../../../lib/connectors/postgres/cutover/schema/types.ts";

/** `needs` counts the entries from 0. */
export type Entry =
  & Pick<ArchiveEntry, "kind" | "tag" | "create">
  & Partial<ArchiveEntry>;

export function objectsOf(...entries: readonly Entry[]): SchemaObject[] {
  const all = entries.map((entry, id) => {
    const { kind, tag, schema = "public" } = entry;
    const drop = `DROP ${kind} ${schema && `${schema}.`}${tag};\n`;
    return {
      id,
      schema,
      drop,
      accessMethod: "",
      owner: "",
      needs: [],
      ...entry,
    };
  });
  return schemaObjects(all, {
    database: "copy",
    namesNotNull: true,
    isOwnPublication: (name) => name === "own",
    countsRole: () => true,
  });
}

export function table(
  tag: string,
  elements: readonly string[],
  tail = "",
): Entry {
  const list = elements.map((each) => `    ${each}`).join(",\n");
  return {
    kind: "TABLE",
    tag,
    create: `CREATE TABLE public.${tag} (\n${list}\n)${tail};\n`,
  };
}

export function primaryKey(table: string, name = `${table}_pkey`): Entry {
  const alter = `ALTER TABLE ONLY public.${table}`;
  return {
    kind: "CONSTRAINT",
    tag: `${table} ${name}`,
    create: `${alter}\n    ADD CONSTRAINT ${name} PRIMARY KEY (id);\n`,
    drop: `${alter} DROP CONSTRAINT ${name};\n`,
  };
}

export function view(tag: string, ...needs: number[]): Entry {
  return {
    kind: "VIEW",
    tag,
    create: `CREATE VIEW public.${tag} AS SELECT 1;\n`,
    needs,
  };
}
