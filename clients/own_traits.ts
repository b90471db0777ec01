/** What a client tells each router and sidecar about its numbers. A router that has restarted knows nothing else. */
import { beginsAt } from "../lib/records/flow/admission/offers.ts";
import { freshPartitionMin } from "../lib/records/limits.ts";
import type { MessageInit } from "../proto/codec.ts";
import type { ProducerTraits, Record } from "../proto/messages/common.ts";

type Positions = ReadonlyMap<number, bigint>;

export class OwnTraits {
  /** It fits into a signed column of 32 bits. */
  readonly freshPartition: number = freshPartitionMin +
    crypto.getRandomValues(new Uint32Array(1))[0]! % freshPartitionMin;
  /** Each change makes a new object. */
  #current: ProducerTraits;
  /** The first and the last answer of `resumePositions` since the last push. */
  #offers: { readonly first: Positions; readonly last: Positions } | undefined;

  constructor(replays: boolean) {
    this.#current = {
      replays,
      resumed: false,
      rewinds: 0,
      findsNumbers: false,
      freshPartition: this.freshPartition,
    };
  }

  get replays(): boolean {
    return this.#current.replays;
  }

  /** For one stream: a function that returns the traits at first, and after each change. */
  changes(): () => ProducerTraits | undefined {
    let sent: ProducerTraits | undefined;
    return () => sent === this.#current ? undefined : sent = this.#current;
  }

  offered(positions: Positions): void {
    this.#offers = { first: this.#offers?.first ?? positions, last: positions };
  }

  /** Notes a push without numbers. */
  pushesFresh(): void {
    if (this.#current.findsNumbers) return;
    this.#current = { ...this.#current, findsNumbers: true };
  }

  /** Notes a push with numbers. `used` has the highest number of each partition in earlier pushes. */
  pushes(records: readonly MessageInit<Record>[], used: Positions): void {
    const offers = this.#offers;
    if (offers === undefined) return;
    const { partition = 0, sequenceNumber: first } = records[0]?.id ?? {};
    if (typeof first !== "bigint") return;
    this.#offers = undefined;
    const highest = used.get(partition);
    const follows = first >= (offers.last.get(partition) ?? 0n) ||
      highest === undefined && beginsAt(offers.first, { partition, first });
    const goesBack = first <= (highest ?? -1n);
    if (!follows || this.#current.resumed && !goesBack) return;
    const rewinds = this.#current.rewinds + Number(goesBack);
    this.#current = { ...this.#current, resumed: true, rewinds };
  }
}
