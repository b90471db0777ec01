/** Finds what a statement does to rows, by patterns of words. It knows no grammar. */
import type { TableName } from "../../shared/contract/contract.ts";
import { name, start, table, type Words } from "./words.ts";

const modifiers =
  "(?:(?:low_priority|high_priority|delayed|quick|ignore|into) )*";
const createTable = "create (?:or replace )?table (?:if not exists )?";
const truncates = start(`truncate (?:table )?${table}`);
const defines = start(
  `(?:${createTable}|alter (?:online |ignore )*table (?:if exists )?)${table}(?:(?:\\( )?like ${table})?`,
);
/** With events of rows, the server logs the columns of a new table in place of its query. */
const changes = start(
  `(?:insert|replace|update|delete|load|with|select|do|call|${createTable}.* select) `,
);
const fillsOne = start(
  `(?:(?:insert|replace) ${modifiers}|load .*? into table |${createTable})${table}`,
);
const changesList = start(
  `(?:update ${modifiers}([^(]*? )set |delete [^(]*?(?<= )from ([^(]*? )(?:where |order |limit |$))`,
);

export function truncatedBy(words: Words): TableName | undefined {
  const [, target] = truncates.exec(words.text) ?? [];
  return target ? words.table(target) : undefined;
}

/** The table that is created or altered, and the table that it is created like. */
export function definedBy(words: Words): TableName[] {
  return defines.exec(words.text)?.slice(1).flatMap((it) =>
    it ? words.table(it) : []
  ) ?? [];
}

/** A change that has no events of rows. */
export interface Change {
  /** Empty if they are not known. */
  readonly targets: readonly TableName[];
  /** The SQL of each name before a parenthesis. */
  readonly calls: readonly string[];
}

export function changeOf(words: Words): Change | undefined {
  const { text } = words;
  if (!changes.test(text)) return undefined;
  const [head = "", one] = fillsOne.exec(text) ?? [];
  const list = one ?? changesList.exec(text)?.slice(1).join("") ?? "";
  const calls = words.find(`(?!value )${table}\\(`, text.slice(head.length))
    .map(([, it]) =>
      it!.split(". ").map((part) => words.token(part)).join(".")
    );
  return {
    targets: words.find(`(?:^|, |(?:straight_)?join |using )${table}`, list)
      .map(([, it]) => words.table(it!)),
    calls: [...new Set(calls)],
  };
}

/** True if a table can lose or gain rows by this statement of DDL. */
export function movesRows({ text }: Words): boolean {
  return /^(rename|drop|create or replace) tables? |^alter .* ((truncate|drop|exchange|convert) partition|(import|discard) tablespace|rename (?!(column|index|key) ))/i
    .test(text);
}

/** A foreign key that changes the rows of its table. */
export interface Cascade {
  readonly parent: TableName;
  /** The columns of its table and those of the parent, in lower case. `SHOW CREATE TABLE` always has both. */
  readonly columns: readonly string[];
  readonly referenced: readonly string[];
  readonly onDelete: Action | undefined;
  readonly onUpdate: Action | undefined;
}

type Action = "cascade" | "set null";

export function cascadesIn(words: Words): Cascade[] {
  const list = String.raw`(?:\( ([^()]*)\) )?`;
  const namesIn = (text?: string): string[] =>
    text?.split(", ").map((it) => words.name(it).toLowerCase()) ?? [];
  return words.find(`${list}references ${table}${list}((?:${name})*)`)
    .flatMap(([, columns, parent, referenced, rules]) => {
      const [onDelete, onUpdate] = ["delete", "update"].map((verb) =>
        new RegExp(`on ${verb} (cascade|set null) `)
          .exec(rules!.toLowerCase())?.[1] as Action | undefined
      );
      if (!onDelete && !onUpdate) return [];
      return {
        parent: words.table(parent!),
        ...{ columns: namesIn(columns), referenced: namesIn(referenced) },
        ...{ onDelete, onUpdate },
      };
    });
}
