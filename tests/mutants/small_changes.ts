/** Finds the small changes that can be made to a source file without a parser: each alters one line. */

export interface SmallChange {
  readonly file: string;
  /** Counted from 1. */
  readonly line: number;
  readonly from: string;
  readonly to: string;
}

const swaps: readonly (readonly [RegExp, string])[] = [
  [/ === /g, " !== "],
  [/ !== /g, " === "],
  [/ &&(?= |$)/g, " ||"],
  [/ \|\|(?= |$)/g, " &&"],
  [/ < /g, " <= "],
  [/ <= /g, " < "],
  [/ > /g, " >= "],
  [/ >= /g, " > "],
  [/(?<=[ (])!(?=[\w(])/g, ""],
  [/\btrue\b/g, "false"],
  [/\bfalse\b/g, "true"],
  [/\.some\(/g, ".every("],
  [/\.every\(/g, ".some("],
  [/ [+-] 1\b/g, ""],
];

/** A call, an assignment, or an `if` or a `for` without a block. */
const statement =
  /^ {2,}(if \(|for \(|(?!return|const|let|throw)[\w#.!?[\]]+(\(| \S*= )).*;$/;
/** Only such a line can precede a whole statement. */
const boundary = /[;{}]$|^\s*\/\/|^$/;
const noCode =
  /^\s*(\/\/|\/?\*|readonly |import |invariant\(|\w+\??: (true|false)\b.*;$)|^(?!\s)/;

export function smallChangesIn(file: string, source: string): SmallChange[] {
  const lines = source.split("\n");
  return lines.flatMap((from, at) => {
    if (noCode.test(from)) return [];
    const swapped = swaps.flatMap(([pattern, text]) =>
      Array.from(
        from.matchAll(pattern),
        ({ index, 0: { length } }) =>
          from.slice(0, index) + text + from.slice(index + length),
      )
    );
    // A member of a class or an interface has two spaces, and so does a statement of a function.
    const isInFunction = from.startsWith("    ") ||
      /^(export )?(async )?function/.test(
        lines.slice(0, at).findLast((it) => /^\w/.test(it))!,
      );
    const isWhole = isInFunction && statement.test(from) &&
      boundary.test(lines[at - 1]!) &&
      !lines[at + 1]!.trim().startsWith("else");
    return [...swapped, ...isWhole ? [""] : []]
      .map((to) => ({ file, line: at + 1, from, to }));
  });
}

export function withChange(source: string, { line, to }: SmallChange): string {
  return source.split("\n").with(line - 1, to).join("\n");
}
