// Pure: no I/O, no clock, no randomness.
/**
 * Makes the CREATE statements of a draft from those of its table. Only their text has the checks, the
 * collations and the marks of columns, and SQLite has no LIKE.
 */

/** A quoted name, a text, or a comment. */
const opaque =
  /"(?:[^"]|"")*"|'(?:[^']|'')*'|`(?:[^`]|``)*`|\[[^\]]*\]|--.*|\/\*[^]*?\*\//g;
const name = String.raw`(?:"+|[^\s"(),]+)`;
/** The name of the table before a column, in an expression. */
const qualifier = /(?:"+|(?<![\w.])[a-z_]\w*)\s*\.(?=\s*["a-z_])/gi;
const foreignKey = new RegExp(
  String
    .raw`(?:\bforeign\s+key\s*\([^)]*\)\s*)?\breferences\b\s*${name}(?:\s*\([^)]*\))?` +
    String
      .raw`(?:\s*(?:on\s+\w+\s+(?:set\s+\w+|no\s+action|\w+)|match\b\s*${name}))*` +
    String.raw`(?:\s*(?:not\s+)?deferrable(?:\s+initially\s+\w+)?)?`,
  "gi",
);

/**
 * The draft has no foreign keys, because their actions would delete its rows. `idColumn` is the place of an
 * INTEGER PRIMARY KEY, which in the draft stays NULL if a record has no id.
 */
export function draftTableSql(
  tableSql: string,
  draft: string,
  idColumn = -1,
): string {
  const { definitions, end } = partsOf(tableSql);
  const own = definitions.map((definition, n) => {
    const plain = replaced(
      replaced(definition, qualifier, ""),
      foreignKey,
      " check (1) ",
    );
    if (idColumn < 0) return plain;
    const unique = replaced(
      replaced(plain, /\bprimary\s+key(\s+asc\b)?/gi, "unique"),
      /\bautoincrement\b/gi,
      "",
    );
    return n === idColumn
      ? replaced(unique, /(?<!\bis\s+)\bnot\s+null\b/gi, "null")
      : unique;
  });
  return `create table ${draft} (${own.join(",")})${end}`;
}

export function draftIndexSql(
  indexSql: string,
  index: string,
  draft: string,
): string {
  const rest = indexSql.slice(masked(indexSql).indexOf("("));
  return `create unique index ${index} on ${draft} ${
    replaced(rest, qualifier, "")
  }`;
}

/** The text of each column and constraint of a table. The columns come first. */
export function definitionsOf(tableSql: string): readonly string[] {
  return partsOf(tableSql).definitions;
}

/** True if a constraint drops or replaces a row in place of an error. */
export function resolvesConflicts(tableSql: string): boolean {
  return /\bon\s+conflict\b/i.test(masked(tableSql));
}

/** `head` and `end` stand outside of the brackets around the definitions. */
export function partsOf(
  tableSql: string,
): { head: string; definitions: string[]; end: string } {
  const definitions: string[] = [];
  let depth = 0, start = 0;
  for (const { 0: sign, index } of masked(tableSql).matchAll(/[(),]/g)) {
    if (depth === 1 && sign !== "(") {
      definitions.push(tableSql.slice(start, index));
    }
    if (depth === (sign === "(" ? 0 : 1)) start = index + 1;
    depth += sign === "(" ? 1 : sign === ")" ? -1 : 0;
  }
  const head = tableSql.slice(0, masked(tableSql).indexOf("("));
  return { head, definitions, end: tableSql.slice(start) };
}

/** The same text with spaces for each comment, and with quotes for each quoted name or text. */
export function masked(sql: string): string {
  return sql.replace(
    opaque,
    (part) => (/^[-/]/.test(part) ? " " : '"').repeat(part.length),
  );
}

/** Replaces only what is outside of quotes and comments. */
export function replaced(sql: string, pattern: RegExp, text: string): string {
  return [...masked(sql).matchAll(pattern)].reduceRight(
    (sql, { 0: found, index }) =>
      sql.slice(0, index) + text + sql.slice(index + found.length),
    sql,
  );
}
