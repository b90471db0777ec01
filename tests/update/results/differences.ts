/** Compares the results of two versions. A difference needs the reason why the old result was wrong, and a note for users. */

/** What each run has changed, under names such as "prices 2: postgres prices types". */
export type Results = ReadonlyMap<string, string>;

export interface Allowance {
  /** The last release with the old results. */
  readonly release: string;
  /** Words with which the manual states the new rule. */
  readonly note: string;
  /** What the old result has lost, changed or refused. If it was right too, keep it, and add an option. */
  readonly wasWrong: string;
  /** The new results. Null if the run no longer changes that target. */
  readonly now: Readonly<Record<string, string | null>>;
}

export function differing(old: Results, own: Results): string[] {
  return [...new Set([...old.keys(), ...own.keys()])]
    .filter((name) => old.get(name) !== own.get(name));
}

/** Names each difference without an allowance, each allowance without its difference, and each missing reason or note. */
export function faultsOf(
  old: Results,
  own: Results,
  allowed: readonly Allowance[],
  manual: string,
): string[] {
  const show = (text?: string | null) => JSON.stringify(text ?? null);
  const names = differing(old, own);
  const prose = manual.replace(/\s+/g, " ");
  const wanted = new Map(allowed.flatMap(({ now }) => Object.entries(now)));
  return [
    ...names.filter((name) => wanted.get(name) !== (own.get(name) ?? null))
      .map((name) =>
        `No reason allows "${name}": ${show(own.get(name))}\n  It was ${
          show(old.get(name))
        }`
      ),
    ...wanted.keys().filter((name) => !names.includes(name))
      .map((name) => `"${name}" is allowed to differ, but does not`),
    ...allowed.filter(({ wasWrong, note }) => note.includes(wasWrong.trim()))
      .map(({ note }) =>
        `"${note}" needs the reason why the old result was wrong`
      ),
    ...allowed.filter(({ note }) => !prose.includes(note))
      .map(({ note }) => `The manual lacks "${note}"`),
  ];
}
