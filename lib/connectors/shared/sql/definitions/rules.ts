/** The rules that a copied table gets after its rows, and the SQL that the databases write alike for them. */
import type {
  DefinedColumn,
  ForeignKey,
  Index,
  IndexPart,
} from "../../contract/table_definition.ts";
import { identifier } from "../clauses.ts";
import type { CopiedTable } from "./copied_table.ts";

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
  readonly parent: TargetNames;
}

/** Both names are as the option `table` has them. */
export interface TargetNames {
  readonly table: string;
  /** The table that has the new rows now, which can be a draft. */
  readonly current: string;
}

/** Marks a foreign key that `replace` may lift while it changes both tables. Tables store it, so it never changes. */
export const keyMark = "copied by Conveyor";

/** The rules of the plan, with the names that the columns have at the target. */
export function rulesOf({ definition, created }: CopiedTable): Rule[] {
  const { nameOf } = created!;
  return definition.rules.map((rule) => {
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

/** Says why the stored rows refuse a rule. It only reads, whereas a trial of the rule would lock the table. */
export async function violationOf(
  rules: readonly Rule[],
  table: string,
  select: (sql: string) => PromiseLike<readonly unknown[]>,
  quoted: (name: string) => string = identifier,
  tableSql: (table: string) => string = String,
): Promise<string | undefined> {
  const finds = async (test: string) =>
    (await select(
      `select 1 from ${tableSql(table)} as child where ${test} limit 1`,
    )).length > 0;
  for (const rule of rules) {
    const own = columnsOf(rule).map((it) => `child.${quoted(it)}`);
    const isFilled = own.map((it) => `${it} is not null`).join(" and ");
    if (rule.kind === "not null") {
      if (await finds(`${own} is null`)) return "a row has NULL";
    } else if (rule.kind === "index" && rule.isUnique) {
      const test = `${isFilled} group by ${own} having count(*) > 1`;
      if (await finds(test)) return "two rows have the same value";
    } else if (rule.kind === "foreign key") {
      const parent = tableSql(rule.parent.current);
      const others = rule.referenced.map((it) => `parent.${quoted(it)}`);
      const test =
        `${isFilled} and not exists (select 1 from ${parent} as parent where (${others}) = (${own}))`;
      if (await finds(test)) {
        return "a row refers to a row that the parent lacks";
      }
    }
  }
}
