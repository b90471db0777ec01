// Pure
/** The difference between two texts, for people. */

/** Equal lines around a change in `apply --diff`, and the length of a line. A longer one is cut. */
const diffContextLines = 3;
export const diffLineCharsMax = 200;
/** Changed lines before, times changed lines after. Above it, a diff replaces all of them. */
const diffCellsMax = 4_000_000;

/** Changed lines begin with "-" or "+". A few equal lines surround them, and "@@" marks a jump. */
export function lineDiff(before: string, after: string): string[] {
  const lines = marked(linesOf(before), linesOf(after));
  const isShown = (at: number): boolean =>
    lines.slice(Math.max(0, at - diffContextLines), at + diffContextLines + 1)
      .some((line) => line[0] !== " ");
  return lines.flatMap((line, at) => {
    if (!isShown(at)) return [];
    const cut = line.length > diffLineCharsMax
      ? `${line.slice(0, diffLineCharsMax)}…`
      : line;
    return at > 0 && !isShown(at - 1) ? ["@@", cut] : [cut];
  });
}

function linesOf(text: string): string[] {
  return text === "" ? [] : text.replace(/\n$/, "").split("\n");
}

function marked(a: readonly string[], b: readonly string[]): string[] {
  const shorter = Math.min(a.length, b.length);
  let head = 0;
  while (head < shorter && a[head] === b[head]) head++;
  let tail = 0;
  while (head + tail < shorter && a.at(-1 - tail) === b.at(-1 - tail)) tail++;
  return [
    ...a.slice(0, head).map((line) => ` ${line}`),
    ...edits(a.slice(head, a.length - tail), b.slice(head, b.length - tail)),
    ...a.slice(a.length - tail).map((line) => ` ${line}`),
  ];
}

/** Keeps the longest common subsequence. If its table would be too large, all lines are replaced. */
function edits(a: readonly string[], b: readonly string[]): string[] {
  const width = b.length + 1;
  if (a.length * width > diffCellsMax) {
    return [...a.map((line) => `-${line}`), ...b.map((line) => `+${line}`)];
  }
  const table = new Uint32Array((a.length + 1) * width);
  const common = (i: number, j: number): number => table[i * width + j]!;
  for (let i = a.length - 1; i >= 0; i--) {
    for (let j = b.length - 1; j >= 0; j--) {
      table[i * width + j] = a[i] === b[j]
        ? common(i + 1, j + 1) + 1
        : Math.max(common(i + 1, j), common(i, j + 1));
    }
  }
  const lines: string[] = [];
  for (let i = 0, j = 0; i < a.length || j < b.length;) {
    if (a[i] === b[j]) {
      lines.push(` ${a[i++]}`);
      j++;
    } else if (
      j === b.length || i < a.length && common(i + 1, j) >= common(i, j + 1)
    ) lines.push(`-${a[i++]}`);
    else lines.push(`+${b[j++]}`);
  }
  return lines;
}
