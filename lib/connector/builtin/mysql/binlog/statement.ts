/** Finds the tables that a statement may be about. It knows words and quotes, and no grammar. */
import type { TableName } from "../../../contract.ts";
import type { Statement } from "./events.ts";

/** The server runs what is in a comment that starts with `!`, so only its start counts as a comment. */
const token =
  /\/\*M?!\d*|\/\*.*?\*\/|(?:--\s|#)[^\n]*|'[^'\\]*(?:\\.[^'\\]*)*'|`((?:[^`]|``)*)`|"((?:[^"]|"")*)"|([\w$\u0080-\uffff]+)|(\.)/gs;
const changeVerb = /^(INSERT|REPLACE|UPDATE|DELETE|LOAD|WITH|SELECT|DO|CALL)$/;
const modifier = /^(LOW_PRIORITY|HIGH_PRIORITY|DELAYED|IGNORE|INTO|TABLE)$/;

interface Name extends TableName {
  /** In upper case. Empty if the name has quotes or a database. */
  readonly keyword: string;
}

/** Each word that could be a table. A word without a database is in that of the session. */
export function namesIn(statement: Statement): TableName[] {
  return [...wordsOf(statement)].map(({ schema, name }) => ({ schema, name }));
}

/** The first word, such as `ALTER`. */
export function verbOf(statement: Statement): string {
  const [first] = wordsOf(statement);
  return first?.keyword ?? "";
}

export function truncatedBy(statement: Statement): TableName | undefined {
  return verbOf(statement) === "TRUNCATE" ? targetOf(statement) : undefined;
}

/** The tables whose rows a statement may change without events of rows. Undefined for other statements. */
export function changedBy(statement: Statement): TableName[] | undefined {
  const verb = verbOf(statement);
  if (verb === "INSERT" || verb === "REPLACE") {
    return [targetOf(statement) ?? []].flat();
  }
  if (changeVerb.test(verb)) return namesIn(statement);
  const words = wordsOf(statement).map(({ keyword }) => keyword).toArray();
  // With rows, the server logs the columns in place of the query.
  const fills = /^CREATE (OR REPLACE )?TABLE .* SELECT /.test(words.join(" "));
  return fills ? namesIn(statement) : undefined;
}

/** True if a table can lose or gain rows by this statement of DDL. */
export function movesRows(statement: Statement): boolean {
  const words = wordsOf(statement).map(({ keyword }) => keyword).toArray();
  return /^(RENAME|DROP|CREATE OR REPLACE) TABLES? |^ALTER .* ((TRUNCATE|DROP|EXCHANGE|CONVERT) PARTITION|(IMPORT|DISCARD) TABLESPACE|RENAME (?!COLUMN|INDEX|KEY))/
    .test(`${words.join(" ")} `);
}

/** True if the statement makes a foreign key that changes rows by itself. */
export function addsCascade(statement: Statement): boolean {
  const words = wordsOf(statement).map(({ keyword }) => keyword).toArray();
  return /^(CREATE|ALTER) .* ON (DELETE|UPDATE) (CASCADE|SET NULL)/
    .test(words.join(" "));
}

function targetOf(statement: Statement): TableName | undefined {
  const word = wordsOf(statement).drop(1)
    .find(({ keyword }) => !modifier.test(keyword));
  return word && { schema: word.schema, name: word.name };
}

/** Omits the start of MariaDB's `SET STATEMENT ... FOR`. */
function* wordsOf(statement: Statement): Generator<Name> {
  let skips = false, count = 0;
  for (const word of allWordsOf(statement)) {
    if (count++ === 0 && word.keyword === "SET") skips = true;
    if (!skips) yield word;
    else if (word.keyword === "FOR") skips = false;
  }
}

function* allWordsOf({ sql, database }: Statement): Generator<Name> {
  let last: Name | undefined, isQualified = false;
  for (const [, ticked, quoted, plain, dot] of sql.matchAll(token)) {
    const name = ticked?.replaceAll("``", "`") ??
      quoted?.replaceAll('""', '"') ?? plain;
    if (dot) isQualified = true;
    if (name === undefined) continue;
    if (last && isQualified) {
      // In `database.table.column`, the first two parts name the table.
      if (last.schema !== database) yield last;
      last = { schema: last.name, name, keyword: "" };
    } else {
      if (last) yield last;
      last = { schema: database, name, keyword: plain?.toUpperCase() ?? "" };
    }
    isQualified = false;
  }
  if (last) yield last;
}
