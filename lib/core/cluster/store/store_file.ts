/** The paths of a node's store in its data directory, and its lock. */
import type { KvFile } from "./kv_file.ts";
import { corrupt } from "./recovery.ts";

/** The KV file of the store. */
export function storeFile(directory: string): KvFile {
  const place = `data directory ${JSON.stringify(directory)}`;
  return {
    directory,
    place,
    file: "raft.kv",
    lock: "lock",
    mark: "raft.mark",
    corrupt: (what, cause) => corrupt(place, what, cause),
  };
}
