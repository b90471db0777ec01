/** Runs the calls whose first record a server keeps refusing, one record at a time, as its RefusalInquiry demands. */
import { functionBatchMsMax, refusalsBeforeInquiry } from "../limits.ts";
import { failedResult, type Job } from "./jobs.ts";
import type { Outage } from "./outage.ts";
import type { Call } from "./pool_call.ts";
import { RefusalInquiry } from "./refusal_inquiry.ts";

interface Suspect {
  readonly job: Job;
  readonly inquiry: RefusalInquiry;
  readonly origin: string;
  /** The records that have failed as a test. */
  tested: WeakSet<Job>;
  /** The latest refusal of the suspect or of a test. Nothing runs during its pause. */
  refusal: Outage;
}

export class RefusedRecords {
  readonly #nowMs: () => number;
  #suspects: WeakMap<Job, Suspect> = new WeakMap();
  /** The latest suspect that had to wait for a full quota. */
  #waiting: Suspect | undefined;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** Notes that a call has failed at this record. */
  failed(job: Job): void {
    const { outage, count } = job.failure!;
    if (count < refusalsBeforeInquiry || this.has(job)) return;
    this.#waiting = this.#suspect(job, outage, this.#nowMs());
  }

  has(job: Job | undefined): boolean {
    return job !== undefined && !job.result && this.#suspects.has(job);
  }

  /** The refusal for which a call with this first record must wait. Other lanes would keep the quota from filling. */
  holding(first: Job | undefined): Outage | undefined {
    if (!this.#waiting) return undefined;
    const { job, inquiry, refusal } = this.#waiting;
    const isFilling = this.has(job) && this.#nowMs() < inquiry.fullMs;
    return isFilling && job !== first ? refusal : undefined;
  }

  /** The first record is a suspect. Resolves with the outage for which it waits, unless the call can be answered. */
  async run(call: Call): Promise<Outage | undefined> {
    const suspect = this.#suspects.get(call.jobs[0]!)!;
    const { job, inquiry } = suspect;
    const endMs = this.#nowMs() + functionBatchMsMax;
    while (suspect.refusal.untilMs <= this.#nowMs() && this.#nowMs() < endMs) {
      if (inquiry.step === "suspect") {
        await this.#retry(suspect, call);
        if (job.result) return undefined;
        if (inquiry.step === "suspect") break;
        continue;
      }
      const i = testIn(call.jobs, suspect, (each) => this.has(each));
      if (i === undefined) {
        inquiry.step = "suspect";
        if (call.ask({ hasRoom: true }).hasMore) return undefined;
        if (!await this.#probe(suspect, call)) break;
      } else if (!await this.#test(suspect, call, i)) break;
    }
    return suspect.refusal;
  }

  #suspect(job: Job, refusal: Outage, sinceMs: number): Suspect | undefined {
    const { origin, isRefusal } = refusal;
    if (!isRefusal || origin === undefined) return undefined;
    const inquiry = new RefusalInquiry(sinceMs);
    const suspect = { job, inquiry, origin, refusal, tested: new WeakSet() };
    this.#suspects.set(job, suspect);
    return suspect;
  }

  async #retry(suspect: Suspect, { run }: Call): Promise<void> {
    const { job, inquiry } = suspect;
    await run(0);
    // The quota was the cause, so its other refusals prove nothing either.
    if (job.result) {
      this.#suspects = new WeakMap();
      return;
    }
    const { outage, startMs } = job.failure!;
    suspect.refusal = outage;
    // A request that has met a pause was not sent, and has no origin.
    if (outage.isRefusal && outage.origin === undefined) return;
    if (!outage.isRefusal || outage.origin !== suspect.origin) {
      return void this.#suspects.delete(job);
    }
    inquiry.suspectRefused(startMs);
    if (inquiry.step !== "dead letter") return;
    job.result = failedResult(
      `${outage.description} (the server kept refusing this record, while others passed)`,
    );
  }

  /** Resolves with false if the record has met an outage. */
  async #test(suspect: Suspect, call: Call, i: number): Promise<boolean> {
    const { inquiry, origin } = suspect;
    const job = call.jobs[i]!;
    const before = job.failure;
    await call.run(i);
    if (job.failure === before) {
      if (job.servedBy?.includes(origin)) inquiry.testPassed();
      return true;
    }
    const { outage } = job.failure!;
    suspect.tested.add(job);
    if (outage.isRefusal) suspect.refusal = outage;
    if (inquiry.testFailed()) this.#suspect(job, outage, inquiry.sinceMs);
    return false;
  }

  /** Resolves with false unless a probe has passed. */
  async #probe(suspect: Suspect, { probe }: Call): Promise<boolean> {
    const { inquiry, origin } = suspect;
    const { servedBy, failure } = await probe(origin) ?? {};
    if (servedBy?.includes(origin)) {
      inquiry.testPassed();
      return true;
    }
    if (failure) inquiry.testFailed();
    if (failure?.outage.isRefusal) suspect.refusal = failure.outage;
    suspect.tested = new WeakSet();
    return false;
  }
}

/**
 * The record for the next test: a new one, or else a finished one, or else another suspect. No test disturbs the order
 * of a key.
 */
function testIn(
  jobs: readonly Job[],
  { tested, origin }: Suspect,
  isSuspect: (job: Job) => boolean,
): number | undefined {
  let otherSuspect: number | undefined;
  const heldKeys = new Set<string>();
  for (const [i, job] of jobs.entries()) {
    if (job.result || heldKeys.has(job.key)) continue;
    if (i > 0 && !tested.has(job)) {
      if (!isSuspect(job)) return i;
      otherSuspect ??= i;
    }
    if (job.key !== "") heldKeys.add(job.key);
  }
  for (const [i, job] of [...jobs.entries()].reverse()) {
    if (heldKeys.has(job.key)) continue;
    if (job.servedBy?.includes(origin) && !tested.has(job)) return i;
    if (job.key !== "") heldKeys.add(job.key);
  }
  return otherSuspect;
}
