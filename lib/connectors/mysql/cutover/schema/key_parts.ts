/** Finds the indexes, foreign keys and checks of a table. The target's count under any name. */
import { isInteger } from "../../../shared/column_types/data_type.ts";
import {
  familyOf,
  typeNamed,
  withoutSize,
} from "../../../shared/column_types/postgres_types.ts";
import { identifier } from "../../../shared/sql/clauses.ts";
import { lateKey } from "../../../postgres/cutover/late_objects.ts";
import { ruleId } from "../../../postgres/mirror/cutover_rules.ts";
import type { Check } from "../../shown_table.ts";
import type {
  ForeignKey,
  Index,
} from "../../../shared/contract/table_definition.ts";
import {
  type IndexRule,
  partSql,
} from "../../../shared/sql/definitions/rules.ts";
import { indexStatement } from "../../../postgres/rule_sql.ts";
import type { TargetColumn } from "./target_schema.ts";
import type { ColumnPair, Part, TablePair } from "./types.ts";

/** Undefined if the mirror lacks one of the columns. */
export function columnsOf(
  table: TablePair,
  names: readonly string[],
): ColumnPair[] | undefined {
  const columns = names.flatMap((it) =>
    table.columns.get(it.toLowerCase()) ?? []
  );
  return columns.length === names.length ? columns : undefined;
}

function hasName(objects: readonly { name: string }[], name: string): boolean {
  return objects.some((it) => it.name.toLowerCase() === name.toLowerCase());
}

/** `freeName` takes a name in the target's schema. */
export function indexPart(
  table: TablePair,
  index: IndexRule,
  freeName: () => string,
): Part {
  const { name, isUnique, isPlain } = index, { target } = table;
  const object = `${isUnique ? "unique key" : "index"} ${table.label}.${name}`;
  if (!isPlain) {
    const reason = "It is a full-text, spatial or functional index";
    return hasName(target.indexes, name) ? { object } : { object, reason };
  }
  const columns = columnsOf(table, index.parts.map((it) => it.column));
  if (!columns) return { object };
  const parts = index.parts.map((part, n) =>
    partSql(part, columns[n]!.target.sql, part.isCut)
  );
  const found = target.indexes.find((it) =>
    it.isUnique === isUnique &&
    `${it.parts}`.replaceAll("::text, 1, ", ", 1, ") === `${parts}`
  );
  if (found) return { object, id: ruleId("index", target.id, found.name) };
  if (hasCaselessKey(table, index)) return { object };
  const own = freeName(), names = columns.map((it) => it.target.sql);
  return {
    object,
    id: ruleId("index", target.id, own),
    statements: [indexStatement(target.sql, own, isUnique, parts, names)],
  };
}

/** True if the application has the unique key on `lower(name)`, which ignores letter case as MySQL does. */
export function hasCaselessKey(table: TablePair, index: Index): boolean {
  const columns = columnsOf(table, index.parts.map((it) => it.column));
  const wanted = columns?.map(({ source, target: { sql } }) =>
    source.ignoresCase ? `lower(${sql})` : sql
  );
  return index.isUnique &&
    table.target.indexes.some(({ isUnique, parts }) =>
      isUnique && `${parts}`.replaceAll("::text)", ")") === `${wanted}`
    );
}

/** `name` is the key's name at the target. */
export function keyPart(
  table: TablePair,
  key: ForeignKey,
  parent: TablePair | undefined,
  name: string,
): Part {
  const object = `foreign key ${table.label}.${key.name}`;
  const own = columnsOf(table, key.columns),
    referenced = parent && columnsOf(parent, key.referenced);
  if (!own || !referenced) {
    return {
      object,
      reason: "The mirror lacks its parent or one of its columns",
    };
  }
  const [from, to] = [own, referenced].map((list) =>
    list.map((it) => it.target.sql).join(", ")
  );
  const head = `FOREIGN KEY (${from}) REFERENCES ${parent.target.sql}(${to})`;
  const alike = table.target.keys.filter((it) =>
    it.definition.startsWith(head)
  );
  if (alike[0]) {
    const wanted = actionsOf(key.actions), { sql, definition } = alike[0];
    if (
      alike.some((it) => actionsOf(it.definition.slice(head.length)) === wanted)
    ) {
      return { object };
    }
    const rest = definition.slice(head.length);
    const deferral = / DEFERRABLE( INITIALLY DEFERRED)?/.exec(rest)?.[0] ?? "";
    const warning =
      `The ${object} has ${wanted || "no action"} at the source, but ${
        actionsOf(rest) || "no action"
      } at the target. ` +
      "To get the source's, run at the target after the switch: " +
      `ALTER TABLE ${table.target.sql} DROP CONSTRAINT ${sql}, ADD CONSTRAINT ${sql} ${
        `${head} ${wanted}`.trim()
      }${deferral};`;
    return { object, warning };
  }
  const isUnique = parent.source.indexes.some(({ isUnique, parts }) =>
    isUnique && parts.length === own.length &&
    parts.every((part) =>
      !part.prefix && referenced.some((it) => it.source.name === part.column)
    )
  );
  const reason = isUnique
    ? own.map((it, n) =>
      typeFault(table, it.target, referenced[n]!.target.type)
    ).find(Boolean)
    : "PostgreSQL needs a unique key on the columns that it refers to";
  const parts = {
    table: table.target.sql,
    name: identifier(name),
    definition: `${head} ${key.actions}`.trim(),
  };
  return reason ? { object, reason } : { object, late: lateKey(object, parts) };
}

/** What a key does to the rows of its table. RESTRICT and NO ACTION do nothing to them. */
function actionsOf(clauses: string): string {
  const found = clauses.match(
    /ON (DELETE|UPDATE) (CASCADE|SET NULL|SET DEFAULT)/g,
  );
  return found?.sort().join(" ") ?? "";
}

/** PostgreSQL casts an integer to the parent's decimal, but not the other way round. */
function typeFault(
  { target }: TablePair,
  own: TargetColumn,
  type: string,
): string | undefined {
  const [from, to] = [own.type, type].map((it) => familyOf(withoutSize(it)));
  if (
    from === to &&
    (isInteger(typeNamed(own.type)) || !isInteger(typeNamed(type)))
  ) return undefined;
  const value = own.type === "boolean" ? `${own.sql}::int` : `${own.sql}::text`;
  return `The target cannot compare ${own.type} with the parent's ${type}. ` +
    `Run there: ALTER TABLE ${target.sql} ALTER ${own.sql} TYPE ${type} USING ${value}::${type};`;
}

export function checkPart(
  table: TablePair,
  { name, columns, isJson }: Check,
): Part {
  const object = `check ${table.label}.${name}`, { checks } = table.target;
  const own = columnsOf(table, columns)?.map((it) => it.target.name).sort();
  const isThere = isJson || hasName(checks, name) ||
    checks.some((it) => `${it.columns.toSorted()}` === `${own}`);
  return isThere ? { object } : { object, reason: "It is an expression" };
}
