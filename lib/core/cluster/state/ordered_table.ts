/**
 * A map with string keys in the order of UTF-16. A copy takes constant time: it shares all nodes
 * with the original, and a write copies only the shared nodes that it changes. So a snapshot of a
 * large state can be written lazily. The tree is that of sorted-btree, whose copies have been used
 * for years. A new implementation would first have to earn the same trust.
 */
import btree from "sorted-btree";

// The package is CommonJS, so its class is a property of the module object.
const Tree = btree.default;

/** The map. Copies share the values, so values are replaced and never changed in place. */
export class OrderedTable<V> {
  // No signature names this type, because module resolvers disagree on what the package exports.
  #tree = new Tree<string, V>(undefined, byUtf16);

  get size(): number {
    return this.#tree.size;
  }

  /** The highest key. Undefined if the map is empty. */
  get lastKey(): string | undefined {
    return this.#tree.maxKey();
  }

  get(key: string): V | undefined {
    return this.#tree.get(key);
  }

  has(key: string): boolean {
    return this.#tree.has(key);
  }

  set(key: string, value: V): void {
    this.#tree.set(key, value);
  }

  /** Returns false if the key did not exist. */
  delete(key: string): boolean {
    return this.#tree.delete(key);
  }

  /** In order of the keys. To change the map during iteration, iterate over a copy. */
  values(): Iterable<V> {
    return this.#tree.values();
  }

  /** Converts each value when the caller asks for it. */
  *map<T>(convert: (value: V) => T): Iterable<T> {
    for (const value of this.values()) yield convert(value);
  }

  /** In order of the keys. To change the map during iteration, iterate over a copy. */
  entries(): Iterable<[string, V]> {
    return this.#tree.entries();
  }

  /**
   * The entries from `key` on, `key` included. To change the map during iteration, iterate over a
   * copy.
   */
  entriesFrom(key: string): Iterable<[string, V]> {
    return this.#tree.entries(key);
  }

  /** Copies the map in constant time. Later changes to either map do not affect the other. */
  fork(): OrderedTable<V> {
    const copy = new OrderedTable<V>();
    copy.#tree = this.#tree.clone();
    return copy;
  }
}

function byUtf16(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
