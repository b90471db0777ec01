/** What the function `copy` returns and throws. */
import { type Code, ConveyorError } from "../../../base/errors.ts";
import type { OnceResult } from "../once/run_once.ts";

/** A column that the target has after a copy. */
export type TargetColumn = {
  /** Absent for a file. */
  readonly table?: string;
  /** The name. */
  readonly column: string;
  /** The type, by the name that the database has for it. A file has the names of PostgreSQL. */
  readonly type: string;
};

/** The result of `copy`. */
export interface CopyResult extends OnceResult {
  /** The first warnings, as the command prints them. */
  readonly warnings: readonly string[];
  /** The other remarks of the command, such as the types that the target does not keep. */
  readonly notes: readonly string[];
  /** Absent if nothing was written, or if the target cannot be read. */
  readonly columns?: readonly TargetColumn[];
}

/** A copy has started, but not all rows have arrived. */
export class CopyError extends ConveyorError {
  /** The counts, and the file with the refused rows. */
  readonly result: CopyResult;

  /** The `problem` is the last one of the result, if the run has stopped early. */
  constructor(code: Code, message: string, result: CopyResult) {
    const problem = result.finished ? undefined : result.problems?.at(-1);
    super(code, message, { problem });
    this.result = result;
  }
}
