// Pure: no I/O, no clock, no randomness.
/**
 * Matches the names of tables and columns. A pattern is written as a name in SQL: letters count as
 * lower case unless they are in double quotes. Outside of quotes, `*` stands for any text.
 */

/** Gets the parts of a name: schema, table and maybe column. A shorter pattern matches the last parts. */
export type NameTest = (...parts: readonly string[]) => boolean;

const piece = /"((?:[^"]|"")+)"|([^".*\s]+)|([.*])/gy;

export function matcherOf(patterns: readonly string[] = []): NameTest {
  const tests = patterns.map((pattern) => testOf(partsOf(pattern) ?? [/$^/]));
  return (...parts) => tests.some((test) => test(...parts));
}

/** Tests the two halves of a pattern for columns. */
export function columnMatcherOf(
  pattern: string,
): Record<"table" | "column", NameTest> {
  const tests = partsOf(pattern) ?? [/$^/];
  return { table: testOf(tests.slice(0, -1)), column: testOf(tests.slice(-1)) };
}

function testOf(tests: readonly RegExp[]): NameTest {
  return (...parts) =>
    tests.every((test, i) => test.test(parts.at(i - tests.length) ?? ""));
}

export function hasWildcard(name: string): boolean {
  return name.replace(/"[^"]*"/g, "").includes("*");
}

export function hasParts(pattern: string, min: number, max: number): boolean {
  const count = partsOf(pattern)?.length ?? 0;
  return count >= min && count <= max;
}

function partsOf(pattern: string): RegExp[] | undefined {
  const parts = [""];
  let length = 0;
  for (const [all, quoted, plain, sign] of pattern.matchAll(piece)) {
    length += all.length;
    const text = quoted?.replaceAll('""', '"') ??
      plain?.replace(/[A-Z]/g, (letter) => letter.toLowerCase());
    if (sign === ".") parts.push("");
    else {
      parts[parts.length - 1] += text?.replace(/[$(-+.?[-^{-}]/g, "\\$&") ??
        ".*";
    }
  }
  return length < pattern.length || parts.includes("")
    ? undefined
    : parts.map((part) => new RegExp(`^${part}$`, "s"));
}
