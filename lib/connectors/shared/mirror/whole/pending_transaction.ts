/** What a target with transactions must offer, so that its readers see only whole transactions of the source. */

/** A table at the target for the changes of a transaction whose end has not arrived. It has numbered parts. */
export interface PendingTransaction {
  /** True if each write of the target fails if another router has written since `lastNote`. */
  readonly isFenced: boolean;
  /** The note of the last part. It is found by the count of the parts, so a missing one shows as a loss. */
  lastNote(origin: string): Promise<string | undefined>;
  read(number: number): Promise<Pick<Part, "size" | "data"> | undefined>;
  /**
   * Stores the part in place of all from its number on. With `work`, the part follows the changes that `work`
   * writes, and may share their last commit.
   */
  put(part: Part, work?: () => Promise<void>): Promise<void>;
  /** Runs all writes of `work` as one transaction. */
  atomically(work: () => Promise<void>): Promise<void>;
}

/** The stored form. Later versions must read it. */
export interface Part {
  readonly number: number;
  readonly note: string;
  /** The bytes of a serialized RecordBatch. It goes on in the next parts until it is complete. */
  readonly size: number;
  /** Some of these bytes, deflated, in base64. */
  readonly data: string;
}
