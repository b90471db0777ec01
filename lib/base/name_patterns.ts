// Pure
/** Patterns of names. A pattern is a name, or a prefix with `*` at its end. */

/** The rule that a list such as `shop-*,carts` breaks. Undefined if the list is valid. It quotes nothing. */
export function brokenPatternRule(list: string): string | undefined {
  for (const [at, pattern] of list.split(",").entries()) {
    const rule = ruleBrokenBy(pattern);
    if (rule !== undefined) return `pattern ${at + 1} ${rule}`;
  }
  return undefined;
}

function ruleBrokenBy(pattern: string): string | undefined {
  if (pattern === "") return "must not be empty";
  if (pattern.slice(0, -1).includes("*")) return 'may have "*" only at its end';
  return /[\s\p{C}"'?[\]{}]/u.test(pattern)
    ? 'must be a name or a prefix with "*", without spaces, quotes or any of ?[]{}'
    : undefined;
}

export class NamePatterns {
  readonly #text: string;
  readonly #names: ReadonlySet<string>;
  readonly #prefixes: readonly string[];

  private constructor(list: readonly string[], wild: readonly string[]) {
    this.#text = list.join();
    this.#names = new Set(list);
    this.#prefixes = wild.map((pattern) => pattern.slice(0, -1));
  }

  /** Reads a list such as `shop-*,carts`. */
  static of(text: string): NamePatterns {
    const list = text.split(",");
    return new NamePatterns(list, list.filter((each) => each.endsWith("*")));
  }

  /** Matches only `name`, also if that ends in `*`. */
  static exactly(name: string): NamePatterns {
    return new NamePatterns([name], []);
  }

  get matchesAll(): boolean {
    return this.#prefixes.includes("");
  }

  matches(name: string): boolean {
    return this.#names.has(name) ||
      this.#prefixes.some((prefix) => name.startsWith(prefix));
  }

  toString(): string {
    return this.#text;
  }
}

export const allNames: NamePatterns = NamePatterns.of("*");
