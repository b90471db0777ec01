/**
 * Finds ids by name, such as the services that a pipeline selects. Snapshots leave the index out,
 * because it is rebuilt from the state.
 */

export class NameIndex {
  readonly #ids: Map<string, Set<string>> = new Map();

  /** Adds an id to a name. An empty name is ignored. */
  add(name: string, id: string): void {
    if (name === "") return;
    const ids = this.#ids.get(name);
    if (ids) ids.add(id);
    else this.#ids.set(name, new Set([id]));
  }

  /** Removes an id from a name. */
  remove(name: string, id: string): void {
    const ids = this.#ids.get(name);
    if (ids?.delete(id) && ids.size === 0) this.#ids.delete(name);
  }

  /** The ids of a name, sorted. */
  ids(name: string): string[] {
    return [...this.#ids.get(name) ?? []].sort();
  }
}
