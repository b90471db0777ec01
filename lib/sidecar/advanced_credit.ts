/**
 * A stream of SourceRouter names its source only in its records, and its producer waits for credit first. So a sidecar
 * advances some credit before it knows which flow takes the stream. The first grants of that flow pay the advance back.
 * Until then, records wait here for these grants, so that none is rejected for lack of credit.
 */
import { pushService } from "../../proto/services.ts";
import { abortable } from "../base/abortable.ts";
import { readable } from "../router/handlers/source/batch_in.ts";

const { request, response } = pushService.methods.pushRecords;

export class AdvancedCredit {
  #owed: number;
  /** Credit of the flow that no record has used. */
  #free = 0;
  #wake: () => void = () => {};

  constructor(records: number) {
    this.#owed = records;
  }

  /** The message for the flow. A batch is split if its credit comes in parts; its acks may come in parts anyway. */
  async *covered(
    message: Uint8Array,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array, void, void> {
    await this.#credit(signal);
    if (this.#owed === 0) return yield message;
    const { batch, ...notes } = readable(() => request.decode(message));
    if (!batch?.records.length) return yield message;
    for (let first = true; batch.records.length > 0; first = false) {
      await this.#credit(signal);
      const count = this.#owed > 0 ? this.#free : Infinity;
      const records = batch.records.splice(0, count);
      this.#free -= records.length;
      yield request.encode({ ...first && notes, batch: { ...batch, records } });
    }
  }

  /** The answer for the producer. Undefined for a grant that the producer had in advance. */
  repaid(answer: Uint8Array): Uint8Array | undefined {
    const grant = this.#owed > 0 && response.decode(answer).credits;
    if (!grant) return answer;
    const paid = Math.min(this.#owed, Number(grant.credits));
    this.#owed -= paid;
    this.#free += paid;
    this.#wake();
    const credits = grant.credits - BigInt(paid);
    if (credits === 0n) return undefined;
    return response.encode({ credits: { ...grant, credits } });
  }

  async #credit(signal: AbortSignal): Promise<void> {
    while (this.#owed > 0 && this.#free === 0) {
      await abortable(new Promise<void>((wake) => this.#wake = wake), signal);
    }
  }
}
