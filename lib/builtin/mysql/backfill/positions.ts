/**
 * Gives records their positions. A change has the number of its transaction. The steps of a copy lie between two
 * transactions, and on an idle server many lie between the same two. So they are counted. The cluster has each count
 * before a target sees it, because a target that is ahead of the cursor would skip a lower one.
 */
import { positionText } from "../../../data/table_change.ts";
import type { StageMemory } from "../../../connector/contract.ts";
import type { CopyState } from "./copy_state.ts";

/** The commits from one transaction to the next. The versions of its changes need the first 32. */
const commitsApart = 1_024, firstOfSteps = 32;
/** `versionOf` keeps this many counts of a commit apart from the next commit. */
const countsInCommit = 1_024;
const countMax = (commitsApart - firstOfSteps) * countsInCommit - 1;
const lastName = "last-step";

/** The stored form. Later versions must read it. */
type Last = readonly [origin: string, commit: number, count: number];

export function commitOf({ offset }: CopyState, transaction: number): number {
  return offset + commitsApart * transaction;
}

export class StepPositions {
  readonly #memory: StageMemory | undefined;
  #last: Last = ["", 0, 0];

  constructor(memory: StageMemory | undefined) {
    this.#memory = memory;
  }

  /** The commit of the last step that was counted. */
  get commit(): number {
    return this.#last[1];
  }

  async load({ origin }: CopyState): Promise<void> {
    const last: Last = JSON.parse(await this.#memory?.load(lastName) ?? "[]");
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
      this.#last = [
        state.origin,
        commit,
        count = Math.min(count + 1, countMax),
      ];
      await this.#memory?.save(lastName, JSON.stringify(this.#last));
    }
    return positionText(
      BigInt(commit + firstOfSteps + Math.floor(count / countsInCommit)),
      count % countsInCommit,
    );
  }
}
