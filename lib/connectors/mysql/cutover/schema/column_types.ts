/**
 * Chooses the types of an application for a table that the mirror has made. The mirror's own types take every value.
 * These take only what the source declares, so the mirror takes one back if a value needs that.
 *
 *   at the source   in the mirror   after --prepare
 *   char(2)         text            character varying(2), because `character` would add the spaces that MySQL removes
 *   bit(1)          bigint          boolean
 *   time(3)         text            time(3), or interval(3) if a row has 25:00:00
 */
import { typeNamed } from "../../../shared/column_types/postgres_types.ts";
import { nameKey } from "../../../shared/placeholders/table_patterns.ts";
import { typeId } from "../../../postgres/mirror/cutover_rules.ts";
import { literal } from "../../../postgres/mirror/sql_names.ts";
import { planColumn } from "../../../shared/sql/definitions/plan.ts";
import { cutoverPurpose } from "../../../shared/sql/definitions/purposes.ts";
import { typeNames } from "../../type_names.ts";
import { defaultId } from "./column_parts.ts";
import type { ColumnPair, TablePair } from "./types.ts";

export interface TypeRules {
  /** True if the mirror makes a boolean of a `tinyint(1)`. */
  readonly hasFlags: boolean;
  /** The ids of the parts that a cutover has made. */
  readonly created: ReadonlySet<string>;
  readonly leaveOut: readonly string[];
  readonly tables: readonly TablePair[];
  /** True if the rows of the target's table meet this condition, and the server can compute it. */
  allRows(table: TablePair, condition: string): Promise<boolean>;
}

const clockForm = "^([01][0-9]|2[0-3]):";

/** The table as it will be. A type that a user has chosen stays. */
export async function withTypes(
  table: TablePair,
  rules: TypeRules,
): Promise<TablePair> {
  const { id, isAdopted, isRecent, checks } = table.target;
  const isLeft = rules.leaveOut.includes(`types of ${table.label}`);
  if (isAdopted || !isRecent || isLeft) return table;
  const columns = new Map(table.columns);
  for (const [key, column] of columns) {
    const { source, target, plainType } = column, { sql } = target;
    const isGiven = rules.created.has(typeId(id, target.number, target.type));
    const isFree = target.type === plainType && !target.isUsed;
    const object = `type ${table.label}.${source.name}`;
    if (!isGiven && !isFree || rules.leaveOut.includes(object)) continue;
    const type = await typeOf(table, column, rules);
    if (type === target.type) continue;
    const value = valueSql(column, type);
    // A user's own rule can need the old kind of type.
    const hasOwnRule = checks.some((it) => it.columns.includes(target.name)) ||
      target.defaultSql &&
        !rules.created.has(defaultId(table.target, target, target.defaultSql));
    if (value && hasOwnRule && !isGiven) continue;
    columns.set(key, {
      ...column,
      target: { ...target, type, ...value && { defaultSql: null } },
      retyping: value
        ? `ALTER ${sql} DROP DEFAULT, ALTER ${sql} TYPE ${type} USING ${value}`
        : `ALTER ${sql} TYPE ${type}`,
    });
  }
  return { ...table, columns };
}

export function isFlag({ source }: ColumnPair): boolean {
  return source.type === "bit" && source.size === 1;
}

/** The planned type, unless the rows or the keys of the table need a wider one. */
async function typeOf(
  table: TablePair,
  column: ColumnPair,
  { hasFlags, tables, allRows }: TypeRules,
): Promise<string> {
  const { source, planned, target, plainType } = column;
  const { name, type, size, default: given } = source;
  if (isFlag(column) && hasFlags) return "boolean";
  if (type === "time") {
    const isClock = !(typeof given === "object" && "text" in given) ||
      new RegExp(clockForm).test(given.text);
    const isKey = table.key.includes(name);
    // The mirror finds a row by its key only if that has one spelling.
    if (isKey && size > 0) return plainType;
    // The rows of the two ends of a foreign key could ask for types that cannot be compared.
    if (isInForeignKey(table, name, tables)) return plainType;
    const fits = isClock && (typeNamed(target.type).kind === "time" ||
      await allRows(table, `${target.sql}::text ~ '${clockForm}'`));
    const span = size === 6 ? "interval" : `interval(${size})`;
    if (fits) return planned.type!;
    return isKey ? plainType : span;
  }
  if (!planned.isCheckedJson) return planned.type!;
  // An index of the first characters needs a text.
  const isIndexed = table.source.indexes.some(({ parts }) =>
    parts.some((it) => it.column === name)
  );
  const fitsJson = !isIndexed &&
    (target.type === typeNames.json ||
      await allRows(table, keepsMembersSql(target.sql)));
  if (fitsJson) return planned.type!;
  const unchecked = { type: plainType, size: planned.size };
  return planColumn(unchecked, cutoverPurpose).type;
}

function isInForeignKey(
  { source }: TablePair,
  column: string,
  tables: readonly TablePair[],
): boolean {
  const pointing = tables.flatMap((it) => it.source.keys)
    .filter(({ parent }) => nameKey(parent) === nameKey(source));
  return [
    ...source.keys.flatMap((it) => it.columns),
    ...pointing.flatMap((it) => it.referenced),
  ].some((it) => it.toLowerCase() === column.toLowerCase());
}

/** `jsonb` keeps only one of two members with the same name. Each member has one colon outside of strings. */
function keepsMembersSql(text: string): string {
  const rest = literal(String.raw`"([^"\\]|\\.)*"|[^:"]+`);
  return [text, `${text}::jsonb::text`]
    .map((it) => `regexp_replace(${it}, ${rest}, '', 'g')`).join(" = ");
}

/** Undefined if only the size changes. A cast to a length would cut a text without an error. */
function valueSql({ target }: ColumnPair, type: string): string | undefined {
  const [from, to] = [target.type, type].map((it) => typeNamed(it).kind);
  if (from === to) return undefined;
  if (from === "boolean") return `${target.sql}::int`;
  return `${target.sql}::text${to === "string" ? "" : `::${type}`}`;
}
