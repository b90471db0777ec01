/**
 * Collects all errors in a pipeline, so that they are reported together. Each has the path of the
 * field, the rule, and the bad value. Above a limit, errors are only counted. Otherwise the answer
 * for a pipeline with many errors could be too large to send.
 */
import { type FieldViolation, quote } from "../../base/errors.ts";
import { pipelineFaultsMax } from "../limits.ts";

/** The errors found so far. */
export class Faults {
  readonly #found: FieldViolation[] = [];
  readonly #isStored: boolean;
  #count = 0;

  /** `isStored` is true for a pipeline that was accepted before, possibly by the first release. */
  constructor(isStored = false) {
    this.#isStored = isStored;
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
    this.addDescription(field, `${rule}, found ${quote(found)}`);
  }

  /**
   * Like `add`, for rules that the first release did not have. They do not apply to stored
   * pipelines.
   */
  addIfNew(field: string, rule: string, found: unknown): void {
    if (!this.#isStored) this.add(field, rule, found);
  }

  /** Adds an error that is not about a single value. */
  addDescription(field: string, description: string): void {
    if (++this.#count <= pipelineFaultsMax) {
      this.#found.push({ field, description });
    }
  }

  /** All errors, in the order found. */
  list(): readonly FieldViolation[] {
    const more = this.#count - this.#found.length;
    if (more === 0) return this.#found;
    return [...this.#found, {
      field: "",
      description: `${more} more errors: fix these to see them`,
    }];
  }
}
