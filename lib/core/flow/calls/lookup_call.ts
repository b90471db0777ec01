// Pure: no I/O, no clock, no randomness.
/**
 * Calls a lookup and adds the metadata that it found to each record. If it found nothing, the settings of the stage
 * decide about the record. With a cache, only records without a cached answer are sent.
 */
import { messageOf } from "../../../base/errors.ts";
import { callIds, joinTagged } from "./equal_ids.ts";
import { type LaneBatch, RecordStatus } from "./lane_batch.ts";
import { nothingFound } from "../failure.ts";
import { childLineage } from "../lineage.ts";
import {
  type LookupAnswer,
  type LookupCache,
  lookupCacheKey,
} from "./lookup_cache.ts";
import {
  keyPartEntries,
  type KeyParts,
  keyPartsOf,
  namesKeyPart,
} from "./lookup_keys.ts";
import { ResultMatch } from "./result_match.ts";
import type { LookupResultView } from "../../records/lookup_result_view.ts";
import { LookupStatus } from "../../../../proto/messages/lookup.ts";
import { RecordJoin } from "../../../../proto/record_join.ts";
import { RecordRewriter } from "../../records/record_rewriter.ts";
import type { LookupStage } from "../../topology/types.ts";
import type { MadeRecords, Outputs, StageCall } from "./stage_call.ts";
import type { Views } from "../views.ts";

const none = new Uint32Array(0);
const noFields = new Uint8Array(0);
const unanswered = {
  code: "DATA_LOSS",
  message: "the lookup returned no result for the record",
};
const notText = {
  code: "DATA_LOSS",
  message: "the lookup returned a name or value that is not UTF-8",
};

// Shared by all calls. A call does not wait while it uses them.
const join = new RecordJoin();
const rewriter = new RecordRewriter();
const match = new ResultMatch();

export class LookupCall implements StageCall {
  readonly positions: Uint32Array;
  sent: Uint32Array;
  readonly #settings: LookupStage;
  readonly #stageHash: number;
  readonly #views: Views;
  readonly #cache: LookupCache | undefined;
  readonly #batch: LaneBatch;
  readonly #hide: (text: string) => string;
  /** Answers from the cache or the service, by position. */
  readonly #answers: (LookupAnswer | undefined)[];
  readonly #isTagged: boolean;
  /** The key parts that the request adds to each record, by position. */
  readonly #parts: Map<number, KeyParts> = new Map();
  /** Why the key of a record cannot be read, by position. Such a record is not sent. */
  readonly #keyFaults: Map<number, string> = new Map();
  #missed = 0;

  /** `stageHash` identifies the stage in lineages. `cache` is shared by the lanes of the stage. */
  constructor(
    settings: LookupStage,
    stageHash: number,
    views: Views,
    cache: LookupCache | undefined,
    batch: LaneBatch,
    positions: Uint32Array,
    hide: (text: string) => string = String,
  ) {
    this.#settings = settings;
    this.#stageHash = stageHash;
    this.#views = views;
    this.#cache = cache;
    this.#batch = batch;
    this.#hide = hide;
    this.#answers = new Array(batch.count);
    const isInOrder = settings.selector.hosted?.kind === "connector";
    const ids = callIds(batch, positions, isInOrder ? "in order" : "together");
    this.positions = this.sent = ids.positions;
    this.#isTagged = ids.isTagged;
  }

  encode(_batchId: string, nowMs: number): Uint8Array | undefined {
    const { selector, lookup } = this.#settings;
    // A connector reads its keys itself.
    const addsParts = !selector.hosted && lookup.keyFields.some(namesKeyPart);
    if (addsParts) this.#readParts();
    if (addsParts || this.#cache !== undefined) {
      this.sent = this.positions.filter((position) =>
        !this.#keyFaults.has(position) && !this.#isKnown(position, nowMs)
      );
      if (this.sent.length === 0) return undefined;
    }
    const rewritten = addsParts ? this.#withParts() : undefined;
    if (this.#isTagged) joinTagged(join, this.#batch, this.sent, rewritten);
    else if (rewritten) join.addAll(rewritten);
    else this.#batch.joinTo(join, this.sent);
    const request = join.lookupRequest(
      selector.serviceName,
      lookup.keyFields,
      true,
    );
    join.clear();
    return request;
  }

  decode(answer: Uint8Array | undefined, nowMs: number): MadeRecords {
    const view = this.#views.lookups.take();
    if (answer !== undefined) {
      this.#readResults(view.reset(answer).addResponse(), nowMs);
    }
    for (const [position, message] of this.#keyFaults) {
      const failure = { code: "INVALID_ARGUMENT", message };
      this.#batch.fail(position, RecordStatus.FailedForGood, failure);
    }
    const dropped: number[] = [];
    const outputs = this.#merge(dropped);
    // The view holds the bytes of the answers until they are merged.
    this.#views.lookups.give(view);
    return {
      kind: "made",
      outputs,
      split: [],
      filtered: none,
      dropped: Uint32Array.from(dropped),
      missed: this.#missed,
      ...answer && { spent: answer },
    };
  }

  #readParts(): void {
    const { keyFields } = this.#settings.lookup;
    for (const position of this.positions) {
      const { view } = this.#batch.buffer(position);
      const i = this.#batch.indexes[position]!;
      try {
        this.#parts.set(position, keyPartsOf(view, i, keyFields));
      } catch (error) {
        this.#keyFaults.set(position, messageOf(error));
      }
    }
  }

  /** The records to send, with their key parts in the metadata. */
  #withParts(): RecordRewriter {
    rewriter.reset();
    for (const position of this.sent) {
      const { view } = this.#batch.buffer(position);
      const entries = keyPartEntries(this.#parts.get(position)!);
      rewriter.add(view, this.#batch.indexes[position]!, entries);
    }
    return rewriter;
  }

  #isKnown(position: number, nowMs: number): boolean {
    const key = this.#cache && this.#cacheKey(position);
    const answer = key === undefined ? key : this.#cache!.get(key, nowMs);
    if (answer !== undefined) this.#answers[position] = answer;
    return answer !== undefined;
  }

  #cacheKey(position: number): string | undefined {
    return lookupCacheKey(
      this.#batch.buffer(position).view,
      this.#batch.indexes[position]!,
      this.#settings.lookup.keyFields,
      this.#parts.get(position),
    );
  }

  /** Stores the answer for each record. */
  #readResults(view: LookupResultView, nowMs: number): void {
    match.match(view, this.#batch, this.sent, this.#isTagged);
    match.markUncertain(this.#batch);
    for (let result = 0; result < view.count; result++) {
      const position = match.positions[result]!;
      if (position >= 0) this.#readResult(view, result, position, nowMs);
    }
  }

  #readResult(
    view: LookupResultView,
    result: number,
    position: number,
    nowMs: number,
  ): void {
    const batch = this.#batch;
    if (view.notTried[result]) return batch.markNotTried(position);
    switch (view.statuses[result]) {
      case LookupStatus.Found: {
        const { outputPrefix } = this.#settings.lookup;
        const found = view.metadata(result, outputPrefix);
        if (found !== undefined) return this.#learn(position, found, nowMs);
        return batch.fail(position, RecordStatus.FailedForGood, notText);
      }
      case LookupStatus.NotFound:
        return this.#learn(position, "miss", nowMs);
      case LookupStatus.Timeout:
        return batch.fail(position, RecordStatus.Failed, {
          code: "DEADLINE_EXCEEDED",
          message: this.#hide(view.error(result)) ||
            "the lookup of the record timed out",
        });
      default: {
        // A connector fails the whole call in an outage, and a single record only if the record is at fault.
        const status =
          view.recordAtFault[result] || this.#settings.selector.hosted
            ? RecordStatus.FailedForGood
            : RecordStatus.Failed;
        batch.fail(position, status, {
          code: "INVALID_ARGUMENT",
          message: this.#hide(view.error(result)) ||
            "the lookup of the record failed",
        });
      }
    }
  }

  #learn(position: number, answer: LookupAnswer, nowMs: number): void {
    this.#answers[position] = answer;
    // If a miss is a failure, the retry must ask the service again.
    if (answer === "miss" && this.#settings.lookup.onMiss === "error") return;
    const key = this.#cache && this.#cacheKey(position);
    if (key !== undefined) this.#cache!.set(key, answer, nowMs);
  }

  /** Puts the records with their new metadata into one buffer. Adds the positions of dropped records to `dropped`. */
  #merge(dropped: number[]): Outputs | undefined {
    const batch = this.#batch;
    const made: number[] = [];
    rewriter.reset();
    for (const position of this.positions) {
      const answer = this.#answers[position];
      if (answer === undefined) continue;
      const { onMiss } = this.#settings.lookup;
      if (answer === "miss" && onMiss === "error") {
        batch.fail(position, RecordStatus.Failed, nothingFound);
      } else if (answer === "miss" && onMiss === "drop") {
        this.#missed++;
        batch.setOutputs(position, 0, 0);
        dropped.push(position);
      } else {
        if (answer === "miss") this.#missed++;
        const more = answer === "miss" ? noFields : answer;
        const { view } = batch.buffer(position);
        rewriter.add(view, batch.indexes[position]!, more);
        batch.setOutputs(position, made.length, made.length + 1);
        made.push(position);
      }
    }
    batch.failOpen(this.positions, unanswered);
    return made.length === 0 ? undefined : this.#outputsOf(made);
  }

  #outputsOf(made: readonly number[]): Outputs {
    const { records } = this.#views;
    const view = records.take().reset(rewriter.batch()).addBatch();
    const slots = new Uint32Array(made.length);
    made.forEach((position, n) => slots[n] = this.#batch.slots[position]!);
    return {
      view,
      slots,
      lineage: this.#lineageOf(made),
      recycle: () => records.give(view),
    };
  }

  #lineageOf(made: readonly number[]): number | Float64Array {
    const { sharedLineage } = this.#batch;
    if (sharedLineage !== undefined) {
      return childLineage(sharedLineage, this.#stageHash, 0);
    }
    return new Float64Array(made).map((position) => {
      const buffer = this.#batch.buffer(position);
      const lineage = buffer.lineageOf(this.#batch.indexes[position]!);
      return childLineage(lineage, this.#stageHash, 0);
    });
  }
}
