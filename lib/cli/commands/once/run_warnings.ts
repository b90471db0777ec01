/** The warnings of a run, with those of its log. They are reported at once, and again in its result. */
import { onWarning, type Warn } from "../../../base/log.ts";
import type { Problem } from "../../../base/problem.ts";
import { runWarningsMax } from "../../../../clients/limits.ts";

export class RunWarnings implements Disposable {
  readonly #warn: (text: string) => void;
  /** By their texts. */
  readonly all = new Map<string, Problem | undefined>();
  readonly [Symbol.dispose]: () => void = onWarning((...it) =>
    this.#keep(...it)
  );

  constructor(warn: (text: string) => void) {
    this.#warn = warn;
  }

  readonly add: Warn = (text, problem) => {
    if (!this.all.has(text)) this.#warn(text);
    this.#keep(text, problem);
  };

  #keep(text: string, problem?: Problem): void {
    if (this.all.size < runWarningsMax) this.all.set(text, problem);
  }
}
