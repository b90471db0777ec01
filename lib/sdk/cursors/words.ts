/** The parts from which sources put their cursors into words. */

/** A form of cursor, and the words for the groups of its match. */
type Form = readonly [RegExp, (...parts: string[]) => string];

/** Makes the `words` of a source. The first form that matches counts. */
export function wordsBy(
  ...forms: readonly Form[]
): (cursor: string) => string | undefined {
  return (cursor) => {
    for (const [form, words] of forms) {
      const parts = form.exec(cursor);
      if (parts) return words(...parts.slice(1));
    }
    return undefined;
  };
}

/** The number of files or objects in the text of `ReadSpans`. The span of an old cursor has no true count. */
export function countIn(spans: string): number {
  return spans.split(";").slice(1)
    .map((span) => parseInt(span.split(".")[2]!, 36))
    .reduce((sum, count) => count < 2 ** 48 ? sum + count : sum, 0);
}

export function storedAt(ns: string): string {
  const time = new Date(Number(ns.slice(0, -6))).toJSON();
  return ns === "0" || !time ? "" : `, stored ${time.slice(0, 19)}Z`;
}

export function plural(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}
