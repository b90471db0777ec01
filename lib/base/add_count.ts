/** Adds to a counter, and removes it at zero. */
export function addCount(
  counts: Map<string, number>,
  key: string,
  change: number,
): void {
  const count = (counts.get(key) ?? 0) + change;
  if (count > 0) counts.set(key, count);
  else counts.delete(key);
}
