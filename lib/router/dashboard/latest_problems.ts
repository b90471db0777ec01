/** The cluster's list of problems, shared by all browsers. The routers are asked only while a browser watches. */
import type { ProblemReport } from "../../../proto/messages/router.ts";
import type { Clock } from "../../base/clock.ts";
import { problemsAgeMsMax } from "./limits.ts";

export class LatestProblems {
  readonly #ask: () => Promise<ProblemReport>;
  readonly #clock: Clock;
  #last: { readonly report: ProblemReport; readonly atMs: number } | undefined;
  #asking: Promise<ProblemReport> | undefined;

  constructor(ask: () => Promise<ProblemReport>, clock: Clock) {
    this.#ask = ask;
    this.#clock = clock;
  }

  /** Never gives an old list, which could show a broken cluster as healthy. */
  async get(): Promise<ProblemReport> {
    const last = this.#last;
    const isFresh = last &&
      this.#clock.monotonicMs() - last.atMs <= problemsAgeMsMax;
    return isFresh ? last.report : await this.refresh();
  }

  refresh(): Promise<ProblemReport> {
    return this.#asking ??= this.#ask().then((report) => {
      this.#last = { report, atMs: this.#clock.monotonicMs() };
      return report;
    }).finally(() => this.#asking = undefined);
  }
}
