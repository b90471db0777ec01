/**
 * The keys of a node's store:
 *
 *     ["m", "id"]                 owner, format, and number of openings
 *     ["m", "hs"]                 term, vote and commit, the bounds of the log, the live snapshot;
 *                                 empty until the store is created
 *     ["l", first]                a block: entries from index `first` on, as many as fit into a value
 *     ["l", first, part]          the rest of a single large entry, from part 1 on
 *     ["s", id]                   manifest of snapshot number `id`
 *     ["s", id, chunk, part]      its chunks, each in parts that fit into a value
 *
 * Entries are stored in blocks because the cost of a commit depends on its number of keys. One
 * block for the 64 entries of a commit is 1.5 times as fast as 64 keys, and as much cheaper to
 * delete and to read at a start.
 */
export const identityKey: Deno.KvKey = ["m", "id"];
export const stateKey: Deno.KvKey = ["m", "hs"];

export function blockKey(first: number): Deno.KvKey {
  return ["l", first];
}

export function blockPartKey(first: number, part: number): Deno.KvKey {
  return ["l", first, part];
}

export function manifestKey(id: number): Deno.KvKey {
  return ["s", id];
}

export function chunkPrefix(id: number, chunk: number): Deno.KvKey {
  return ["s", id, chunk];
}

export function chunkPartKey(
  id: number,
  chunk: number,
  part: number,
): Deno.KvKey {
  return ["s", id, chunk, part];
}
