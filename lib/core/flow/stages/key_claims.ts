/**
 * Gives a dedupe stage one set of keys in a cluster. A record whose key is new here passes only after the other
 * routers have said that it is new to them too. Records keep their order, and one question is open at a time.
 *
 *   Routers 1 and 2 get order 7 at once, and each asks the other.
 *   The lower id goes first. Router 1 answers "busy", and router 2 gives way.
 *   Router 1 passes its copy. Router 2 holds its own, and asks again after a pause.
 *   The sink confirms, and router 1 remembers the key. Router 2 hears "known", and drops its copy.
 *
 * Had the first copy not arrived, the second would pass. A claim lives only beside its record, so a crash leaves none.
 */
import { asConveyorError } from "../../../base/errors.ts";
import { backoffMs } from "../../../base/retry.ts";
import type { Digest } from "../../dedupe/digest.ts";
import {
  type Claim,
  type KeyAnswer,
  packDigests,
} from "../../dedupe/key_questions.ts";
import { dedupeChunkKeys } from "../../limits.ts";
import { type Failure, failureOf } from "../failure.ts";
import type { RecordBuffer } from "../record_buffer.ts";
import type { StageScope } from "./stage_scope.ts";

/** Pauses before a router asks again about keys that another router has in flight, or after it got no answer. */
const dedupeAskAgain = {
  maxAttempts: Infinity,
  initialBackoffMs: 10,
  maxBackoffMs: 500,
  multiplier: 2,
};

/** The claim of one record. */
export interface RecordClaim extends Claim {
  readonly digest: Digest;
  readonly identity: number;
  ended(hasArrived: boolean): void;
}

/** The parts of the stage that act on the answers. */
export interface ClaimingStage {
  remember(digest: Digest, owner: number, ageMs: number): void;
  isDuplicate(claim: RecordClaim): boolean;
  forward(buffer: RecordBuffer, indexes: Uint32Array): void;
  drop(slots: readonly number[]): void;
}

/** A record without a claim waits only to keep its place. */
interface Held {
  readonly buffer: RecordBuffer;
  readonly index: number;
  readonly claim: RecordClaim | undefined;
  wasContested: boolean;
}

const nextStep =
  'Check with "conveyor nodes" that all routers run, and that they reach each other at their addresses for clients';

export class KeyClaims {
  /** Why the latest question has failed. */
  #failure: Failure | undefined;
  readonly #stage: StageScope;
  readonly #dedupe: ClaimingStage;
  #queued: Held[] = [];
  /** The records of the open question. They stay here until it is answered. */
  #asked: Held[] = [];
  /** Records whose keys are in flight at another router. */
  #contested: Held[] = [];
  #isAsking = false;
  /** Pauses since a contested record has moved on, or since an outage has ended. */
  #pauses = 0;
  #cancelPause: (() => void) | undefined;

  constructor(stage: StageScope, dedupe: ClaimingStage) {
    this.#stage = stage;
    this.#dedupe = dedupe;
  }

  get areNeeded(): boolean {
    return this.#stage.run.context.ports.otherKeys?.hasOthers === true ||
      this.count > 0;
  }

  get count(): number {
    return this.#queued.length + this.#asked.length + this.#contested.length;
  }

  get held(): readonly Held[] {
    return [...this.#contested, ...this.#asked, ...this.#queued];
  }

  get trouble(): Failure | undefined {
    return this.count > 0 ? this.#failure : undefined;
  }

  /** True if one of these records only waits for the next answers. */
  asksFor(slots: ReadonlySet<number>): boolean {
    const isWanted = (held: Held) => slots.has(slotOf(held));
    return this.#asked.some(isWanted) || this.#queued.some(isWanted);
  }

  /** `claims` are by index. */
  add(
    buffer: RecordBuffer,
    indexes: Uint32Array,
    claims: ReadonlyMap<number, RecordClaim>,
  ): void {
    for (const index of indexes) {
      const claim = claims.get(index);
      if (claim?.standing === "passed") claim.standing = "idle";
      buffer.retain();
      this.#queued.push({ buffer, index, claim, wasContested: false });
    }
    if (this.#asked.length === 0) this.#ask();
  }

  /** Removes the records in these slots, and returns a slot for each. */
  takeOut(slots: ReadonlySet<number>): number[] {
    const taken = this.held.filter((held) => slots.has(slotOf(held)));
    if (taken.length === 0) return [];
    const stays = (held: Held) => !slots.has(slotOf(held));
    this.#queued = this.#queued.filter(stays);
    this.#asked = this.#asked.filter(stays);
    this.#contested = this.#contested.filter(stays);
    return taken.map(end);
  }

  /** Forgets all records, and asks no more. */
  close(): void {
    this.#cancelPause?.();
    this.#queued = [];
    this.#asked = [];
    this.#contested = [];
  }

  #ask(): void {
    if (this.#isAsking) return;
    if (this.#asked.length === 0) {
      this.#asked = this.#queued.splice(0, dedupeChunkKeys);
    }
    if (this.#asked.length === 0) return;
    const { run: { context, pipeline }, settings } = this.#stage;
    const claims = this.#asked.flatMap(({ claim }) => claim ?? [])
      .filter(({ standing }) => standing !== "kept");
    for (const claim of claims) claim.standing = "asking";
    const digests = packDigests(claims.map(({ digest }) => digest));
    this.#isAsking = true;
    context.ports.otherKeys!
      .ask({ pipelineId: pipeline.id, stageId: settings.id, digests })
      .then(
        (answers) => this.#answered(claims, answers),
        (error) => this.#failed(claims, error),
      );
  }

  #answered(
    claims: readonly RecordClaim[],
    answers: readonly KeyAnswer[],
  ): void {
    if (this.#failure) this.#pauses = 0;
    this.#failure = undefined;
    if (this.#asked.length > 0) this.#learn(claims, answers);
    this.#decide();
    this.#forward();
    this.#isAsking = false;
    if (this.#contested.length > 0) this.#pause();
    this.#ask();
    this.#stage.run.context.flushAcks();
  }

  #failed(claims: readonly RecordClaim[], error: unknown): void {
    for (const claim of claims) claim.standing = "idle";
    this.#failure = { ...failureOf(asConveyorError(error)), nextStep };
    this.#isAsking = false;
    if (this.count > 0) this.#pause();
  }

  /** After a crash, two routers can have a key. Its earlier record then counts, as in a merge. */
  #learn(claims: readonly RecordClaim[], answers: readonly KeyAnswer[]): void {
    const known = answers.flatMap(({ known }) => known)
      .sort((a, b) => b.ageMs - a.ageMs);
    for (const { position, owner, ageMs } of known) {
      this.#dedupe.remember(claims[position]!.digest, owner, ageMs);
    }
    for (const position of answers.flatMap(({ busy }) => busy)) {
      claims[position]!.standing = "idle";
    }
  }

  /** Leaves the passing records in `#asked`. The own table decides, as a stopping router may have added keys to it. */
  #decide(): void {
    const dropped: number[] = [];
    this.#asked = this.#asked.filter((held) => {
      const { claim } = held;
      if (claim === undefined) return true;
      const isDuplicate = this.#dedupe.isDuplicate(claim);
      if (!isDuplicate && claim.standing === "idle") {
        held.wasContested = true;
        this.#contested.push(held);
        return false;
      }
      if (held.wasContested) this.#pauses = 0;
      if (isDuplicate) dropped.push(end(held));
      else claim.standing = "passed";
      return !isDuplicate;
    });
    this.#dedupe.drop(dropped);
  }

  /** Forwards the neighbouring records of a buffer together. */
  #forward(): void {
    while (this.#asked.length > 0) {
      const { buffer } = this.#asked[0]!;
      const other = this.#asked.findIndex((held) => held.buffer !== buffer);
      const run = this.#asked.splice(0, other < 0 ? Infinity : other);
      this.#dedupe.forward(buffer, Uint32Array.from(run, ({ index }) => index));
      for (const held of run) held.buffer.release();
    }
  }

  #pause(): void {
    const { scheduler, random } = this.#stage.run.context.ports;
    this.#cancelPause ??= scheduler.after(
      backoffMs(dedupeAskAgain, ++this.#pauses, random),
      () => {
        this.#cancelPause = undefined;
        this.#queued = this.#queued.concat(this.#contested.splice(0));
        this.#ask();
      },
    );
  }
}

function slotOf({ buffer, index }: Held): number {
  return buffer.slots[index]!;
}

/** Gives up the claim of a record that does not pass. Returns its slot. */
function end(held: Held): number {
  const slot = slotOf(held);
  held.claim?.ended(false);
  held.buffer.release();
  return slot;
}
