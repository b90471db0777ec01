/** The rules that a copied table gets after its rows, and the SQL that the databases write alike for them. */
import type {
  DefinedColumn,
  ForeignKey,
  Index,
  IndexPart,
} from "../../connector/table_definition.ts";
import { identifier } from "../clauses.ts";
import { ruleNameBytesMax } from "../limits.ts";
import type { CopiedTable } from "./copied_table.ts";
import { planTable } from "./plan.ts";
import { copyPurpose, type Purpose } from "./purposes.ts";

export type Rule = ColumnRule | IndexRule | KeyRule;

export interface ColumnRule {
  readonly kind: "not null" | "default" | "counter";
  readonly name: string;
  readonly column: DefinedColumn;
}

export interface IndexRule extends Index {
  readonly kind: "index";
  readonly parts: readonly PlannedPart[];
}

export interface PlannedPart extends IndexPart {
  /** True if a database without prefixes must index `substr` in place of the whole value. */
  readonly isCut?: boolean;
}

export interface KeyRule extends Omit<ForeignKey, "parent"> {
  readonly kind: "foreign key";
  readonly parent: Place;
}

/** Both names are as the option `table` has them. */
export interface Place {
  readonly table: string;
  /** The table that has the new rows now, which can be a draft. */
  readonly current: string;
}

/** Marks a foreign key that `replace` may lift while it changes both tables. Tables store it, so it never changes. */
export const keyMark = "copied by Conveyor";

/** The rules of the plan, with the names that the columns have at the target. */
export function rulesOf({ definition, created }: CopiedTable): Rule[] {
  const { nameOf } = created!;
  return planTable(definition, copyPurpose).rules.map((rule) => {
    if (rule.kind === "index") {
      const parts = rule.parts.map((it) => ({
        ...it,
        column: nameOf(it.column),
      }));
      return { ...rule, parts };
    }
    const name = nameOf(rule.name);
    return { ...rule, name, column: { ...rule.column, name } };
  });
}

/**
 * An index or a key keeps its name, so that later migrations find it. `taken` has the names in lower case that it
 * competes with, and gets the new one. A name that is taken, or is that of a column, begins with its table's.
 */
export function freeName(
  table: string,
  rule: Rule,
  taken?: Set<string>,
): string {
  const isOwn = rule.name !== "" &&
    !(taken && rule.name === columnsOf(rule)[0]);
  const name = ruleNames(table, rule, isOwn, copyPurpose).map(
    ({ stem, suffix }) => {
      const room = new Uint8Array(ruleNameBytesMax - suffix.length);
      const { read } = new TextEncoder().encodeInto(stem, room);
      return stem.slice(0, read) + suffix;
    },
  ).find((it) => !taken?.has(it.toLowerCase()))!;
  taken?.add(name.toLowerCase());
  return name;
}

/** The names that a rule can get, without end. The best is first. With `isOwn`, that is its name at the source. */
export function* ruleNames(
  table: string,
  rule: Rule,
  isOwn: boolean,
  { namesByColumns }: Purpose,
): Generator<{ readonly stem: string; readonly suffix: string }> {
  if (isOwn) yield { stem: rule.name, suffix: "" };
  const ending = rule.kind !== "index" ? "fkey" : rule.isUnique ? "key" : "idx";
  const words = namesByColumns && !isOwn
    ? [...columnsOf(rule), ending]
    : [rule.name];
  const stem = [table, ...words].join("_");
  yield { stem, suffix: "" };
  for (let count = 2;; count++) yield { stem, suffix: `_${count}` };
}

export function columnsOf(rule: Rule): readonly string[] {
  if ("column" in rule) return [rule.column.name];
  return rule.kind === "index"
    ? rule.parts.map(({ column }) => column)
    : rule.columns;
}

/** With `isCut`, the index has only the start of the value. */
export function partSql(
  { prefix, isDescending }: IndexPart,
  column: string,
  isCut: boolean | undefined,
): string {
  return (isCut ? `substr(${column}, 1, ${prefix})` : column) +
    (isDescending ? " DESC" : "");
}

/** All names are quoted. */
export function indexSql(
  table: string,
  name: string,
  isUnique: boolean,
  parts: readonly string[],
): string {
  const kind = isUnique ? "UNIQUE INDEX" : "INDEX";
  return `CREATE ${kind} ${name} ON ${table} (${parts.join(", ")})`;
}

export function keySql(
  { name, columns, referenced, actions, deferral }: KeyRule,
  parent: string,
  quoted: (name: string) => string = identifier,
): string {
  const [own, others] = [columns, referenced]
    .map((names) => names.map((it) => quoted(it)).join(", "));
  return [
    `CONSTRAINT ${quoted(name)} FOREIGN KEY (${own})`,
    `REFERENCES ${parent} (${others})`,
    actions,
    deferral && `DEFERRABLE INITIALLY ${deferral}`,
  ].filter(Boolean).join(" ");
}
