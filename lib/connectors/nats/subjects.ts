/** Compares subjects that can have the wildcards `*` and `>`. */

/** True if some subject matches both filters. */
export function overlaps(one: string, other: string): boolean {
  const a = one.split("."), b = other.split(".");
  for (let at = 0; at < Math.min(a.length, b.length); at++) {
    if (a[at] === ">" || b[at] === ">") return true;
    if (a[at] !== b[at] && a[at] !== "*" && b[at] !== "*") return false;
  }
  return a.length === b.length;
}

/** True if each subject that matches `narrow` also matches `wide`. */
export function includes(wide: string, narrow: string): boolean {
  const a = wide.split("."), b = narrow.split(".");
  for (let at = 0; at < Math.min(a.length, b.length); at++) {
    if (a[at] === ">") return true;
    if (b[at] === ">" || a[at] !== b[at] && a[at] !== "*") return false;
  }
  return a.length === b.length;
}
