// Pure
/**
 * Corrects the dependencies of a dump. They must say what goes when an object is dropped, and pg_dump
 * only says what is created first.
 */
import { groupsOf, schemaName, split } from "./sql_text.ts";
import type { SchemaObject } from "./types.ts";

export function linked(all: readonly SchemaObject[]): SchemaObject[] {
  const objects = new Map(all.map((each) => [each.key, each]));
  const parts = Map.groupBy(all, ({ host }) => host);
  const tables = new Map(
    all.filter(({ kind }) => /^(FOREIGN )?TABLE$/.test(kind)).map((
      it,
    ) => [it.name, it]),
  );
  const indexes = new Map(all.flatMap(({ key, kind, name, host = "" }) => {
    if (kind !== "CONSTRAINT") return kind === "INDEX" ? [[name, key]] : [];
    return [[`${schemaName(objects.get(host)!.name)}.${name}`, key]];
  }));
  const change = (key: string, changes: Partial<SchemaObject>): void =>
    void objects.set(key, { ...objects.get(key)!, ...changes });
  const need = (key: string, ...more: readonly string[]): void =>
    change(key, { needs: [...objects.get(key)!.needs, ...more] });

  /** A default or a check needs its functions and sequences, and the table does not. */
  const handDown = ({ key, text, needs }: SchemaObject): void => {
    const isOfPart = (other: string): boolean => {
      const { kind = "", name = "" } = objects.get(other) ?? {};
      return /^(FUNCTION|SEQUENCE)$/.test(kind) &&
        !text.includes(name.replace(/\(.*/s, "("));
    };
    const ofParts = needs.filter(isOfPart);
    change(key, { needs: needs.filter((each) => !ofParts.includes(each)) });
    for (const part of parts.get(key) ?? []) {
      if (!part.isInline) continue;
      need(
        part.key,
        ...ofParts.filter((other) =>
          part.text.replaceAll("''", "'")
            .includes(objects.get(other)!.name.replace(/\(.*/s, "("))
        ),
      );
    }
  };

  const inherit = (table: SchemaObject): void => {
    const { key, columns = [] } = table;
    const all = inheritedTables(table)
      .flatMap((name) =>
        objects.get(tables.get(name)?.key ?? "")?.columns ?? []
      )
      .concat(columns);
    const byName = new Map(all.map((column) => [column.name, column]));
    change(key, { columns: [...byName.values()] });
  };

  /** A partition gets columns, checks and NOT NULL from its table, so only the table has them here. */
  const attach = ({ key, create, host }: SchemaObject): void => {
    const [name = ""] = groupsOf(create, / ATTACH PARTITION (\S+)/d);
    const partition = tables.get(name), parent = objects.get(host ?? "");
    if (!partition || !parent) return;
    const columnsOf = ({ columns = [] }: SchemaObject) =>
      columns.map(({ definition }) => definition).join();
    const isAlike = columnsOf(partition) === columnsOf(parent);
    const text = `${isAlike ? partition.frame : partition.text} OF ${host}`;
    change(partition.key, { parent: parent.key, text });
    need(partition.key, parent.key);
    need(key, parent.key, partition.key);
    const tagOf = (part: SchemaObject, table: SchemaObject) =>
      part.key.replace(table.key.slice("table".length), "");
    const inherited = new Set(
      parts.get(parent.key)!.map((part) => tagOf(part, parent)),
    );
    for (const part of parts.get(partition.key) ?? []) {
      const isRule = /^(NOT NULL|CHECK CONSTRAINT)$/.test(part.kind);
      if (isRule && inherited.has(tagOf(part, partition))) {
        objects.delete(part.key);
      }
    }
  };

  const attachIndex = ({ key, create }: SchemaObject): void => {
    const [parent, child] = groupsOf(create, /INDEX (\S+) \S+ \S+ (\S+)/d)
      .map((name) => objects.get(indexes.get(name!) ?? ""));
    if (!child || !parent) return;
    const needs = parent.needs.filter((each) => each !== child.key);
    change(parent.key, { needs });
    change(child.key, { parent: parent.key });
    need(child.key, parent.key);
    change(key, { host: child.key, needs: [parent.key, child.key] });
  };

  /** The mirror cannot update such a column, unless it is in the key. */
  const isLateIdentity = ({ create, host }: SchemaObject): boolean => {
    const [column] = groupsOf(create, / COLUMN (\S+) ADD GENERATED ALWAYS /d);
    return column !== undefined &&
      !parts.get(host)!.some((part) => primaryKeyOf(part).includes(column));
  };

  for (const object of all) {
    const { key, kind, host } = object;
    if (!objects.has(key)) continue;
    if (kind === "TABLE" || kind === "DOMAIN") handDown(object);
    if (kind === "TABLE") inherit(object);
    if (kind === "TABLE ATTACH") attach(object);
    if (kind === "INDEX ATTACH") attachIndex(object);
    if (kind === "SEQUENCE") {
      // Another table can use a sequence too, so it outlives the table that owns it.
      const needs = object.needs.filter((each) => !each.startsWith("table "));
      change(key, { needs, isLate: isLateIdentity(object) });
    }
    if (kind === "SEQUENCE OWNED BY") {
      const [name = ""] = groupsOf(object.create, / OWNED BY (\S+)\.\S+$/d);
      const table = tables.get(name)?.key ?? "";
      need(key, table, `owner of ${table}`, `owner of ${host}`);
    }
    if (kind === "ACL") need(key, `owner of ${host}`);
    if (host) need(key, host);
    if (objects.get(key)!.needs.some((each) => objects.get(each)?.isLate)) {
      change(key, { isLate: true });
    }
  }
  return [...objects.values()];
}

/** The columns of a primary key. Empty for any other object. */
export function primaryKeyOf({ kind, create }: SchemaObject): string[] {
  if (kind !== "CONSTRAINT") return [];
  return split(groupsOf(create, / PRIMARY KEY \((_*)\)/d)[0] ?? "", /,/g);
}

/** True for an index that lets the mirror find the rows of its table. */
export function isRowKey(object: SchemaObject): boolean {
  return primaryKeyOf(object).length > 0 ||
    /^(INDEX|CONSTRAINT)$/.test(object.kind) &&
      object.create.includes(" REPLICA IDENTITY USING INDEX ");
}

/** The names of the tables from which this one inherits. */
export function inheritedTables({ frame = "" }: SchemaObject): string[] {
  const [names] = groupsOf(frame, /\nINHERITS \((_*)\)/d);
  return names ? split(names, /,/g) : [];
}
