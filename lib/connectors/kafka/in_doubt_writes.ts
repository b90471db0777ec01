/**
 * The chunks that a broker may have stored when their write failed. If the retry has all records of such a
 * chunk, it sends them with the old producer id and sequence numbers, so the broker stores them only once.
 */
import { systemClock } from "../../base/clock.ts";
import { crc32cIn } from "../../base/crc32c.ts";
import type { BatchView } from "../../core/records/batch_view.ts";
import { unchangedRetriesMax } from "../shared/sink/limits.ts";
import type { Identity, Messages } from "./produce_request.ts";

/** Time for which a sink remembers unconfirmed messages of a failed write. After it, their retry can repeat them. */
const kafkaDoubtAgeMs = 3_600_000;

export interface InDoubtWrite {
  readonly topicId: string;
  readonly partition: number;
  readonly identity: Identity;
  readonly firstSequence: number;
  /** The `fingerprint` of each message. */
  readonly prints: readonly string[];
  readonly keyHashes: readonly number[];
  /** The later writes that have sent the chunk. */
  retries: number;
}

export class InDoubtWrites {
  /** With the time at which each is forgotten. */
  readonly #open = new Map<InDoubtWrite, number>();

  get isEmpty(): boolean {
    return this.#open.size === 0;
  }

  /** True if a chunk stays unanswered although it reaches a connection. It may be too large for the link. */
  get hasSlowChunk(): boolean {
    return this.#open.keys().some(({ retries }) =>
      retries >= unchangedRetriesMax
    );
  }

  add(doubt: InDoubtWrite): void {
    this.#open.set(doubt, systemClock.monotonicMs() + kafkaDoubtAgeMs);
  }

  delete(doubt: InDoubtWrite): void {
    this.#open.delete(doubt);
  }

  /**
   * Finds the records of each chunk among these records of a topic. Forgets a chunk that the stage has divided, or
   * that must follow a repeat of an older record with one of its keys: the broker would drop the chunk.
   */
  find(
    topicId: string,
    records: readonly number[],
    printOf: (i: number) => string,
    keyHashes: readonly (number | undefined)[],
  ): Map<InDoubtWrite, number[]> {
    const unused = Map.groupBy(records, (i) => printOf(i));
    const byKey = Map.groupBy(records, (i) => keyHashes[i]);
    const found = new Map<InDoubtWrite, number[]>(),
      nowMs = systemClock.monotonicMs();
    for (const [doubt, expiresMs] of this.#open) {
      const own = doubt.topicId === topicId
        ? doubt.prints.flatMap((print) => unused.get(print)?.shift() ?? [])
        : [];
      const members = new Set(own);
      const isPreceded = doubt.topicId === topicId &&
        doubt.keyHashes.some((hash) =>
          byKey.has(hash) && !members.has(byKey.get(hash)![0]!)
        );
      if (isPreceded) this.#open.delete(doubt);
      else if (own.length === doubt.prints.length) found.set(doubt, own);
      else if (own.length > 0 || nowMs > expiresMs) this.#open.delete(doubt);
    }
    return found;
  }
}

/** A function can give a record other content at its next attempt, so the key alone is not enough. */
export function fingerprint(
  batch: BatchView,
  { out, starts, ends }: Messages,
  i: number,
): string {
  const checksum = crc32cIn(out.view, starts[i]!, ends[i]!);
  return `${batch.idempotencyKey(i).toBase64()} ${checksum}`;
}
