// Pure
/** The patterns of `--leave-out`, which are the user's word to leave objects of the source behind. */

/**
 * True if a pattern matches the object as `cutover` prints it: "view shop.sales". The kind can be missing
 * from a pattern, `*` stands for any text, and all else is exact.
 */
export function isLeftOut(
  patterns: readonly string[],
  object: string,
): boolean {
  return patterns.some((pattern) => {
    const texts = pattern.split("*")
      .map((text) => text.replace(/[$(-+.?[-^{-}]/g, "\\$&"));
    return new RegExp(`^([a-z]+ )*${texts.join(".*")}$`, "s").test(object);
  });
}

/** The flags that leave out these objects, for a shell. */
export function leaveOutFlags(objects: readonly string[]): string {
  return shellFlags("leave-out", objects);
}

/** Repeats a flag for each value. */
export function shellFlags(flag: string, values: readonly string[]): string {
  return values.map((each) => `--${flag} '${each.replaceAll("'", "'\\''")}'`)
    .join(" ");
}
