/**
 * Recognizes the statements that a mirror can follow without a copy: renames, dropped columns, and new columns
 * with a plain default. It is no parser. Any other statement about a table costs a copy of it.
 */
import type { TableName } from "../../shared/contract/contract.ts";
import { mysqlFillCharsMax } from "../limits.ts";
import { name, start, table, type Words } from "./words.ts";

export interface Alteration {
  /** The tables whose rows may have changed. */
  readonly rewritten: readonly TableName[];
  /** All its tables are gone. */
  readonly droppedSchema?: string;
  /** Has the tables that `DROP TABLE` names. */
  readonly dropped?: readonly TableName[];
  /** True if a partition has moved between the rewritten tables. */
  readonly movesPartition?: true;
  readonly table?: TableName;
  /** They happen at once, so each `from` is a name from before the statement. */
  readonly columns: readonly ColumnChange[];
  /** They happen in this order. */
  readonly moves: readonly (readonly [from: TableName, to: TableName])[];
}

/** A new column has no `from`, and a dropped one has no `to`. Old rows have `fill` in a new column, or NULL. */
export interface ColumnChange {
  readonly from?: string;
  readonly to?: string;
  readonly fill?: string;
  /** True for a new `tinyint(1)`. */
  readonly isFlag?: true;
}

const wait = String.raw`(?:wait \d+ |nowait )?`;
const rule =
  "(?:index|key|unique|fulltext|spatial|foreign|check|constraint(?!.* primary ))";

const keepsRows = start(
  "(?:analyze|optimize|grant|revoke|flush|rename user|create (?:table|database|schema)|" +
    "(?:create(?: or replace)?|alter|drop) (?:temporary|definer|algorithm|view|trigger|procedure|function|event|user|role|unique|fulltext|spatial|index)|" +
    "alter (?:database|schema)) ",
);
const dropsSchema = start(
  `(?:drop|create or replace) (?:database|schema) (?:if exists )?(${name})`,
);
const renamesTables = start("rename tables? (?:if exists )?(.*)");
const move = start(`${table}${wait}to ${table}$`);
const altersTable = start(
  `alter (?:online )?table (?:if exists )?${table}${wait}(.*)`,
);
const clauses = {
  harmless: start(
    `(?:(?:add|drop|alter|rename) ${rule}|algorithm|lock|comment|auto_increment|force|(?:en|dis)able keys|add partition|` +
      `alter (?:column )?${name}(?:set|drop)|engine (?:= )?innodb) (?!.*partition by)`,
  ),
  renameColumn: start(`rename column (?:if exists )?(${name})to (${name})$`),
  renameTable: start(`rename (?:to |as |= )?${table}$`),
  change: start(`change (?:column )?(?:if exists )?(${name})(${name})`),
  drop: start(`drop (?:column )?(?:if exists )?(${name})$`),
  add: start(
    `add (?:column )?(?!(?:column|if|primary|partition|period|system|constraint) )(${name})(.*)`,
  ),
};
const plainColumn = start(
  String
    .raw`(?!serial )(\w+) (?:\( [^()]*\) )?(?:(?:unsigned|signed|first|(?:in)?visible|(?:not )?null) |` +
    `(?:default(?: -)?|comment|after|collate|charset|character set) (?!binary )${name})*$`,
);
const flagType = start(String.raw`(?:bool|boolean|tinyint \( 1 \)) `);
const integers = /^(tiny|small|medium|big)?int$|^(integer|bool|boolean)$/i;

export function alterationOf(words: Words): Alteration {
  const { text } = words;
  const none = { rewritten: [], columns: [], moves: [] };
  if (keepsRows.test(text)) return none;
  const [, schema] = dropsSchema.exec(text) ?? [];
  if (schema) return { ...none, droppedSchema: words.name(schema) };
  const moves = renamesTables.exec(text)?.[1]?.split(", ").map((it) =>
    move.exec(it)
  );
  if (moves?.every(Boolean)) {
    return {
      ...none,
      moves: moves.map((it) => [words.table(it![1]!), words.table(it![2]!)]),
    };
  }
  if (/^drop tables? /i.test(text)) {
    return { ...none, rewritten: words.tables, dropped: words.tables };
  }
  const [, target, rest] = altersTable.exec(text) ?? [];
  return target
    ? altered(words, words.table(target), rest!)
    : { ...none, rewritten: words.tables };
}

function altered(words: Words, table: TableName, text: string): Alteration {
  const rewritten: TableName[] = [], columns: ColumnChange[] = [];
  const moves: [TableName, TableName][] = [];
  for (const clause of clausesOf(text)) {
    const [kind, pattern] =
      Object.entries(clauses).find(([, it]) => it.test(clause)) ?? [];
    const [, first = "", second = ""] = pattern?.exec(clause) ?? [];
    if (kind === "renameTable") moves.push([table, words.table(first)]);
    else if (kind === "drop") columns.push({ from: words.name(first) });
    else if (kind === "renameColumn" || kind === "change") {
      columns.push({ from: words.name(first), to: words.name(second) });
      if (kind === "change") rewritten.push(table);
    } else if (kind === "add") {
      const fill = fillOf(words, second);
      columns.push({
        to: words.name(first),
        ...typeof fill === "string" && { fill },
        ...flagType.test(second) && { isFlag: true },
      });
      if (fill === undefined) rewritten.push(table);
    } else if (!kind) {
      // A partition can move to another table.
      rewritten.push(
        .../ table /i.test(clause) ? words.tables : [table],
      );
    }
  }
  const movesPartition = /^(exchange|convert) (partition|table) /i.test(text);
  return {
    rewritten,
    table,
    columns,
    moves,
    ...movesPartition && { movesPartition },
  };
}

/** The value that old rows get. Undefined if only the server knows it. */
function fillOf(words: Words, definition: string): string | null | undefined {
  const [, type] = plainColumn.exec(definition) ?? [];
  if (!type) return undefined;
  const [, sign = "", given = "null"] =
    / default (?:(-) )?(\S+)/i.exec(definition) ?? [];
  if (/^null$/i.test(given)) {
    // A timestamp can get a default without asking.
    return / not null |^timestamp (?!.*null )/i.test(definition)
      ? undefined
      : null;
  }
  const value = sign + words.token(given);
  if (integers.test(type)) {
    const digits = value.replace(/^false$/i, "0").replace(/^true$/i, "1");
    return /^'?(0|-?[1-9]\d*)'?$/.exec(digits)?.[1];
  }
  const isLabel = /^enum$/i.test(type) &&
    /\(.*\)/.exec(definition)![0].split(" ").some((it) =>
      words.token(it) === value
    );
  return (isLabel || /^varchar$/i.test(type)) &&
      value.length <= mysqlFillCharsMax
    ? /^'([ -&(-[\]-~]*)(?<! )'$/.exec(value)?.[1]
    : undefined;
}

/** Splits at the commas outside of parentheses. */
function clausesOf(text: string): string[] {
  const all = [""];
  let depth = 0;
  for (const word of text.split(" ").slice(0, -1)) {
    depth += word === "(" ? 1 : word === ")" ? -1 : 0;
    if (word === "," && depth === 0) all.push("");
    else all[all.length - 1] += `${word} `;
  }
  return all;
}
