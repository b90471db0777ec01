/**
 * Stands in for `jsr:@std/cli` 1.0 on machines that cannot reach jsr.io. It has the options of
 * `parseArgs` that this project uses, and reads every command line as the original does.
 */

/** How arguments are read. */
export interface ParseOptions<
  B extends string = string,
  S extends string = string,
  C extends string = string,
  D extends object = object,
> {
  /** Flags without a value. They are false if they are not given. */
  boolean?: readonly B[];
  /** Flags whose value is always a string. */
  string?: readonly S[];
  /** Flags that may be repeated. Their values are in an array. */
  collect?: readonly C[];
  /** Other names of flags. */
  alias?: Readonly<Record<string, string>>;
  /** Values of flags that are not given. */
  default?: D;
  /** Called with what no option names. If it returns false, the argument is left out. */
  unknown?: (arg: string, name?: string, value?: unknown) => unknown;
}

/** Parsed arguments. Flags have types if lists name them. Without any list, all flags are `any`. */
export type Args<B extends string, S extends string, C extends string, D> =
  & { _: (string | number)[] }
  & ([B | S | C] extends [never]
    // deno-lint-ignore no-explicit-any -- as in the original
    ? { [flag: string]: any }
    :
      & { [flag: string]: unknown }
      & { [Name in Listed<B>]: boolean }
      & { [Name in Exclude<Listed<S>, C | keyof D>]?: string }
      & { [Name in Listed<S> & keyof D]: string | D[Name] }
      & { [Name in Listed<S> & C]: string[] });

/** The flags in a list; none if it may hold any string. */
type Listed<Name extends string> = string extends Name ? never
  : Exclude<Name, "_">;

/** Reads command-line arguments: flags by name, and the rest in `_`. */
export function parseArgs<
  const B extends string = never,
  const S extends string = never,
  const C extends string = never,
  D extends object = Record<never, never>,
>(
  args: string[],
  options: ParseOptions<B, S, C, D> = {},
): Args<B, S, C, D> {
  const end = args.includes("--") ? args.indexOf("--") : args.length;
  const flags = new Flags(options);
  const words: (string | number)[] = [];
  for (let at = 0; at < end; at++) {
    const arg = args[at]!;
    // An empty argument is never the value of the flag before it.
    const next = at + 1 < end && args[at + 1] !== "" ? args[at + 1] : undefined;
    if (/^--./s.test(arg)) at += readLong(flags, arg, next);
    else if (/^-./s.test(arg)) at += readShort(flags, arg, next);
    else if (options.unknown?.(arg) !== false) {
      words.push(flags.typed("_", arg));
    }
  }
  words.push(...args.slice(end + 1));
  return { _: words, ...flags.finish() } as unknown as Args<B, S, C, D>;
}

/** Reads `--name` or `--name=value`. Returns how many further arguments it took. */
function readLong(flags: Flags, arg: string, next: string | undefined): number {
  // The original ignores "no-" before a name with a value.
  const [, name, value] = /^--(?:no-)?([^=]+)=(.*)$/s.exec(arg) ?? [];
  if (name !== undefined) {
    flags.set(name, flags.isBoolean(name) ? value !== "false" : value!, arg);
    return 0;
  }
  return flags.setWithNext(arg.slice(2), arg, next, /^-/);
}

/** Reads `-a`, `-abc`, `-n5`, `-n=5` or `-n/5`. Returns how many further arguments it took. */
function readShort(
  flags: Flags,
  arg: string,
  next: string | undefined,
): number {
  const letters = arg.slice(1, -1);
  for (const [at, letter] of [...letters].entries()) {
    const value = valueAfter(letter, arg.slice(at + 2));
    if (value !== undefined) {
      flags.set(letter, value, arg);
      return 0;
    }
    flags.setBare(letter, arg);
  }
  return flags.setWithNext(arg.slice(-1), arg, next, /^--?[^-]/);
}

/** The value of a letter, if it is in the same argument. */
function valueAfter(letter: string, rest: string): string | undefined {
  if (rest === "-") return rest;
  if (rest === "=") return "";
  if (/[a-z]/i.test(letter)) {
    const [, value] = /=(.+)/.exec(rest) ?? [];
    if (value !== undefined) return value;
    if (/\d(\.\d*)?(e-?\d+)?$/.test(rest)) return rest;
  }
  return rest.length > 1 && /^\W/.test(rest) ? rest : undefined;
}

/** The flags that were read. All names of a flag have the same value. */
class Flags {
  readonly #options: ParseOptions;
  readonly #names = new Map<string, readonly string[]>();
  readonly #values = new Map<string, unknown>();

  constructor(options: ParseOptions) {
    this.#options = options;
    for (const [name, other] of Object.entries(options.alias ?? {})) {
      for (const each of [name, other]) this.#names.set(each, [name, other]);
    }
  }

  isBoolean(name: string): boolean {
    return this.#isIn(this.#options.boolean, name);
  }

  /** Converts a text to a number if it is one and `name` is not listed in `string`. */
  typed(name: string, text: string): string | number {
    const isNumber = /\S/.test(text) && Number.isFinite(Number(text));
    return isNumber && !this.#isIn(this.#options.string, name)
      ? Number(text)
      : text;
  }

  /** Sets a flag that has no value. */
  setBare(name: string, arg: string): void {
    this.set(name, this.#isIn(this.#options.string, name) ? "" : true, arg);
  }

  /**
   * Sets a flag to the next argument, unless that looks like a flag. A boolean flag takes only true
   * and false. Returns how many arguments it took.
   */
  setWithNext(
    name: string,
    arg: string,
    next: string | undefined,
    flag: RegExp,
  ): number {
    const isText = next !== undefined && !this.isBoolean(name) &&
      !flag.test(next);
    if (isText) this.set(name, next, arg);
    else if (next === "true" || next === "false") {
      this.set(name, next === "true", arg);
    } else {
      this.setBare(name, arg);
      return 0;
    }
    return 1;
  }

  set(name: string, value: string | boolean, arg: string): void {
    const { boolean, string, collect, unknown } = this.#options;
    const isKnown = this.#names.has(name) ||
      [boolean, string, collect].some((list) => this.#isIn(list, name));
    if (!isKnown && unknown?.(arg, name, value) === false) return;
    const typed = typeof value === "string" ? this.typed(name, value) : value;
    for (const each of this.#namesOf(name)) {
      const before = this.#values.get(each) as unknown[] | undefined;
      this.#values.set(
        each,
        this.#isIn(collect, name) ? [...before ?? [], typed] : typed,
      );
    }
  }

  /** All flags, with defaults for those that are not given. */
  finish(): Readonly<Record<string, unknown>> {
    const { boolean = [], string = [], collect } = this.#options;
    const defaults = [
      ...Object.entries(this.#options.default ?? {}),
      ...[...boolean, ...string].filter((name) => this.#isIn(collect, name))
        .map((name) => [name, []] as const),
      ...boolean.map((name) => [name, false] as const),
    ];
    for (const [name, value] of defaults) {
      if (this.#values.has(name)) continue;
      for (const each of this.#namesOf(name)) this.#values.set(each, value);
    }
    return Object.fromEntries(this.#values);
  }

  #namesOf(name: string): readonly string[] {
    return this.#names.get(name) ?? [name];
  }

  #isIn(list: readonly string[] | undefined, name: string): boolean {
    return this.#namesOf(name).some((each) => list?.includes(each));
  }
}
