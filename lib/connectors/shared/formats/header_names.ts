// Pure
/** Names the fields of the rows below a header, in CSV and in sheets. */

/** An empty or repeated name gets the number of its column, so that no value is lost. */
export function uniqueNames(names: readonly string[]): string[] {
  const taken = new Set<string>();
  names.forEach((name, at) => {
    let unique = name || `column_${at + 1}`;
    while (taken.has(unique)) unique += `_${at + 1}`;
    taken.add(unique);
  });
  return [...taken];
}

/** True for years or dates in rising or falling order. */
export function arePeriods(texts: readonly string[]): boolean {
  const isRising = texts[0]! < texts.at(-1)!;
  return texts.every((text, at) =>
    /^(19|20)\d\d(-|$)/.test(text) &&
    (at === 0 || (isRising ? text > texts[at - 1]! : text < texts[at - 1]!))
  );
}
