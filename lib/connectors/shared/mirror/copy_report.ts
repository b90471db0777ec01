/** The progress of a copy, which its source keeps in the memory of its stage for the status. */

/** The name of the text that has a report as JSON. */
export const reportName = "report";

/** How far the pipeline has come with the tables of a source that feeds a mirror. */
export interface CopyReport {
  readonly tables: readonly TableReport[];
  /** The log that the server keeps for this source. */
  readonly heldBytes: number;
  /** What a reader of the copies must know. */
  readonly warnings?: readonly string[];
}

export interface TableReport {
  readonly name: string;
  readonly phase: "left out" | "queued" | "copying" | "following";
  readonly rowsCopied: number;
  /** Zero if it is unknown. */
  readonly rowsEstimated: number;
  /** Follows the words "waits for". Empty if nothing holds the table up. */
  readonly waitsFor: string;
  /** True if the table waits for its server or for an operator, and not for the pipeline. */
  readonly isBlocked?: boolean;
}

/** The name of the text in which a source lists the tables that it has sent and no longer sends, as JSON. */
export const unfollowedName = "unfollowed";

/** The name of the text in which a mirror lists the tables that it skips, as JSON. */
export const waitsName = "waits";

/** Later versions must read this form. */
export interface StoredWait
  extends Required<Pick<TableReport, "waitsFor" | "isBlocked">> {
  readonly id?: string | undefined;
  readonly schema: string;
  readonly name: string;
  /** The record at which the table was last tried. */
  readonly origin: string;
  readonly position: string;
  /** Set if an operator must confirm new names. It has a digest of them, and a random id for the confirmation. */
  readonly hold?: string | undefined;
}

/** A text of a stage's memory without secrets. The status shows a report, which can quote the error of a server. */
export function hiddenMemory(
  name: string,
  text: string,
  hide: (text: string) => string,
): string {
  if (name !== reportName && name !== waitsName) return text;
  return JSON.stringify(
    JSON.parse(text, (key, value) => key === "waitsFor" ? hide(value) : value),
  );
}
