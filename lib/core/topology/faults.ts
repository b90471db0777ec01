/**
 * Collects all errors in a pipeline, so that they are reported together. Each has the path of the
 * field, the rule, and the bad value. Above a limit, errors are only counted. Otherwise the answer
 * for a pipeline with many errors could be too large to send.
 */
import { type FieldViolation, quote } from "../../base/errors.ts";
import { pipelineFaultsMax } from "../limits.ts";

/** A broken rule. `found` shows the value, which can be a secret. A text alone shows none. */
export type Breach = string | { readonly rule: string; readonly found: string };

/** The errors found so far. */
export class Faults {
  readonly #found: (readonly [field: string, breach: Breach])[] = [];
  readonly isStored: boolean;
  #count = 0;

  /** `isStored` is true for a pipeline that was accepted before, possibly under fewer rules. */
  constructor(isStored = false) {
    this.isStored = isStored;
  }

  /** True if no errors were found. */
  get none(): boolean {
    return this.#count === 0;
  }

  /** The number of errors so far. */
  get count(): number {
    return this.#count;
  }

  /** Adds an error: the value `found` in this field breaks `rule`. */
  add(field: string, rule: string, found: unknown): void {
    this.addDescription(field, { rule, found: quote(found) });
  }

  /**
   * Like `add`, for rules that a stored pipeline can break. They apply only to new
   * pipelines.
   */
  addIfNew(field: string, rule: string, found: unknown): void {
    if (!this.isStored) this.add(field, rule, found);
  }

  /** Adds an error that is not about a single value. */
  addDescription(field: string, breach: Breach): void {
    if (++this.#count <= pipelineFaultsMax) this.#found.push([field, breach]);
  }

  /** All errors, in the order found. */
  list(): readonly FieldViolation[] {
    return this.#described(({ rule, found }) => `${rule}, found ${found}`);
  }

  /** The same with the rules alone. */
  withoutValues(): readonly FieldViolation[] {
    return this.#described(({ rule }) => rule);
  }

  #described(
    describe: (breach: Exclude<Breach, string>) => string,
  ): readonly FieldViolation[] {
    const errors = this.#found.map(([field, breach]) => ({
      field,
      description: typeof breach === "string" ? breach : describe(breach),
    }));
    const more = this.#count - errors.length;
    if (more === 0) return errors;
    return [...errors, {
      field: "",
      description: `${more} more errors: fix these to see them`,
    }];
  }
}
