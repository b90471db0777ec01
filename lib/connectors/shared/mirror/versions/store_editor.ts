/** What a `MirrorStore` needs to follow migrations without a copy. Each method is harmless if it runs again. */
import type { SourceColumn } from "../../../../core/records/table_change.ts";
import type { Claim } from "./store.ts";

export interface StoreEditor {
  /** True if names of columns that differ only in case are the same. */
  readonly ignoresCase?: boolean;
  /** Replaces the claim of a target that exists. */
  setClaim(target: string, claim: Claim): Promise<void>;
  /** Undefined if the target is missing. */
  columnsOf(target: string): Promise<readonly string[] | undefined>;
  /** True if a row has a value in this column. */
  hasValues(target: string, column: string): Promise<boolean>;
  /** The column can be part of the key. The name `to` is free. */
  renameColumn(target: string, from: string, to: string): Promise<void>;
  /** Gives all rows this stored text. Adds the column if it is missing. */
  fill(target: string, column: SourceColumn, text: string): Promise<void>;
  /** Removes all values of a column that exists. */
  empty(target: string, column: string): Promise<void>;
  /**
   * Gives a column the type of a new one, if that type holds its values. It is called before the copy that
   * brings the new values, and again after it.
   */
  retype(
    target: string,
    column: SourceColumn,
    moment: "before copy" | "after copy",
  ): Promise<void>;
  /** Renames a target with its claim. `to` is free, or has the start of this move. */
  move(from: string, to: string): Promise<void>;
  /**
   * Removes an earlier `next`, so that `fit` can create it as the successor of `target`. The columns `retyped`
   * get new types there.
   */
  prepare(
    target: string,
    next: string,
    retyped: readonly string[],
  ): Promise<void>;
  /** Gives `next` the name of `target`, which gets the name `aside`. Readers always find one of the two. */
  swap(target: string, next: string, aside: string): Promise<void>;
  /** Only for a target with transactions. Makes all earlier work durable. */
  commit?(): Promise<void>;
}
