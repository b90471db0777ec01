/** Compares the columns of a source's table with those of its copy. Types are SQL of PostgreSQL. */
import type { SourceColumn } from "../data/table_change.ts";

/** What the copy needs for one column of the source. A mirror never drops or narrows a column. */
export type ColumnChange =
  | { readonly kind: "add"; readonly name: string; readonly type: string }
  | {
    /** With "misfit", neither type holds all values of the other. */
    readonly kind: "widen" | "misfit";
    readonly name: string;
    readonly type: string;
    readonly found: string;
  };

/** `target` has the type of each column of the copy. A column of `text` takes every type. */
export function columnChanges(
  source: readonly SourceColumn[],
  target: ReadonlyMap<string, string>,
): ColumnChange[] {
  return source.flatMap(([name, type, base]): ColumnChange[] => {
    const found = target.get(name);
    if (found === undefined) return [{ kind: "add", name, type }];
    if (found === "text" || found === base || holds(found, type)) return [];
    const kind = holds(type, found) ? "widen" : "misfit";
    return [{ kind, name, type, found }];
  });
}

/** True if each value of the type `narrow` is also a value of `wide`. */
export function holds(wide: string, narrow: string): boolean {
  if (wide === narrow) return true;
  const outer = extentOf(wide), inner = extentOf(narrow);
  const takesIntegers =
    outer.family === inner.family.replace(/^int/, "numeric");
  return (outer.family === inner.family || takesIntegers) &&
    outer.sizes.every((size, at) => size >= (inner.sizes[at] ?? 0));
}

/** Types of one family differ only in their sizes. */
interface Extent {
  readonly family: string;
  readonly sizes: readonly number[];
}

const fixed = new Map<string, readonly [string, number]>([
  ["smallint", ["int", 5]],
  ["integer", ["int", 10]],
  ["bigint", ["int", 19]],
  ["real", ["float", 4]],
  ["double precision", ["float", 8]],
  ["text", ["character varying", Infinity]],
]);
const sized =
  /^(numeric|character|character varying|bit varying|interval|time(stamp)? with(out)? time zone)$/;

function extentOf(type: string): Extent {
  if (type.endsWith("[]")) {
    const { family, sizes } = extentOf(type.slice(0, -2));
    return { family: `${family}[]`, sizes };
  }
  const known = fixed.get(type);
  if (known) return { family: known[0], sizes: [known[1]] };
  const [modifier = "", size, scale] = /\((\d+)(?:,(-?\d+))?\)/.exec(type) ??
    [];
  const family = type.replace(modifier, "");
  if (!sized.test(family)) return { family: `other ${type}`, sizes: [] };
  if (size === undefined) return { family, sizes: [Infinity, Infinity] };
  const fraction = Number(scale ?? 0);
  return { family, sizes: [Number(size) - fraction, fraction] };
}
