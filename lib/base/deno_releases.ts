/** The release of Deno that this package is tested with, and the order of releases. */

export const pinnedDenoRelease = "2.9.11";

/** A release candidate is older than its release. A canary ("+") is not. */
export function isOlderRelease(version: string, than: string): boolean {
  const [a, b] = [parse(version), parse(than)];
  for (let i = 0; i < a.length; i++) {
    if (a[i] !== b[i]) return a[i]! < b[i]!;
  }
  return false;
}

function parse(version: string): readonly number[] {
  const [release = "", candidate] = version.split("+", 1)[0]!.split("-", 2);
  return [...release.split(".").map(Number), candidate === undefined ? 1 : 0];
}
