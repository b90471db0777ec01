/** The warnings of a run, with those of its log. They go to standard error at once, and into `-o json`. */
import { onWarning } from "../../../lib/base/log.ts";
import { runWarningsMax } from "../../limits.ts";

export class RunWarnings implements Disposable {
  readonly #note: (line: string) => void;
  readonly #texts = new Set<string>();
  readonly [Symbol.dispose]: () => void = onWarning((text) => this.#keep(text));

  constructor(note: (line: string) => void) {
    this.#note = note;
  }

  get list(): readonly string[] {
    return [...this.#texts];
  }

  readonly add = (text: string): void => {
    if (!this.#texts.has(text)) this.#note(`Warning: ${text}`);
    this.#keep(text);
  };

  #keep(text: string): void {
    if (this.#texts.size < runWarningsMax) this.#texts.add(text);
  }
}
