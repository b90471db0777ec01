// Pure: no I/O, no clock, no randomness.
/**
 * Matches the names of tables and columns. A pattern is written as a name in SQL: letters count as
 * lower case unless they are in double quotes, or the server has another rule. Outside of quotes, `*` stands for any text.
 */

/** Gets the parts of a name: schema, table and maybe column. A shorter pattern matches the last parts. */
export type NameTest = (...parts: readonly string[]) => boolean;

/** How the letters outside of quotes match. With "exact" and "any", backticks are quotes too. */
export type LetterCase = "lower" | "exact" | "any";

const backticked = /"(?:[^"]|"")+"|`((?:[^`]|``)+)`/g;
const piece = /"((?:[^"]|"")+)"|([^".*\s]+)|([.*])/gy;

export function matcherOf(
  patterns: readonly string[] = [],
  letters?: LetterCase,
): NameTest {
  const tests = patterns.map((pattern) =>
    testOf(partsOf(pattern, letters) ?? [/$^/])
  );
  return (...parts) => tests.some((test) => test(...parts));
}

/** Tests the two halves of a pattern for columns. */
export function columnMatcherOf(
  pattern: string,
  letters?: LetterCase,
): Record<"table" | "column", NameTest> {
  const tests = partsOf(pattern, letters) ?? [/$^/];
  return { table: testOf(tests.slice(0, -1)), column: testOf(tests.slice(-1)) };
}

function testOf(tests: readonly RegExp[]): NameTest {
  return (...parts) =>
    tests.every((test, i) => test.test(parts.at(i - tests.length) ?? ""));
}

/** A text for maps. Unlike `schema.name`, no two tables share it. */
export function nameKey(
  { schema, name }: Readonly<Record<"schema" | "name", string>>,
): string {
  return `${schema}\0${name}`;
}

export function hasWildcard(name: string): boolean {
  return name.replace(/"[^"]*"/g, "").includes("*");
}

export function hasParts(
  pattern: string,
  min: number,
  max: number,
  letters?: LetterCase,
): boolean {
  const count = partsOf(pattern, letters)?.length ?? 0;
  return count >= min && count <= max;
}

function partsOf(
  given: string,
  letters: LetterCase = "lower",
): RegExp[] | undefined {
  const isFolded = letters === "lower";
  const pattern = isFolded ? given : given.replace(
    backticked,
    (all, name) =>
      name ? `"${name.replaceAll("``", "`").replaceAll('"', '""')}"` : all,
  );
  const parts = [""];
  let length = 0;
  for (const [all, quoted, plain, sign] of pattern.matchAll(piece)) {
    length += all.length;
    const text = quoted?.replaceAll('""', '"') ??
      plain?.replace(
        /[A-Z]/g,
        (letter) => isFolded ? letter.toLowerCase() : letter,
      );
    if (sign === ".") parts.push("");
    else {
      parts[parts.length - 1] += text?.replace(/[$(-+.?[-^{-}]/g, "\\$&") ??
        ".*";
    }
  }
  return length < pattern.length || parts.includes("")
    ? undefined
    : parts.map((part) =>
      new RegExp(`^${part}$`, letters === "any" ? "si" : "s")
    );
}
