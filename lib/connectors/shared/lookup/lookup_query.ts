// Pure: no I/O, no clock, no randomness.
/** Finds the parameters `$1`, `$2`, … in the query of a lookup or a source, which is SQL of PostgreSQL or SQLite. */

/** The parts of SQL in which `$1` is no parameter, and then a parameter or the end of the statement. */
const token = new RegExp(
  [
    String.raw`--[^\n]*`,
    String.raw`/\*.*?\*/`,
    String.raw`e'(?:[^'\\]|\\.|'')*'`,
    `'[^']*'`,
    `"[^"]*"`,
    String.raw`\$(?<tag>[a-z_]\w*|)\$.*?\$\k<tag>\$`,
    String.raw`[a-z_\x80-\uffff][\w$\x80-\uffff]*`,
    String.raw`\$(?<number>\d+)`,
    ";",
  ].join("|"),
  "gis",
);

/** The query in brackets, with `textOf` in the place of each parameter. */
export function subquery(query: string, textOf: (n: number) => string): string {
  const inner = query.replace(
    token,
    (text, _tag, number) =>
      number ? textOf(Number(number)) : text === ";" ? " " : text,
  );
  // The last line can be a comment.
  return `(${inner}\n)`;
}

/** The numbers of the parameters, in order. */
export function parametersIn(query: string): readonly number[] {
  const numbers = new Set<number>();
  subquery(query, (n) => `${numbers.add(n)}`);
  return [...numbers].sort((a, b) => a - b);
}

/** True if the text is one statement that begins as a `select` does. It can end with a semicolon. */
export function isOneSelect(query: string): boolean {
  const bare = query.replace(
    token,
    (text) =>
      /^(--|\/\*)/.test(text)
        ? " "
        : text === ";"
        ? text
        : text.replaceAll(";", ""),
  );
  return /^[\s(]*(select|with|values|table)\b[^;]*[;\s]*$/i.test(bare);
}
