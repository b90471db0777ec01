/**
 * Remembers the store id of each other node from the first contact, in a file in the data
 * directory. A node id belongs to one store for good. A new store under the same id has lost the
 * promises of the first one, so a majority that includes it would not be valid.
 */
import { knownPeersMax } from "../limits.ts";
import { usable } from "./kv_file.ts";
import { readFile, replaceFile } from "./replace_file.ts";
import { StorageError } from "./storage_error.ts";
import { storeFile } from "./store_file.ts";
import { writeFailed } from "./write_failed.ts";

export class KnownPeers {
  readonly #place: string;
  readonly #path: string;
  /** By node id. */
  #ids: Map<number, string>;
  /** A removed node is refused with any store, so its entry can go. */
  isRemoved: (nodeId: number) => boolean = () => false;

  private constructor(place: string, path: string, ids: Map<number, string>) {
    this.#place = place;
    this.#path = path;
    this.#ids = ids;
  }

  /**
   * Opens the list of a data directory. `told` has entries of another node, for nodes that this one
   * has not met. StorageError if the file cannot be read, or new entries not be written.
   */
  static async open(
    directory: string,
    told: ReadonlyMap<number, string> = new Map(),
  ): Promise<KnownPeers> {
    const { place } = storeFile(directory);
    const path = `${directory}/met`;
    const text = await usable(place, () => readFile(path)) ?? "";
    const ids = new Map<number, string>();
    for (const line of text.match(/.*\n|.+/g) ?? []) {
      const [, nodeId, storeId] = /^(\d+) (\S+)\n$/.exec(line) ?? [];
      if (nodeId === undefined || storeId === undefined) {
        throw new StorageError(
          "corrupt",
          `Cannot use ${place}: the file "met" is damaged at ` +
            `${JSON.stringify(line)}; remove that line`,
        );
      }
      ids.set(Number(nodeId), storeId);
    }
    const met = new KnownPeers(place, path, ids);
    for (const [nodeId, storeId] of told) {
      if (!ids.has(nodeId)) met.set(nodeId, storeId);
    }
    return met;
  }

  /** Store id of a node; undefined if this node has not met it. */
  get(nodeId: number): string | undefined {
    return this.#ids.get(nodeId);
  }

  /**
   * Stores the id on the disk before it returns, so it is known after a crash. StorageError if that
   * fails; the entry is then not added.
   */
  set(nodeId: number, storeId: string): void {
    const isFull = this.#ids.size >= knownPeersMax;
    const kept = [...this.#ids].filter(([id]) =>
      !isFull || !this.isRemoved(id)
    );
    const ids = new Map([...kept, [nodeId, storeId]]);
    try {
      this.#write(ids);
    } catch (error) {
      throw writeFailed(`"met" of ${this.#place}`, error);
    }
    this.#ids = ids;
  }

  #write(ids: ReadonlyMap<number, string>): void {
    const lines = [...ids].map((each) => `${each.join(" ")}\n`);
    replaceFile(this.#path, lines.join(""));
  }
}
