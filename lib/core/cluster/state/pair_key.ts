/**
 * Two ids as one key of an ordered table. Each pair has its own key. The pairs with the same first
 * id are adjacent, in order of the second id.
 */

export function pairKey(first: string, second: string): string {
  return pairPrefix(first) + second;
}

/** The common prefix of all keys with this first id. */
export function pairPrefix(first: string): string {
  return `${first.length}:${first}/`;
}

/** The two ids of a key. */
export function pairOf(key: string): readonly [first: string, second: string] {
  const colon = key.indexOf(":");
  const end = colon + 1 + Number(key.slice(0, colon));
  return [key.slice(colon + 1, end), key.slice(end + 1)];
}
