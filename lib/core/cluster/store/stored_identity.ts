/**
 * Reads the owner of a data directory before the store is opened. A node that was created once
 * stays a member of its cluster, whatever its options say about first members. Reading needs the
 * lock too: Deno KV writes to a file when it opens it, which would make the writes of a running
 * node fail and stop it.
 */
import { decodeIdentity } from "./identity.ts";
import { openKvFile, usable } from "./kv_file.ts";
import { identityKey } from "./kv_keys.ts";
import { bytesOf, RecordError } from "./record.ts";
import type { NodeIdentity } from "./store.ts";
import { storeFile } from "./store_file.ts";

/**
 * The identity in the directory; undefined for a new one. StorageError if it cannot be read: an
 * unreadable directory must not count as empty.
 */
export async function storedIdentity(
  directory: string,
): Promise<NodeIdentity | undefined> {
  const where = storeFile(directory);
  const { file, place } = where;
  const path = `${directory}/${file}`;
  if (!await usable(place, () => exists(path))) return undefined;
  const kv = await openKvFile(where);
  try {
    const { value } = await usable(place, () => kv.get(identityKey));
    if (value === null) return undefined;
    const { clusterId, nodeId } = decodeIdentity(place, bytesOf(value));
    return { clusterId, nodeId };
  } catch (error) {
    if (!(error instanceof RecordError)) throw error;
    throw where.corrupt(`its identity ${error.message}`, error);
  } finally {
    kv.close();
  }
}

async function exists(path: string): Promise<boolean> {
  try {
    await Deno.stat(path);
    return true;
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return false;
    throw error;
  }
}
