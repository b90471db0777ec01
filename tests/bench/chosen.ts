import { assert } from "@std/assert";

/** The entries that a flag lists, with commas between them. Without the flag, all entries. */
export function chosen<T>(
  all: Readonly<Record<string, T>>,
  list: string | undefined,
): (readonly [string, T])[] {
  const known = Object.keys(all);
  return (list?.split(",") ?? known).map((name) => {
    assert(known.includes(name), `"${name}" is none of ${known.join(", ")}`);
    return [name, all[name]!];
  });
}

/** The value of a flag that takes a whole number above 0. */
export function countOf(flag: string, text: string): number {
  if (/^[1-9]\d*$/.test(text)) return Number(text);
  throw new Error(`--${flag} must be a whole number above 0, found "${text}"`);
}
