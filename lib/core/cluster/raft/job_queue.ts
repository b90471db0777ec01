/**
 * The persist jobs that were handed out and are not durable yet. Each job keeps what depends on it:
 * the votes and acks of this node, and the position up to which it makes the log durable. Jobs
 * close in order, so nothing counts before everything that it depends on is on disk.
 */
import { invariant } from "../../../base/invariant.ts";
import type { Core } from "./core.ts";
import type { Message, OnDurable, Snapshot } from "./types.ts";
import { step } from "./step.ts";

interface Job extends OnDurable {
  readonly number: number;
  readonly term: number;
  readonly snapshot: Snapshot | undefined;
}

/** A new job, and the messages that were handed out with it. */
export interface OpenedJob {
  readonly number: number;
  readonly onDurable: OnDurable;
  readonly messages: readonly Message[];
}

/** The open jobs, oldest first. */
export class JobQueue {
  readonly #core: Core;
  #jobs: Job[] = [];
  #number = 0;

  constructor(core: Core) {
    this.#core = core;
  }

  get isEmpty(): boolean {
    return this.#jobs.length === 0;
  }

  /** Opens the next job, with all messages queued so far. Returns the messages to other nodes. */
  open(snapshot: Snapshot | undefined): OpenedJob {
    const core = this.#core;
    const { messages, answers, log } = core;
    for (const answer of answers) {
      if (answer.to !== core.id) messages.push(answer);
    }
    core.messages = [];
    core.answers = [];
    const number = ++this.#number;
    const job: Job = {
      number,
      term: core.term,
      last: log.unstable.hasEntries ? log.last() : undefined,
      snapshot,
      answers,
    };
    this.#jobs.push(job);
    return { number, onDurable: job, messages };
  }

  /** Closes all jobs up to `number`, because they are durable. */
  close(number: number): void {
    invariant(
      number <= this.#number,
      "a job was reported durable that was never handed out",
    );
    while (this.#jobs[0] !== undefined && this.#jobs[0].number <= number) {
      this.#close(this.#jobs.shift()!);
    }
  }

  #close({ term, last, snapshot, answers }: Job): void {
    const core = this.#core;
    const { durableIndex } = core.log;
    for (const answer of answers) {
      // An answer of an earlier term can acknowledge entries that were replaced since. Its receiver
      // ignores it.
      invariant(
        answer.index <= durableIndex || answer.type !== "MsgAppResp" ||
          answer.reject || answer.term !== core.term,
        "entries were acknowledged that storage does not have",
      );
      if (answer.to === core.id) step(core, answer);
    }
    // After a change of term, other entries may have replaced those of the job, and may not be on
    // disk yet. Only a job of this term proves that the entries in memory are those on disk.
    if (last !== undefined && term === core.term) {
      core.log.stableTo(last.index, last.term);
    }
    if (snapshot !== undefined) {
      core.log.unstable.stableSnapshotTo(snapshot.index);
      core.log.appliedTo(snapshot.index);
      core.appliedMembership = snapshot.confState;
    }
  }
}
