/**
 * Gives records their positions. A change has the number of its transaction. The steps of a copy lie between two
 * transactions, and on an idle server many lie between the same two. So they are counted. The cluster has each count
 * before a target sees it, because a target that is ahead of the cursor would skip a lower one.
 *
 * A restore of the router takes the stored count back. So a count is at least the time in ms.
 */
import { systemClock } from "../../../base/clock.ts";
import { positionText } from "../../../core/records/table_change.ts";
import type { StageContext } from "../../shared/contract/contract.ts";
import type { CopyState } from "./copy_state.ts";

/** The commits from one transaction to the next. The versions of its changes need the first 32. */
const commitsApart = 1_024, firstOfSteps = 32;
/** `versionOf` keeps this many counts of a commit apart from the next commit. */
const countsInCommit = 1_024;
/** A stored count up to this is a plain count from 1. A higher one is a time. */
const countMax = (commitsApart - firstOfSteps) * countsInCommit - 1;
/** `versionOf` is the same from this place of a commit on. Times use only such places, so their versions never go down. */
const firstOfTimes = 2 ** 15, timesInCommit = 2 ** 32 - firstOfTimes;
/** The last time whose version is below that of the next transaction, with room to count on. It is in the year 2100. */
const timeMax = (commitsApart - 2 * firstOfSteps - 1) * timesInCommit;
const lastName = "last-step";

/** The stored form. Later versions must read it. */
type Last = readonly [origin: string, commit: number, count: number];

export function commitOf({ offset }: CopyState, transaction: number): number {
  return offset + commitsApart * transaction;
}

export class StepPositions {
  readonly #stage: Pick<StageContext, "memory">;
  #last: Last = ["", 0, 0];

  constructor(stage: Pick<StageContext, "memory">) {
    this.#stage = stage;
  }

  /** The commit of the last step that was counted. */
  get commit(): number {
    return this.#last[1];
  }

  async load({ origin }: CopyState): Promise<void> {
    const last: Last = JSON.parse(
      await this.#stage.memory?.load(lastName) ?? "[]",
    );
    if (last[0] === origin) this.#last = last;
  }

  /** The position of a step behind this transaction. Only with `rises` it differs from that of the last step. */
  async next(
    state: CopyState,
    transaction: number,
    rises: boolean,
  ): Promise<string> {
    const commit = commitOf(state, transaction);
    let count = commit === this.#last[1] ? this.#last[2] : 0;
    if (rises) {
      const nowMs = Math.min(Math.floor(systemClock.nowMs()), timeMax);
      count = Math.max(count + 1, nowMs);
      this.#last = [state.origin, commit, count];
      await this.#stage.memory?.save(lastName, JSON.stringify(this.#last));
    }
    const [first, inCommit] = count > countMax
      ? [firstOfTimes, timesInCommit]
      : [0, countsInCommit];
    return positionText(
      BigInt(commit + firstOfSteps + Math.floor(count / inCommit)),
      first + count % inCommit,
    );
  }
}
