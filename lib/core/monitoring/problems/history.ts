/**
 * The problems that have ended. A router keeps them in a file of its own, because it must write without a majority.
 * The file also has the open problems. After a crash they count as ended, unless the next run finds them again.
 */
import type { ListedProblem } from "../../../../proto/messages/router.ts";
import type { Clock } from "../../../base/clock.ts";
import { messageOf } from "../../../base/errors.ts";
import { log, warningOnce } from "../../../base/log.ts";
import { timestampOf } from "../../../base/wire_time.ts";
import { problemsListedMax } from "../limits.ts";
import { keyOf } from "./finding.ts";
import { plainDetails } from "./usual_causes.ts";
import { beginMsOf, endMsOf } from "./merged_report.ts";

/** Entries of one problem in the history. The shortest is removed. */
export const problemRepeatsMax = 20;
/** A problem that is found again this soon after a stop keeps the time when it began. */
const problemResumesMs = 600_000;
/** Time between writes of the history while a problem is open. A crash shortens the problem by this much at most. */
const historyRenewMs = 60_000;

export interface HistoryFile {
  read(): Promise<string | undefined>;
  write(text: string): Promise<void>;
}

/** The file is a JSON array of these. Later versions must read this form. */
interface Stored
  extends Omit<ListedProblem, "beganAt" | "endedAt" | "detail" | "related"> {
  /** Only those of the advice. */
  readonly related?: ListedProblem["related"];
  readonly beganMs: number;
  readonly endedMs: number;
  readonly isOpen: boolean;
}

interface Ended {
  readonly key: string;
  readonly problem: ListedProblem;
  /** True if only the end of a run has ended it. */
  readonly wasOpen: boolean;
}

export class ProblemHistory {
  readonly #clock: Clock;
  readonly #warn = warningOnce(log);
  #file: HistoryFile | undefined;
  /** The oldest is first. */
  #ended: Ended[] = [];
  #writing: Promise<void> | undefined;
  /** When the file must be written next, by the monotonic clock. */
  #dueMs = Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** A damaged file does not keep the router from starting. */
  static async open(clock: Clock, file: HistoryFile): Promise<ProblemHistory> {
    const history = new ProblemHistory(clock);
    history.#file = file;
    try {
      history.#ended = JSON.parse(await file.read() ?? "[]").map(endedOf);
    } catch (error) {
      log.warn("Cannot read the history of problems: starting a new one", {
        reason: messageOf(error),
      });
    }
    return history;
  }

  get ended(): ListedProblem[] {
    return this.#ended.map(({ problem }) => problem);
  }

  /** The time between the last end of this problem and its new start. Infinity if it has never ended. */
  pauseMsBefore(problem: ListedProblem): number {
    const key = keyOf(problem);
    const last = this.#ended.findLast((each) => each.key === key);
    if (last === undefined || last.wasOpen) return Infinity;
    return Math.max(0, beginMsOf(problem) - endMsOf(last.problem));
  }

  /** Returns when the problem began, which can be before a restart. */
  begin(problem: ListedProblem): number {
    this.#dueMs = -Infinity;
    const key = keyOf(problem), beganMs = beginMsOf(problem);
    const last = this.#ended.findLast((each) => each.key === key);
    if (!last?.wasOpen) return beganMs;
    if (beganMs - endMsOf(last.problem) > problemResumesMs) return beganMs;
    this.#remove(last);
    return beginMsOf(last.problem);
  }

  /** A problem that comes and goes displaces only the shortest of its own entries. */
  end(problem: ListedProblem): void {
    this.#dueMs = -Infinity;
    const ended = endedOf(this.#stored(problem, false));
    const same = this.#ended.filter(({ key }) => key === ended.key);
    if (same.length >= problemRepeatsMax) {
      this.#remove(same.reduce((a, b) => lengthOf(b) < lengthOf(a) ? b : a));
    }
    this.#ended = [...this.#ended, ended].slice(-problemsListedMax);
  }

  /** Writes the file after a change, and now and then while a problem is open. */
  keep(open: () => readonly ListedProblem[]): void {
    if (this.#writing || this.#clock.monotonicMs() < this.#dueMs) return;
    this.#writing = this.#write(open())
      .finally(() => this.#writing = undefined);
  }

  async close(open: readonly ListedProblem[]): Promise<void> {
    await this.#writing;
    if (this.#dueMs < Infinity) await this.#write(open);
    this.#file = undefined;
  }

  #remove(ended: Ended): void {
    this.#ended.splice(this.#ended.indexOf(ended), 1);
  }

  async #write(open: readonly ListedProblem[]): Promise<void> {
    const againMs = this.#clock.monotonicMs() + historyRenewMs;
    this.#dueMs = open.length > 0 ? againMs : Infinity;
    const all = [
      ...this.#ended.slice(-problemsListedMax)
        .map(({ problem, wasOpen }) => this.#stored(problem, wasOpen)),
      ...open.slice(0, problemsListedMax).map((it) => this.#stored(it, true)),
    ];
    try {
      await this.#file?.write(JSON.stringify(all));
    } catch (error) {
      this.#dueMs = againMs;
      this.#warn("Cannot write the history of problems", {
        reason: messageOf(error),
      });
    }
  }

  #stored(problem: ListedProblem, isOpen: boolean): Stored {
    const { beganAt: _began, detail: _detail, endedAt, ...kept } = problem;
    const endedMs = endedAt ? endMsOf(problem) : this.#clock.nowMs();
    const related = kept.related.filter(({ command }) => command !== "");
    return { ...kept, related, beganMs: beginMsOf(problem), endedMs, isOpen };
  }
}

function endedOf({ beganMs, endedMs, isOpen, ...kept }: Stored): Ended {
  const problem = {
    ...kept,
    places: [...kept.places],
    related: kept.related ?? [],
    detail: isOpen ? plainDetails.interrupted : "",
    beganAt: timestampOf(beganMs),
    endedAt: timestampOf(endedMs),
  };
  return { key: keyOf(problem), problem, wasOpen: isOpen };
}

function lengthOf({ problem }: Ended): number {
  return endMsOf(problem) - beginMsOf(problem);
}
