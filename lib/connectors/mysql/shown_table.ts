/**
 * Takes the text of SHOW CREATE TABLE apart. It has one line for each column, index and constraint. The catalog
 * of MariaDB would hide constraints from a user who may only read.
 */
import type { TableName } from "../shared/contract/contract.ts";
import type { ForeignKey, Index } from "../shared/contract/table_definition.ts";
import { table, Words } from "./binlog/words.ts";
import { isDate } from "./changed_values.ts";
import { type Connection, quoted } from "./connection.ts";

export interface Definition extends TableName {
  readonly columns: readonly Column[];
  readonly indexes: readonly Index[];
  readonly keys: readonly ForeignKey[];
  readonly checks: readonly Check[];
  /** The next number of AUTO_INCREMENT. */
  readonly next: string;
  /** Empty without one, as for a column. */
  readonly comment: string;
}

export interface Column {
  readonly name: string;
  /** Its first word, such as `varchar`. */
  readonly type: string;
  /** The length of a text, or the digits of a time. */
  readonly size: number;
  readonly isRequired: boolean;
  readonly isCounter: boolean;
  readonly isGenerated: boolean;
  readonly hasUpdateTime: boolean;
  readonly ignoresCase: boolean;
  readonly isZeroFilled: boolean;
  readonly isInvisible: boolean;
  readonly default: Default | undefined;
  readonly comment: string;
}

/** "unknown" is an expression, or a value that the server does not show exactly. */
export type Default =
  | { readonly text: string }
  | Uint8Array
  | "now"
  | "unknown";

export interface Check {
  readonly name: string;
  readonly columns: readonly string[];
  /** True for the check that makes a text MariaDB's type `json`. */
  readonly isJson: boolean;
}

const keyLine = new RegExp(
  String
    .raw`^CONSTRAINT (#\d+) FOREIGN KEY \( (.*?)\) REFERENCES ${table}\( (.*?)\) ((?:\w+ )*)`,
);
const defaultClause =
  / DEFAULT (.*?) (?:ON UPDATE |COMMENT |CHECK |INVISIBLE |COLUMN_FORMAT |STORAGE |NOT SECONDARY |,? ?$)/;
const escapes: Record<string, string> = {
  0: "\0",
  n: "\n",
  r: "\r",
  Z: "\x1a",
};

/** A source sends NULL for a zero date, so NULL also takes its place as a default. */
export function hasZeroDefault(column: Column): boolean {
  const given = column.default;
  return isDate(column) && typeof given === "object" && "text" in given &&
    /^0000|-00/.test(given.text);
}

/** The connection must take scripts. */
export async function shownTables(
  db: Connection,
  names: readonly TableName[],
): Promise<readonly string[]> {
  const [, ...texts] = await db.lists<[[string, string]]>([
    "set sql_quote_show_create = 1",
    ...names.map((it) => `show create table ${quoted(it.schema, it.name)}`),
  ].join(";"));
  return texts.map(([[, text]]) => text);
}

export function definitionOf(
  { schema, name }: TableName,
  text: string,
  isMariaDb: boolean,
): Definition {
  const lines = text.split("\n").map((line) => new Words(line, schema));
  const starting = (start: RegExp) => lines.filter((it) => start.test(it.text));
  const end = starting(/^\)/)[0]!, options = end.text;
  return {
    schema,
    name,
    columns: starting(/^#/).map((it) => columnOf(it, options, isMariaDb)),
    indexes: starting(/^(\w+ )?KEY |^VECTOR /).map(indexOf),
    keys: starting(keyLine).map(keyOf),
    checks: starting(/ CHECK \((?!.* NOT ENFORCED )/).map(checkOf),
    next: / AUTO_INCREMENT = (\d+)/.exec(options)?.[1] ?? "1",
    comment: commentOf(end),
  };
}

function columnOf(words: Words, options: string, isMariaDb: boolean): Column {
  const { text } = words, [name, type, , size] = text.split(" ");
  const isRequired = text.includes(" NOT NULL ");
  const collation = / (CHARACTER SET|COLLATE) /.test(text) ? text : options;
  const isText = /(char|text)$/.test(type!);
  // A required enum has its first label as a default.
  const given = defaultClause.exec(text)?.[1] ??
    (isRequired && type === "enum" ? size! : "NULL");
  return {
    name: words.name(name!),
    type: type!,
    size: Number(size) || 0,
    isRequired,
    isCounter: text.includes(" AUTO_INCREMENT "),
    isGenerated: text.includes(" GENERATED ALWAYS "),
    hasUpdateTime: text.includes(" ON UPDATE "),
    ignoresCase: isText && !/\w_(bin|cs|ks) |= binary /.test(collation),
    isZeroFilled: text.includes(" zerofill "),
    isInvisible: text.includes(" INVISIBLE "),
    default: defaultOf(words, given, isMariaDb),
    comment: commentOf(words),
  };
}

function commentOf(words: Words): string {
  const [, word] = / COMMENT (?:= )?(#\d+)/.exec(words.text) ?? [];
  return word ? textOf(words, word) : "";
}

function textOf(words: Words, word: string): string {
  return words.token(word).slice(1, -1)
    .replace(/''|\\(.)/gs, (_, char = "'") => escapes[char] ?? char);
}

function defaultOf(
  words: Words,
  clause: string,
  isMariaDb: boolean,
): Default | undefined {
  // MySQL takes the default of a long text only in parentheses.
  const [, inner] = /^\( (?:_\w+ )?(.*) \)$/.exec(clause) ?? [];
  const given = inner ?? clause, joined = given.replaceAll(" ", "");
  if (given === "NULL") return undefined;
  if (/^(current_timestamp|now)(\(\d?\))?$/i.test(joined)) return "now";
  if (/^-?\d+(\.\d+)?(e-?\d+)?$/.test(joined)) return { text: joined };
  if (/^0x(\w\w)+$/.test(given)) return Uint8Array.fromHex(given.slice(2));
  const [, form, word] = /^([bx]?)(#\d+)$/.exec(joined) ?? [];
  if (!word || words.token(word)[0] !== "'") return "unknown";
  const text = textOf(words, word);
  if (form === "b") return { text: `${BigInt(`0b${text}`)}` };
  if (form === "x") return Uint8Array.fromHex(text);
  // MariaDB prints a question mark for an emoji, and MySQL encodes the text of an expression twice.
  const doubtful = isMariaDb ? /[?\ufffd]/ : inner && /\P{ASCII}/u;
  return doubtful && doubtful.test(text) ? "unknown" : { text };
}

function indexOf(words: Words): Index {
  const { text } = words, [kind] = text.split(" ");
  const [, name = "PRIMARY", list] = /(?:(#\d+) )?\( (.*)\)/.exec(text)!;
  const parts = list!.split(", ").map((it) =>
    /^(#\d+) (?:\( (\d+) \) )?(DESC )?$/.exec(it)
  );
  return {
    name: words.name(name),
    isUnique: kind === "UNIQUE" || kind === "PRIMARY",
    isPlain: /^(PRIMARY|UNIQUE|KEY)$/.test(kind!) && !parts.includes(null),
    parts: parts.filter((it) => it !== null).map((
      [, column, prefix, desc],
    ) => ({
      column: words.name(column!),
      prefix: Number(prefix ?? 0),
      isDescending: Boolean(desc),
    })),
  };
}

function keyOf(words: Words): ForeignKey {
  const [, name, columns, parent, referenced, actions] = keyLine.exec(
    words.text,
  )!;
  return {
    name: words.name(name!),
    columns: namesIn(words, columns!),
    parent: words.table(parent!),
    referenced: namesIn(words, referenced!),
    actions: actions!.trim(),
  };
}

/** MariaDB prints the check of one column in that column's line. */
function checkOf(words: Words): Check {
  const [head, condition] = words.text.split(" CHECK ");
  return {
    name: namesIn(words, head!)[0]!,
    columns: [...new Set(namesIn(words, condition!))],
    isJson: head![0] === "#" && /^\( json_valid \( #\d+ \) \)/.test(condition!),
  };
}

function namesIn(words: Words, text: string): string[] {
  return text.split(" ").filter((it) => it && words.token(it)[0] === "`")
    .map((it) => words.name(it));
}
