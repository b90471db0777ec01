/** Lets the stages of a Worker share one thing for each key, such as a server with a login. */

export interface SharedHandle<T> {
  readonly value: T;
  /** The last handle closes the value. Idempotent. */
  release(): Promise<void>;
}

export class Shared<T extends { close(): void | Promise<void> }> {
  readonly #entries = new Map<string, { readonly value: T; users: number }>();

  /** `key` is compared as JSON. It must have all options that `create` uses. */
  take(key: unknown, create: () => T): SharedHandle<T> {
    const name = JSON.stringify(
      key,
      (_, part) => part instanceof Map ? [...part] : part,
    );
    const entry = this.#entries.get(name) ?? { value: create(), users: 0 };
    this.#entries.set(name, entry);
    entry.users++;
    let isReleased = false;
    return {
      value: entry.value,
      release: async () => {
        if (isReleased) return;
        isReleased = true;
        if (--entry.users > 0) return;
        this.#entries.delete(name);
        await entry.value.close();
      },
    };
  }
}
