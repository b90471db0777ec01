/** Plays the lines of a season side by side at one place. They meet at each step of the site. */
import { messageOf } from "../../../lib/base/errors.ts";
import { labelFaults } from "./labels.ts";
import { storedAfterMs } from "./ledger.ts";
import { Line } from "./line.ts";
import { drainMs, type Member, Place } from "./place.ts";
import {
  isSiteStep,
  type LinePlan,
  type SeasonPlan,
  type SiteStep,
} from "./plan.ts";

export interface SeasonOptions {
  /** Also compares the states, rates and backlogs on the dashboard with the sinks' counts. */
  readonly checksLabels: boolean;
  /** Called at once, with the log of the processes so far. */
  readonly onFailure?: (failure: Failure, log: readonly string[]) => void;
}

export interface Failure {
  /** Its steps end with the one that has failed. */
  readonly line: LinePlan;
  readonly name: string;
  readonly fault: string;
  readonly diary: readonly string[];
}

export interface Outcome {
  /** The lines with the steps that they have begun. */
  readonly played: readonly LinePlan[];
  readonly failures: readonly Failure[];
  readonly lostLeases: number;
  readonly log: readonly string[];
}

/** A fault of the site itself, such as a router that does not start, is a failure of each line that is still playing. */
export async function playSeason(
  plan: SeasonPlan,
  options: SeasonOptions,
): Promise<Outcome> {
  await using stack = new AsyncDisposableStack();
  const names = plan.lines.map((_, at) => `line${at}`);
  const place = new Place(plan.place, names, stack);
  const lines = plan.lines.map((it, at) => new Line(names[at]!, it, place));
  const season = new Season(place, lines, options);
  await season.play(stack).catch((error) => season.failAll(messageOf(error)));
  return season.outcome;
}

class Season {
  readonly #place: Place;
  readonly #options: SeasonOptions;
  /** The lines without a fault, and the number of steps that each has begun. */
  readonly #begun: Map<Line, number>;
  readonly #failures: Failure[] = [];

  constructor(place: Place, lines: readonly Line[], options: SeasonOptions) {
    this.#place = place;
    this.#options = options;
    this.#begun = new Map(lines.map((line) => [line, 0]));
  }

  get outcome(): Outcome {
    const { log, lostLeases } = this.#place, failures = this.#failures;
    const played = [
      ...this.#lines.map(({ plan }) => plan),
      ...failures.map(({ line }) => line),
    ];
    return { played, failures, lostLeases: lostLeases.length, log };
  }

  failAll(fault: string): void {
    for (const line of this.#lines) this.#fail(line, fault);
  }

  async play(stack: AsyncDisposableStack): Promise<void> {
    for (const line of this.#lines) await line.services.start(stack);
    await this.#place.start(this.#lines.flatMap((it) => it.localServices));
    const common = this.#lines[0]!.plan.steps.filter(isSiteStep);
    await this.#each((line) => line.start(stack));
    await this.#playStretch();
    for (const step of common) {
      if (this.#begun.size === 0) return;
      for (const [line, count] of this.#begun) this.#begun.set(line, count + 1);
      await this.#take(step);
      await this.#playStretch();
    }
    await this.#each((line) => line.finish());
  }

  get #lines(): Line[] {
    return [...this.#begun.keys()];
  }

  /** Each line goes on to the next step of the site. */
  async #playStretch(): Promise<void> {
    await this.#each(async (line) => {
      for (const step of line.plan.steps.slice(this.#begun.get(line))) {
        if (isSiteStep(step)) return;
        this.#begun.set(line, this.#begun.get(line)! + 1);
        await line.take(step);
      }
    });
    if (!this.#options.checksLabels) return;
    const faults = await labelFaults(this.#place, this.#lines);
    for (const [line, fault] of faults) this.#fail(line, fault);
  }

  async #take(step: SiteStep): Promise<void> {
    const { members, name } = this.#place;
    if (step === "wrong-clock") return await this.#setClockAhead();
    if (step === "restore") return await this.#restore();
    if (step === "restart") {
      for (const member of members) await this.#restart(member);
      return;
    }
    // A kill may repeat nothing that was settled before this wait.
    await this.#place.time.pass(storedAfterMs);
    const killed = name === "three routers" ? members.slice(0, 1) : members;
    for (const member of killed) await this.#kill(member);
  }

  async #restart(member: Member): Promise<void> {
    await this.#each((line) => line.load());
    for (const { ledger } of this.#lines) ledger.interrupted();
    const lateMs = performance.now() + drainMs / 2;
    await member.stop();
    for (const { ledger, services } of this.#lines) {
      ledger.stopped();
      services.unansweredSince(lateMs);
    }
    await this.#bringBack(member);
  }

  async #kill(member: Member): Promise<void> {
    await this.#each((line) => line.load());
    await this.#place.withKill(async () => {
      const { nowMs } = this.#place.time;
      await member.kill();
      for (const { ledger } of this.#lines) ledger.crashed(nowMs);
      await this.#bringBack(member);
    });
  }

  /** A cluster also works while the router is away. */
  async #bringBack(member: Member): Promise<void> {
    if (this.#place.name === "three routers") await this.#sendAndCheck();
    await member.start();
    await this.#sendAndCheck();
  }

  /** The backup and the restore both find records in flight. No pipeline is edited between them. */
  async #restore(): Promise<void> {
    const { backups, time } = this.#place;
    await this.#each((line) => line.load());
    for (const { ledger } of this.#lines) ledger.backedUp(time.nowMs);
    const { snapshotId } = await backups.create();
    await this.#sendAndCheck();
    await this.#each((line) => line.load());
    for (const { ledger } of this.#lines) ledger.restored();
    await backups.restore(snapshotId);
    await this.#sendAndCheck();
  }

  async #setClockAhead(): Promise<void> {
    const place = this.#place;
    await place.clock.aheadDuring(async () => {
      await this.#sendAndCheck();
      await place.time.pass(storedAfterMs);
    });
    await this.#sendAndCheck();
    // Only a reset shows what a buffer still keeps.
    await this.#each(async (line) => {
      if (line.plan.ways.includes("buffer")) await line.take("reset-only");
    });
  }

  #sendAndCheck(): Promise<void> {
    return this.#each((line) => {
      line.send();
      return line.check();
    });
  }

  /** A line with a fault takes no further step. */
  async #each(work: (line: Line) => Promise<void>): Promise<void> {
    await Promise.all(
      this.#lines.map((line) =>
        work(line).catch((error) => this.#fail(line, messageOf(error)))
      ),
    );
  }

  #fail(line: Line, fault: string): void {
    const steps = line.plan.steps.slice(0, this.#begun.get(line));
    const { name, ledger: { diary: { lines: diary } } } = line;
    const failure = { line: { ...line.plan, steps }, name, fault, diary };
    this.#failures.push(failure);
    this.#begun.delete(line);
    this.#options.onFailure?.(failure, this.#place.log);
  }
}
