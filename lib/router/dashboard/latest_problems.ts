/** The cluster's list of problems, shared by all browsers. The routers are asked only while a browser watches. */
import type { ProblemReport } from "../../../proto/messages/router.ts";
import type { Clock } from "../../base/clock.ts";
import type { Reach } from "../../core/net/access/reach.ts";

/** With an older list of problems, a frame waits for a new one. */
export const problemsAgeMsMax = 5_000;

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

/** A list has a bound, and the problems of other teams must not fill it. So each set of patterns has its own list. */
export class ProblemLists {
  readonly #ask: (reach?: Reach) => Promise<ProblemReport>;
  readonly #clock: Clock;
  readonly #all: LatestProblems;
  /** By patterns: the lists that frames have used since the last refresh, and those of the period before. */
  #used = new Map<string, LatestProblems>();
  #usedBefore = this.#used;

  constructor(ask: (reach?: Reach) => Promise<ProblemReport>, clock: Clock) {
    this.#ask = ask;
    this.#clock = clock;
    this.#all = new LatestProblems(() => ask(), clock);
  }

  get(reach: Reach | undefined): Promise<ProblemReport> {
    if (reach === undefined) return this.#all.get();
    const key = `${reach.patterns}`;
    const list = this.#used.get(key) ?? this.#usedBefore.get(key) ??
      new LatestProblems(() => this.#ask(reach), this.#clock);
    this.#used.set(key, list);
    return list.get();
  }

  /** Forgets the lists of limited logins that no longer watch. */
  async refresh(): Promise<void> {
    const lists = [this.#all, ...this.#used.values()];
    [this.#usedBefore, this.#used] = [this.#used, new Map()];
    await Promise.all(lists.map((list) => list.refresh()));
  }
}
