/** What the driver of a lookup adds to `contract.ts`. */
import type { Driver, WriteCall } from "../contract/contract.ts";

export type LookupDriver<Options> = Driver<Options, Finder>;

/** Finds rows for a lookup stage. The host reads the keys from the records, and keeps the cache. */
export interface Finder {
  /** Resolves with an answer for each key. There is at least one key, and no key comes twice. */
  find(keys: readonly LookupKey[], call: WriteCall): Promise<readonly Found[]>;
  close(): void | Promise<void>;
}

/** The value of each of `key_fields`, for `JSON.stringify`. A missing value is null. */
export type LookupKey = readonly unknown[];

/** The columns of the row, undefined for a miss, or the reason why the records with this key fail. */
export type Found =
  | readonly (readonly [name: string, text: string | null])[]
  | undefined
  | Error;
