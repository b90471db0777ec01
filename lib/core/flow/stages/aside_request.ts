/**
 * An operator's request to make a held record a dead letter. The batch makes no call while the dead letter is stored,
 * and only then goes on without the record. So if the store refuses, nothing has changed.
 */
import { markOf } from "../acks/receipts.ts";
import { RecordStatus } from "../calls/lane_batch.ts";
import type { FailedRecord } from "../ports.ts";
import type { HeldFacts } from "./held_record.ts";
import type { CallingBatch } from "./next_call.ts";

/** A stage remembers so many records that were set aside. A repeated request for an older one finds no record. */
const namesSetAsideMax = 100;

export class AsideRequest {
  readonly #calling: CallingBatch;
  readonly #held: Pick<HeldFacts, "position" | "name" | "failure">;
  readonly #outcome: PromiseWithResolvers<boolean> = Promise.withResolvers();
  #isOpen = true;

  constructor(calling: CallingBatch, held: HeldFacts) {
    this.#calling = calling;
    this.#held = held;
  }

  /** As `HeldRecord.setAside`. */
  get outcome(): Promise<boolean> {
    return this.#outcome.promise;
  }

  /** False once the record has ended, as when its running call passes. */
  get isWanted(): boolean {
    return this.#calling.calls.some((at) => at === this.#held.position);
  }

  /** No call of the batch may be running. Calls `ended` unless the request was given up meanwhile. */
  store(ended: (isStored: boolean) => void): void {
    const { stage, batch } = this.#calling, { position, failure } = this.#held;
    const { context, pipeline } = stage.run;
    const letter = stage.deadLetters.letterOf(
      batch.buffer(position),
      batch.indexes[position]!,
      failure,
      batch.triesOf(position),
    );
    context.ports.deadLetters.put([letter], pipeline.deadLetter).then(() => {
      if (!this.#isOpen) return;
      this.#outcome.resolve(true);
      this.#settle(letter);
      ended(true);
    }, (error) => {
      if (!this.#isOpen) return;
      this.#outcome.reject(error);
      ended(false);
    });
  }

  giveUp(): void {
    this.#isOpen = false;
    this.#outcome.resolve(false);
  }

  #settle(letter: FailedRecord): void {
    const { stage, batch, calls } = this.#calling;
    const { position, name, failure } = this.#held;
    const names = stage.counters.namesSetAside ?? [];
    stage.counters.namesSetAside = [...names, name].slice(-namesSetAsideMax);
    calls.takeOut((at) => at === position);
    batch.statuses[position] = RecordStatus.Done;
    const mark = markOf(batch.buffer(position), batch.indexes[position]!);
    stage.deadLetters.settleStored(
      batch.slots[position]!,
      mark,
      letter,
      failure,
    );
  }
}
