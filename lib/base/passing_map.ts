/**
 * A map for values that come and go by the thousand, such as open calls. A long-lived `Map` or
 * `Set` keeps deleted values until the next full collection, because V8 links each table to its
 * successor. This map empties its slots, so only the empty slots are kept.
 */

interface Slot<V> {
  value: V | undefined;
}

/** A map for short-lived values. Deleted keys stay in memory for a while, so they must be small. */
export class PassingMap<K extends number | string, V> {
  #slots = new Map<K, Slot<V>>();

  get size(): number {
    return this.#slots.size;
  }

  /** The oldest value. */
  get first(): V | undefined {
    return this.#slots.values().next().value?.value;
  }

  get(key: K): V | undefined {
    return this.#slots.get(key)?.value;
  }

  set(key: K, value: V): this {
    this.delete(key);
    this.#slots.set(key, { value });
    return this;
  }

  delete(key: K): boolean {
    const slot = this.#slots.get(key);
    if (slot === undefined) return false;
    slot.value = undefined;
    // Deleting the last key would make a new table among the old objects, where only a full collection frees it.
    if (this.#slots.size === 1) this.#slots = new Map();
    else this.#slots.delete(key);
    return true;
  }

  clear(): void {
    for (const key of this.keys()) this.delete(key);
  }

  /** All keys at this moment, in the order of insertion. */
  keys(): K[] {
    return [...this.#slots.keys()];
  }

  values(): V[] {
    return Array.from(this.#slots.values(), ({ value }) => value!);
  }
}
