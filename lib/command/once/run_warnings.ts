/** The warnings of a run, with those of its log. They are reported at once, and again in its result. */
import { onWarning } from "../../base/log.ts";
import { runWarningsMax } from "../../../clients/limits.ts";

export class RunWarnings implements Disposable {
  readonly #warn: (text: string) => void;
  readonly #texts = new Set<string>();
  readonly [Symbol.dispose]: () => void = onWarning((text) => this.#keep(text));

  constructor(warn: (text: string) => void) {
    this.#warn = warn;
  }

  get list(): readonly string[] {
    return [...this.#texts];
  }

  readonly add = (text: string): void => {
    if (!this.#texts.has(text)) this.#warn(text);
    this.#keep(text);
  };

  #keep(text: string): void {
    if (this.#texts.size < runWarningsMax) this.#texts.add(text);
  }
}
