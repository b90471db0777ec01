// Pure
/** Finds the parts of statements that PostgreSQL has printed. Quoted names and texts never count as syntax. */

/** A name as pg_dump prints it, for a regular expression. */
export const namePattern = String.raw`(?:"(?:[^"]|"")*"|[^\s".,();]+)`;
/** A name with its schema. */
export const pathPattern = String.raw`${namePattern}\.${namePattern}`;

const quoted = /'[^']*'|"[^"]*"|(?<![\w$])(\$\w*\$)[^]*?\1|--.*/g;

/** The text with "_" for each character in quotes or in a comment. The positions stay. */
export function unquoted(text: string): string {
  return text.replace(quoted, (found) => "_".repeat(found.length));
}

/** Like `unquoted`, and it also hides what is in parentheses and brackets. */
export function topLevel(text: string): string {
  let depth = 0;
  return unquoted(text).replace(/[()[\]]|[^()[\]]+/g, (piece) => {
    if (")]".includes(piece)) depth--;
    const shown = depth === 0 ? piece : "_".repeat(piece.length);
    if ("([".includes(piece)) depth++;
    return shown;
  });
}

/** Cuts the text at each match on its top level. The pieces are trimmed, and none is empty. */
export function split(text: string, separator: RegExp): string[] {
  const pieces: string[] = [];
  let start = 0;
  for (const { index, 0: found } of topLevel(text).matchAll(separator)) {
    pieces.push(text.slice(start, index));
    start = index + found.length;
  }
  return [...pieces, text.slice(start)].map((piece) => piece.trim())
    .filter(Boolean);
}

/** The statements, without their semicolons. */
export function statementsOf(text: string): string[] {
  return split(text, /;/g);
}

/** The groups of a match on the top level, with their real text. The pattern needs the flag `d`. */
export function groupsOf(
  text: string,
  pattern: RegExp,
): (string | undefined)[] {
  const spans = pattern.exec(topLevel(text))?.indices?.slice(1) ?? [];
  return spans.map((span) => span && text.slice(...span));
}

export function quotedName(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}

/** The name that a name in SQL stands for. */
export function plainName(name: string): string {
  return name.startsWith('"') ? name.slice(1, -1).replaceAll('""', '"') : name;
}

/**
 * The server reads some forms that it prints as other expressions: `x IN ('a', 'b')` on a varchar, BETWEEN
 * before AND, and `EXTRACT('YEAR' …)`. With these additions it reads the original ones, so both dumps stay equal.
 */
export function restorable(text: string): string {
  const bare = unquoted(text), additions: [at: number, text: string][] = [];
  const lists = /\(ARRAY\[(?:_+::([a-z ]+)(?:, )?)+\](?=\)::text\[\])/g;
  for (const { index, 0: list, 1: type } of bare.matchAll(lists)) {
    additions.push([index + list.length, `::${type}[]`]);
  }
  for (const { index, 0: field } of bare.matchAll(/(?<=EXTRACT\()[A-Z]\w*/g)) {
    additions.push([index, "'"], [index + field.length, "'"]);
  }
  const open: { start: number; operator?: string }[] = [];
  for (const { index, 0: sign } of bare.matchAll(/[()]| (AND|OR) /g)) {
    if (sign === "(") open.push({ start: index });
    else if (sign === ")") {
      const { start = 0, operator } = open.pop() ?? {};
      const isNested = operator && bare[start - 1] === "(" &&
        bare.startsWith(operator, index + 1);
      if (isNested) additions.push([index + 1, "::boolean"]);
    } else if (open.length > 0) open.at(-1)!.operator = sign;
  }
  return additions.sort(([a], [b]) => b - a).reduce(
    (result, [at, added]) =>
      `${result.slice(0, at)}${added}${result.slice(at)}`,
    text,
  );
}

/** A name without its schema. */
export function lastName(name: string): string {
  return split(name, /\./g).at(-1)!;
}

export function schemaName(name: string): string {
  return split(name, /\./g)[0]!;
}
