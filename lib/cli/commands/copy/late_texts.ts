/**
 * Finds the columns that a late text has turned into text. Their earlier cells have become numbers or NULL, so `1.50`
 * and `NA` would be stored as "1.5" and NULL. `copy` then drops its draft, and reads these columns again as text.
 */
import type { LogLine } from "../../../base/log.ts";
import type { Copy } from "./copy_pipeline.ts";
import type { CopyPlan } from "./copy_plan.ts";

export class LateTexts {
  readonly #columns = new Set<string>();
  readonly #found = new AbortController();
  readonly #canReadAgain: boolean;

  /** A stream comes only once. In a set, a rule for a column would hold for all tables. */
  constructor({ from, given, copy: { sink: { options } } }: CopyPlan) {
    const hasDraft = options.replace || options.require_empty;
    this.#canReadAgain = !!from.hasFiles && !from.isStream && !given.tables &&
      !given.replay && !!hasDraft;
  }

  /** Aborts at the first such column. */
  get signal(): AbortSignal {
    return this.#found.signal;
  }

  see({ fields: { column }, problem }: LogLine): void {
    const isLate = problem?.stage === "read" && problem.kind === "guess" &&
      column !== undefined;
    if (!isLate || !this.#canReadAgain) return;
    this.#columns.add(`${column}`);
    this.#found.abort();
  }

  /** The copy in which the columns are text. */
  mended(copy: Copy): Copy {
    const { options } = copy.source;
    const types = {
      ...typeof options.types === "object"
        ? options.types
        : { "*": options.types },
      ...Object.fromEntries(this.#columns.values().map((it) => [it, "text"])),
    };
    const source = { ...copy.source, options: { ...options, types } };
    return { ...copy, source };
  }
}
