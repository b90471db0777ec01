// Pure: no I/O, no clock, no randomness.
/**
 * Leads from a place in a bundle to the line of the user's file. The table is a comment in the last
 * line of the bundle. It leaves out packages, so it is much smaller than a source map.
 */

/** From this line and column of the bundle on, the code is from a line of a file, or from a package. */
export type Span = readonly [line: number, column: number, origin?: string];

const mark = "\n//# conveyorLines=";

/** Lines and columns count from 1, as in a stack trace. An origin reads "line 3 of util.ts". */
export function withLines(bundle: string, spans: readonly Span[]): string {
  const table = JSON.stringify(spans).replace(/[\u2028\u2029]/g, " ");
  return `${bundle.trimEnd()}${mark}${table}\n`;
}

/** Undefined if the code is no bundle. */
export function linesOf(code: string): readonly Span[] | undefined {
  const at = code.lastIndexOf(mark);
  try {
    return at < 0 ? undefined : JSON.parse(code.slice(at + mark.length));
  } catch {
    return undefined;
  }
}

export function originAt(
  spans: readonly Span[],
  line: number,
  column: number,
): string | undefined {
  return spans.findLast(([from, start]) =>
    from < line || from === line && start <= column
  )?.[2];
}

/** A function's code without the lines of packages, which its author cannot change. */
export function ownCode(code: string): string {
  const spans = linesOf(code);
  if (!spans) return code;
  return code.slice(0, code.lastIndexOf(mark)).split("\n")
    .filter((line, at) =>
      line.includes("${") && originAt(spans, at + 1, line.length)
    )
    .join("\n");
}
