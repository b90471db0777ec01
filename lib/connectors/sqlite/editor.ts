/** Reads and changes the table of an earlier copy. */
import { messageOf } from "../../base/errors.ts";
import { identifier } from "../shared/sql/clauses.ts";
import type { Target } from "../shared/sql/definitions/completion.ts";
import {
  copiedComment,
  copiedMark,
} from "../shared/sql/definitions/copied_table.ts";
import { keyMark } from "../shared/sql/definitions/rules.ts";
import {
  changesValues,
  columnParts,
  type ColumnType,
  type FoundColumn,
  type FoundPart,
  type FoundTable,
  hasValues,
  indexedColumns,
  indexPart,
  keyPart,
  type Refused,
  type TableEditor,
} from "../shared/sql/upkeep/editor.ts";
import {
  columnType,
  declaredType,
  markedColumn,
  redefined,
  typedDefinition,
  typeName,
} from "./column_types.ts";
import { type Database, isFailedExpression, rowFault } from "./database.ts";
import { withInventory } from "./inventory.ts";
import { keysOf } from "./query/definitions.ts";
import { dependentsOf, recreate } from "./recreate.ts";
import {
  definitionsOf,
  masked,
  partsOf,
  replaced,
} from "./replace/draft_sql.ts";
import { referencesTo, schemaEntry } from "./replace/tables.ts";
import {
  type ColumnInfo,
  readCatalog,
  readLayout,
  tableSqlOf,
} from "./table.ts";

const trial = "_conveyor_trial";
const firstRule =
  /\s(not\s+null|default|check|references|unique|primary|constraint)\b|$/i;
const clauses = {
  "not null": /(?<!\bis)\snot\s+null\b/gi,
  default: /\sdefault\s+(\(.*\)|\S+)/gi,
};

export function tableEditor(database: Database): TableEditor {
  const fail = (error: unknown) => Promise.reject(database.fault(error));
  const refused = (error: unknown) =>
    rowFault(error) || isFailedExpression(error)
      ? messageOf(error)
      : fail(error);
  const attempt = (work: () => Refused | void) =>
    database.rebuild(() => work() ?? undefined).catch(refused);
  return {
    textType: "TEXT",
    swapsTypes: false,
    hasStrictTypes: false,
    read: async (targets) =>
      database.exists
        ? await database.read(() => foundTables(database, targets)).catch(fail)
        : targets.map(() => undefined),
    declare({ source: { definition: { family, columns } } }, { parts }) {
      const key = parts.find(({ kind }) => kind === "primary key")?.columns ??
        [];
      return Promise.resolve(
        columns.map((it) => declaredType(it, family, key)),
      );
    },
    choose: (type) => ({ sql: typeName(type), chosen: columnType(type) }),
    drop: ({ table }, part) => attempt(() => drop(database, table, part)),
    retype: (table, column, to) =>
      attempt(() => retype(database, table, column, to)),
    // Outside of `rebuild`, SQLite itself refuses a column that something uses.
    dropColumn: (table, column) =>
      database.write(() => {
        const [from, name] = [table, column].map(identifier);
        if (
          database.all(
            `select 1 from ${from} where ${name} is not null limit 1`,
          )[0]
        ) return hasValues;
        database.run(`alter table ${from} drop column ${name}`);
      }).catch(refused),
    addPrimaryKey: (table, columns) =>
      attempt(() => addPrimaryKey(database, table, columns)),
    save: (inventories) =>
      database.write(() =>
        database.redefineAll(
          Array.from(
            inventories,
            (
              [table, text],
            ) => [table, withInventory(tableSqlOf(database, table), text)],
          ),
        )
      ).catch(fail),
  };
}

function foundTables(
  database: Database,
  targets: readonly Target[],
): (FoundTable | undefined)[] {
  const references = database.all<{ child: string; parent: string }>(
    `select distinct t.name as child, "table" as parent
    from sqlite_schema as t, pragma_foreign_key_list(t.name) where t.type = 'table'`,
  );
  const byParent = Map.groupBy(references, (it) => it.parent.toLowerCase());
  return targets.map(({ table, source }) => {
    const { name = "", sql = "" } = schemaEntry(database, table) ?? {};
    if (!/^create table/i.test(sql)) return undefined;
    const { head, definitions } = partsOf(sql);
    const infos = columnsOf(database, name);
    const key = infos.filter(({ pk }) => pk).sort((a, b) => Number(a.pk - b.pk))
      .map((it) => it.name);
    const counts = /\bautoincrement\b/i.test(masked(sql)) ||
      !source.definition.columns.some((it) => it.skipsOldIds);
    const id = readLayout(database, name)!.columns.find((it) =>
      counts && it.isIdentity
    );
    return {
      name,
      comment: head,
      children: byParent.get(name.toLowerCase())?.map((it) => it.child) ?? [],
      columns: infos.map((info, n) => foundColumn(info, definitions[n]!, sql)),
      parts: [
        ...infos.flatMap((it) =>
          columnParts(
            it.name,
            !!it.notnull,
            it.name === id?.name,
            it.dflt_value,
          )
        ),
        ...key.length > 0
          ? [{ kind: "primary key", name: "", columns: key } as const]
          : [],
        ...indexesOf(database, name),
        ...foreignKeysOf(database, name, definitions),
      ],
    };
  });
}

function columnsOf(database: Database, table: string): ColumnInfo[] {
  return database.all("select * from pragma_table_xinfo(?)", table);
}

function foundColumn(
  { name, type }: ColumnInfo,
  definition: string,
  tableSql: string,
): FoundColumn {
  const declared = definition.slice(0, rulesStart(definition)).split(
    `/* ${copiedMark} */ `,
  )[1]?.trimEnd();
  return declared === undefined
    ? {
      name,
      type,
      comment: "",
      mark: markedColumn(tableSql, name, type) && "chosen",
    }
    : {
      name,
      type: declared,
      comment: copiedComment(declared),
      mark: "copied",
    };
}

function rulesStart(definition: string): number {
  return masked(definition).search(firstRule);
}

function indexesOf(database: Database, table: string): readonly FoundPart[] {
  return dependentsOf(database, table).flatMap(({ type, name, sql }) => {
    if (type !== "index" || /\bwhere\b/i.test(masked(sql))) return [];
    const columns = indexedColumns(definitionsOf(sql));
    const kind = /^create unique/i.test(sql) ? "unique index" : "index";
    return columns ? indexPart(kind, name, columns) : [];
  });
}

/** Only the text of a key has its name and its mark. */
function foreignKeysOf(
  database: Database,
  table: string,
  definitions: readonly string[],
): readonly FoundPart[] {
  const texts = definitions.filter((it) => /\breferences\b/i.test(masked(it)));
  return keysOf(database, table, false).map((key, n) => {
    const text = texts[n] ?? "";
    const deferral =
      (["DEFERRED", "IMMEDIATE"] as const).find((it) =>
        masked(text).includes(`INITIALLY ${it}`)
      ) ?? null;
    return keyPart(
      { ...key, name: constraintName(text), deferral },
      key.parent.name,
      text.includes(keyMark),
    );
  });
}

function constraintName(definition: string): string {
  return /^\s*CONSTRAINT "((?:[^"]|"")*)"/.exec(definition)?.[1]?.replaceAll(
    '""',
    '"',
  ) ?? "";
}

/** The CREATE statement of a table, with other definitions. */
function edited(
  database: Database,
  table: string,
  edit: (definitions: string[]) => string[],
): string {
  const { head, definitions, end } = partsOf(tableSqlOf(database, table));
  return `${head}(${edit(definitions)})${end}`;
}

function drop(
  database: Database,
  table: string,
  { kind, name, columns }: FoundPart,
): Refused {
  const isKey = kind === "unique index" || kind === "primary key";
  if (isKey && isReferred(database, table, columns)) {
    return "a foreign key needs it";
  }
  if (kind === "index" || kind === "unique index") {
    return void database.run(`drop index ${identifier(name)}`);
  }
  const n = columnsOf(database, table).findIndex((it) =>
    it.name === columns[0]
  );
  const keyStart = `CONSTRAINT ${identifier(name)} FOREIGN KEY (${
    columns.map(identifier).join(", ")
  })`;
  const sql = edited(database, table, (all) => {
    switch (kind) {
      case "foreign key":
        return all.filter((it) => !it.trimStart().startsWith(keyStart));
      case "primary key":
        return all.filter((it) => !it.startsWith(" primary key"));
      case "counter":
        return all.map((it) => replaced(it, /\sautoincrement\b/gi, ""));
      default:
        return all.with(n, replaced(all[n]!, clauses[kind], ""));
    }
  });
  if (kind !== "counter" && sql === tableSqlOf(database, table)) {
    return "its definition has changed";
  }
  if (kind === "primary key") recreate(database, table, sql, new Map());
  else database.redefine(table, sql);
}

/** SQLite would drop such a key, and then refuse each write to the child. */
function isReferred(
  database: Database,
  table: string,
  key: readonly string[],
): boolean {
  return referencesTo(database, table).some(({ targets }) =>
    targets.length === key.length && key.every((name) => targets.includes(name))
  );
}

function addPrimaryKey(
  database: Database,
  table: string,
  key: readonly string[],
): void {
  const primary = ` primary key (${key.map(identifier).join(", ")})`;
  let sql = edited(database, table, (all) => [...all, primary]);
  for (const column of readCatalog(database, table)!.columns) {
    const { name, chosen } = column;
    if (chosen) sql = redefined(sql, column, chosen, key.includes(name));
  }
  recreate(database, table, sql, new Map());
}

/** A value is unchanged if it comes back from the new type. */
function retype(
  database: Database,
  table: string,
  { name, type }: FoundColumn,
  { sql, chosen }: ColumnType,
): Refused {
  const column = identifier(name);
  database.run(`create table ${trial} (was, there ${sql}, back ${type})`);
  database.run(
    `insert into ${trial} (was, there) select ${column}, ${column} from ${
      identifier(table)
    }`,
  );
  database.run(`update ${trial} set back = there`);
  const changed = database.all(
    `select 1 from ${trial} where +was is not +back limit 1`,
  );
  database.run(`drop table ${trial}`);
  if (changed.length > 0) return changesValues;
  const infos = columnsOf(database, table);
  const n = infos.findIndex((it) => it.name === name);
  const typed = chosen
    ? typedDefinition(name, { type: chosen }, !!infos[n]!.pk)
    : `${column} /* ${copiedMark} */ ${sql}`;
  const creation = edited(
    database,
    table,
    (all) =>
      all.with(
        n,
        (n > 0 ? " " : "") + typed + all[n]!.slice(rulesStart(all[n]!)),
      ),
  );
  recreate(database, table, creation, new Map());
}
