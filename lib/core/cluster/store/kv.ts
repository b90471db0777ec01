/**
 * The part of Deno KV that a store uses. Simulations have their own implementation, so a store
 * waits only for these calls and for its scheduler.
 */

/** A key with its value. Both are null if there is none. */
export interface KvEntry {
  readonly key: Deno.KvKey;
  readonly value: unknown;
  readonly versionstamp: string | null;
}

/** Writes that become durable together, or not at all if a check fails. */
export interface KvAtomic {
  check(check: { key: Deno.KvKey; versionstamp: string | null }): KvAtomic;
  set(key: Deno.KvKey, value: unknown): KvAtomic;
  delete(key: Deno.KvKey): KvAtomic;
  commit(): Promise<
    | { readonly ok: true; readonly versionstamp: string }
    | { readonly ok: false }
  >;
}

/** A database with ordered keys. */
export interface Kv {
  get(key: Deno.KvKey): Promise<KvEntry>;
  /** All entries under `prefix`, in the order of their keys, without `prefix` itself. */
  list(
    selector: { prefix: Deno.KvKey },
    options?: { batchSize?: number },
  ): AsyncIterable<KvEntry>;
  atomic(): KvAtomic;
  close(): void;
}
