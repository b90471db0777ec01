// Pure: no I/O, no clock, no randomness.
/** The last different errors of a stage. An error that repeats takes one place, so retries push no other error out. */
import type { RecentError } from "../../../proto/messages/tail.ts";
import { recentErrorsMax } from "../limits.ts";

/** Characters of an error that a stage remembers. The rest is cut. */
export const recentErrorCharsMax = 2_000;

export class RecentErrors {
  /** By reason, in the order of their last occurrence. */
  readonly #errors = new Map<string, RecentError>();

  note(text: string, nowMs: number): void {
    const errors = this.#errors;
    const reason = shortReason(text);
    const firstMs = errors.get(reason)?.firstMs ?? nowMs;
    errors.delete(reason);
    errors.set(reason, { reason, firstMs, lastMs: nowMs });
    if (errors.size > recentErrorsMax) {
      errors.delete(errors.keys().next().value!);
    }
  }

  get newestFirst(): RecentError[] {
    return [...this.#errors.values()].reverse();
  }
}

/** An error can quote a whole record. */
export function shortReason(text: string): string {
  if (text.length <= recentErrorCharsMax) return text;
  // A slice alone would keep the whole text in memory.
  return [...text.slice(0, recentErrorCharsMax), "…"].join("").toWellFormed();
}
