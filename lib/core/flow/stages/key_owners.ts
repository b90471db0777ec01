// Pure: no I/O, no clock, no randomness.
/**
 * Lets a dedupe stage decide about a rewound record as it did the first time: only the owner of a known key passes.
 *
 * Take a shop with a buffer, which repeats order 7 an hour later. Both records have the same idempotency key, and
 * each read gives them new numbers. A new record is compared by its number, so the second one is dropped. But the
 * stage remembers the first one by its idempotency key, because a rewind brings nothing else back. Both rewound
 * records then match the owner, so the stage also notes the keys that have passed in this rewind.
 *
 * After a reset of the shop itself, the buffer gets order 7 again, and does not say that it is the first record. So
 * each record that matches the owner passes, unless the stage has noted its key since that reset. These notes have
 * a memory of their own, so they last as the keys do.
 */
import type { Digest } from "../../dedupe/digest.ts";
import { type KeyLimits, KeyTable } from "../../dedupe/key_table.ts";
import { sinceResetId } from "../../dedupe/memory_ids.ts";
import { identityReader, repeatsKeys } from "../../dedupe/record_keys.ts";
import { readerSuffix } from "../../topology/buffer_stages.ts";
import type { Origin } from "../acks/ack_tracker.ts";
import type { Rewound } from "../acks/inbound_batch.ts";
import type { KeyMemory } from "../ports.ts";
import type { PipelineScope } from "./stage_scope.ts";

type IdentityOf = ReturnType<typeof identityReader>;

export class KeyOwners {
  readonly #run: PipelineScope;
  readonly #identityOf: IdentityOf;
  /** Defined if a buffer can give different records the same idempotency key. */
  readonly #lastingOf: IdentityOf | undefined;
  /** The names of the sources of such a buffer. */
  readonly #sourceNames: readonly string[];
  readonly #limits: KeyLimits;
  readonly #stageId: string;
  /** The latest reset of these sources, or 0. */
  #epoch = 0;
  /** The owner of each key is the id of the rewind. */
  #passed: KeyTable | undefined;
  /** The keys whose records have arrived in that epoch, by `#noteOf`. */
  #sinceReset: KeyMemory | undefined;

  constructor(run: PipelineScope, limits: KeyLimits, stageId: string) {
    const { pipeline } = run;
    const buffered = pipeline.sources.filter((source) =>
      repeatsKeys(source) &&
      pipeline.sources.some(({ id }) => id === source.id + readerSuffix)
    );
    this.#run = run;
    this.#identityOf = identityReader(pipeline);
    this.#lastingOf = buffered.length > 0
      ? identityReader(pipeline, true)
      : undefined;
    this.#sourceNames = buffered.map(({ selector }) => selector.serviceName);
    this.#limits = limits;
    this.#stageId = stageId;
  }

  /** Call it for each batch. */
  lookForReset(): void {
    const { pipeline, context: { ports: { keys } } } = this.#run;
    const epochs = this.#sourceNames.map((name) =>
      keys?.latestEpoch?.(pipeline.id, name) ?? 0
    );
    const epoch = Math.max(0, ...epochs);
    if (epoch === this.#epoch) return;
    this.#epoch = epoch;
    this.#sinceReset ??= keys!.memoryOf(
      pipeline.id,
      sinceResetId(this.#stageId),
      this.#limits,
    );
  }

  /** What the stage compares with the owner of a key. A replayed dead letter has no window. */
  identityOf(
    { batch, place, window }: Origin,
    digest: Digest,
    nowMs: number,
  ): number {
    const isAgain = batch.rewound !== undefined || window === undefined ||
      this.#isFirstSinceReset(digest, nowMs);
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
    if (!this.#lastingOf) return;
    (this.#passed ??= new KeyTable(this.#limits)).add(digest, id, nowMs);
  }

  noteArrived(digest: Digest, nowMs: number): void {
    this.#sinceReset?.table.add(this.#noteOf(digest), 0, nowMs);
  }

  /** Stores the notes of `noteArrived`. */
  save(): void {
    this.#sinceReset?.save();
  }

  #isFirstSinceReset(digest: Digest, nowMs: number): boolean {
    if (this.#epoch === 0) return false;
    return this.#sinceReset!.table.ownerOf(this.#noteOf(digest), nowMs) ===
      undefined;
  }

  /** Differs for each reset. */
  #noteOf(digest: Digest): Digest {
    return { ...digest, a: digest.a ^ this.#epoch };
  }
}
