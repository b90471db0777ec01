/**
 * Remembers where each leader epoch has ended in what a source has read. If a new leader has lost whole
 * epochs, it names its last epoch. That epoch can be longer in its log, so the logs differ
 * from the earlier of the two ends on.
 */
import { batchAt, batchEnd } from "./message_format.ts";
import { type Position, positionAfter } from "./position.ts";

/** Ends of leader epochs that a source remembers for all its partitions. Then it forgets the oldest. */
const kafkaEpochEndsMax = 20_000;

export class EpochEnds {
  /** By origin and epoch. */
  readonly #offsets = new Map<string, number>();

  /** Notes the epochs that end before or in these whole batches. They were fetched at `from`. */
  note(origin: string, from: Position, batches: DataView): void {
    let last = from;
    for (let at = 0; at < batches.byteLength; at = batchEnd(batches, at)) {
      if (batches.getInt32(at + batchAt.leaderEpoch) !== last.epoch) {
        this.#set(origin, last);
      }
      last = positionAfter(batches, at);
    }
  }

  /** The offset from which the leader's log differs from what was read up to `read`, or -1 if it is not known. */
  divergence(origin: string, read: Position, shared: Position): number {
    if (shared.epoch === read.epoch) return shared.offset;
    const own = this.#offsets.get(`${origin}@${shared.epoch}`) ?? -1;
    return Math.min(own, shared.offset);
  }

  #set(origin: string, { epoch, offset }: Position): void {
    if (epoch < 0) return;
    this.#offsets.set(`${origin}@${epoch}`, offset);
    const [oldest] = this.#offsets.keys();
    if (this.#offsets.size > kafkaEpochEndsMax) this.#offsets.delete(oldest!);
  }
}
