/** Compares the results of two versions. A difference needs a line in the changelog. */

/** What each run has changed, under names such as "prices 2: postgres prices types". */
export type Results = ReadonlyMap<string, string>;

export interface Allowance {
  /** Words with which the changelog names the difference. */
  readonly note: string;
  /** The new results. Null if the run no longer changes that target. */
  readonly now: Readonly<Record<string, string | null>>;
}

export function differing(old: Results, own: Results): string[] {
  return [...new Set([...old.keys(), ...own.keys()])]
    .filter((name) => old.get(name) !== own.get(name));
}

/** Names each difference without an allowance, each allowance without its difference, and each note that the changelog lacks. */
export function faultsOf(
  old: Results,
  own: Results,
  allowed: readonly Allowance[],
  changelog: string,
): string[] {
  const show = (text?: string | null) => JSON.stringify(text ?? null);
  const names = differing(old, own);
  const prose = changelog.replace(/\s+/g, " ");
  const wanted = new Map(allowed.flatMap(({ now }) => Object.entries(now)));
  return [
    ...names.filter((name) => wanted.get(name) !== (own.get(name) ?? null))
      .map((name) =>
        `No entry allows "${name}": ${show(own.get(name))}\n  It was ${
          show(old.get(name))
        }`
      ),
    ...wanted.keys().filter((name) => !names.includes(name))
      .map((name) => `"${name}" is allowed to differ, but does not`),
    ...allowed.filter(({ note }) => !prose.includes(note))
      .map(({ note }) => `The changelog lacks "${note}"`),
  ];
}
