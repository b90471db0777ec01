// Pure: no I/O, no clock, no randomness.
/**
 * Lets a dedupe stage decide about a rewound record as it did the first time: only the owner of a known key passes.
 *
 * Take a shop with a buffer, which repeats order 7 an hour later. Both records have the same idempotency key, and
 * each read gives them new numbers. A new record is compared by its number, so the second one is dropped. But the
 * stage remembers the first one by its idempotency key, because a rewind brings nothing else back. Both rewound
 * records then match the owner, so the stage also notes the keys that have passed in this rewind.
 */
import type { Digest } from "../../dedupe/digest.ts";
import { type KeyLimits, KeyTable } from "../../dedupe/key_table.ts";
import { identityReader, repeatsKeys } from "../../dedupe/record_keys.ts";
import { readerSuffix } from "../../topology/buffer_stages.ts";
import type { CompiledPipeline } from "../../topology/types.ts";
import type { Origin } from "../acks/ack_tracker.ts";
import type { Rewound } from "../acks/inbound_batch.ts";

type IdentityOf = ReturnType<typeof identityReader>;

export class KeyOwners {
  readonly #identityOf: IdentityOf;
  /** Defined if a buffer can give different records the same idempotency key. */
  readonly #lastingOf: IdentityOf | undefined;
  readonly #limits: KeyLimits;
  /** The owner of each key is the id of the rewind. */
  #passed: KeyTable | undefined;

  constructor(pipeline: CompiledPipeline, limits: KeyLimits) {
    const isBuffered = pipeline.sources.some((source) =>
      repeatsKeys(source) &&
      pipeline.sources.some(({ id }) => id === source.id + readerSuffix)
    );
    this.#identityOf = identityReader(pipeline);
    this.#lastingOf = isBuffered ? identityReader(pipeline, true) : undefined;
    this.#limits = limits;
  }

  /** What the stage compares with the owner of a key. A replayed dead letter has no window. */
  identityOf({ batch, place, window }: Origin): number {
    const isAgain = batch.rewound !== undefined || window === undefined;
    return (isAgain && this.#lastingOf || this.#identityOf)(batch.view, place);
  }

  /** What the stage remembers as the owner of a key. Undefined if that is the identity. */
  lastingOf({ batch, place }: Origin): number | undefined {
    return this.#lastingOf?.(batch.view, place);
  }

  hasPassed(digest: Digest, { id }: Rewound, nowMs: number): boolean {
    return this.#passed?.ownerOf(digest, nowMs) === id;
  }

  notePassed(digest: Digest, { id }: Rewound, nowMs: number): void {
    (this.#passed ??= new KeyTable(this.#limits)).add(digest, id, nowMs);
  }
}
