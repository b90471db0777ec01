/** What a source with a cursor reads, in a form that shows the effect of an edit without asking a server. */

export interface Input {
  /** As in a `DataLocation`. Empty if `names` says all. */
  readonly servers: readonly string[];
  /** The word for each of `names`: `topic`. */
  readonly kind: string;
  /** `*` stands for any text, and a folder for all that is below it. Empty if the source has only one thing to read. */
  readonly names: readonly string[];
  /** The option `exclude`, if the source can have it. It takes such names. */
  readonly excluded?: readonly string[] | undefined;
  /** The options after whose edit the source ignores its cursor. */
  readonly selection?: Readonly<Record<string, unknown>>;
  /** The options that say where a source without a cursor starts. */
  readonly start?: Readonly<Record<string, unknown>>;
  /** True if a source without a cursor skips all that exists. */
  readonly startsAtEnd?: boolean;
  /** True if one position counts for all names, as in the log of a database. */
  readonly isLog?: boolean;
  /** True if the source makes its data up, so that each pipeline has its own. */
  readonly isMadeUp?: boolean;
  /** Names what keeps the position at the server too: `consumer group "shop"`. */
  readonly keeper?: string | undefined;
}

/** What the server of a source has beyond the stored cursors. */
export interface Unread {
  readonly amount: number;
  /** A plural: `messages`. */
  readonly unit: string;
  /** True if the count has stopped early. */
  readonly isPartial?: boolean;
}
