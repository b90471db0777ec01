/** Reads an entry of a protobuf map. Users choose the keys, so a key can be "constructor". */
export function ownEntry<T>(
  entries: Readonly<Record<string, T>> | undefined,
  key: string,
): T | undefined {
  return entries && Object.hasOwn(entries, key) ? entries[key] : undefined;
}
