// Pure: no I/O, no clock, no randomness.
/**
 * Remembers records of a pulled stage whose call ended before consumers had settled them, for instance because the
 * pipeline was updated. The new version soon sends them again. A consumer that still has such a record must not get
 * it twice, and its ack must count. Records are recognized by their idempotency key.
 */

/**
 * Records of a pulled stage that are recognised after a pipeline update. Older ones are sent again.
 */
export const withdrawnRecordsMax = 100_000;

/** A record that was sent to a consumer. */
export interface SentRecord {
  readonly number: number;
  /** The latest consumer of the record. */
  readonly holder: number;
  readonly place: "held" | "free" | "settled";
}

/** The records of one stage, by number and by key. */
export class WithdrawnRecords {
  readonly #records: Map<number, SentRecord> = new Map();
  /** Oldest first. */
  readonly #numbers: Map<string, number> = new Map();

  get size(): number {
    return this.#numbers.size;
  }

  /** Adds a record. If there are too many, the oldest is removed, and consumers get it again as a new record. */
  add(key: string, record: SentRecord): void {
    this.take(key);
    this.#numbers.set(key, record.number);
    this.#records.set(record.number, record);
    if (this.size <= withdrawnRecordsMax) return;
    const [oldest] = this.#numbers.keys();
    this.take(oldest!);
  }

  /** Removes and returns a record that was sent again. Undefined if no consumer had it. */
  take(key: string): SentRecord | undefined {
    const number = this.#numbers.get(key);
    if (number === undefined) return undefined;
    const record = this.#records.get(number);
    this.#numbers.delete(key);
    this.#records.delete(number);
    return record;
  }

  /** Settles a record. Returns false if it is unknown or settled already. */
  settle(number: number): boolean {
    return this.#move(number, "settled");
  }

  /** Notes that a consumer rejected a record. */
  reject(number: number): void {
    this.#move(number, "free");
  }

  /** Notes that a consumer has left. */
  leave(consumer: number): void {
    for (const { number, holder, place } of this.#records.values()) {
      if (holder === consumer && place === "held") this.#move(number, "free");
    }
  }

  #move(number: number, place: SentRecord["place"]): boolean {
    const record = this.#records.get(number);
    if (record === undefined || record.place === "settled") return false;
    this.#records.set(number, { ...record, place });
    return true;
  }
}

/** Consecutive records that can be queued together. Either all are new, or all were sent under consecutive numbers. */
export interface Run {
  readonly from: number;
  readonly to: number;
  /** Undefined if the records are new. */
  readonly sent: readonly SentRecord[] | undefined;
}

/** Splits a batch into runs. Each element is undefined if the record is new. */
export function runsOf(records: readonly (SentRecord | undefined)[]): Run[] {
  const runs: Run[] = [];
  for (let from = 0, to = 1; from < records.length; from = to++) {
    while (to < records.length && follows(records[to - 1], records[to])) to++;
    const sent = records[from] && records.slice(from, to) as SentRecord[];
    runs.push({ from, to, sent });
  }
  return runs;
}

function follows(
  before: SentRecord | undefined,
  record: SentRecord | undefined,
): boolean {
  return before === undefined || record === undefined
    ? before === record
    : record.number === before.number + 1;
}
