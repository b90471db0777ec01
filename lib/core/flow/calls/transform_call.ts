// Pure: no I/O, no clock, no randomness.
/**
 * Calls a transform. Each record gets one result, which is found by the record's id. The records in a result replace
 * the original one and share its ack. They are not decoded. A function answers by position instead.
 */
import { Code, ConveyorError } from "../../../base/errors.ts";
import { ByteWriter } from "../../records/byte_writer.ts";
import {
  endAnswer,
  malformedAnswer,
  readAnswer,
} from "../../records/function_answer.ts";
import { replicasKeptMax } from "../../limits.ts";
import {
  type ChangeForm,
  DroppedChanges,
  type FollowUp,
} from "./dropped_changes.ts";
import { KeptRemovals } from "./kept_removals.ts";
import { batchCodec } from "../../../../proto/shared_codecs.ts";
import { RecordView } from "../../../../proto/record_view.ts";
import { callIds, joinTagged, tagOf } from "./equal_ids.ts";
import type { Failure } from "../failure.ts";
import { type LaneBatch, RecordStatus } from "./lane_batch.ts";
import { childLineage, sharedKeys, sharesKey } from "../lineage.ts";
import type { ServiceInstance } from "../ports.ts";
import { areIdsOf, ResultMatch } from "./result_match.ts";
import type { TextField } from "../../../../proto/bad_texts.ts";
import { TransformStatus } from "../../../../proto/messages/transform.ts";
import { RecordJoin } from "../../../../proto/record_join.ts";
import { RecordRewriter } from "../../records/record_rewriter.ts";
import type { TransformResultView } from "../../../../proto/transform_result_view.ts";
import type { TransformStage } from "../../topology/types.ts";
import type { MadeRecords, SplitRecord, StageCall } from "./stage_call.ts";
import type { Views } from "../views.ts";

const unanswered = {
  code: "DATA_LOSS",
  message: "the transform returned no result for the record",
};
const nothingMade = {
  code: "DATA_LOSS",
  message: "the transform reported success but returned no record",
};
const nameless = {
  code: "DATA_LOSS",
  message: "the transform returned a record without id.source_id",
};

function notUtf8(field: TextField): Failure {
  return {
    code: "DATA_LOSS",
    message: `the transform returned a record whose ${field} is not UTF-8`,
  };
}

const none = new Uint32Array(0);

// Shared by all calls. A call does not wait while it uses them.
const join = new RecordJoin();
const match = new ResultMatch();
const untagged = new RecordRewriter();

/**
 * For each stage, the ids of the instances that have repeated a tag. Only they get equal ids in one call. Outputs nearly
 * always differ, so any other instance would have to do its work twice.
 */
const repeatingTags = new WeakMap<TransformStage, Set<string>>();

export class TransformCall implements StageCall {
  readonly positions: Uint32Array;
  readonly sent: Uint32Array;
  readonly #settings: TransformStage;
  readonly #isFunction: boolean;
  readonly #stageHash: number;
  readonly #views: Views["transforms"];
  readonly #batch: LaneBatch;
  readonly #hide: (text: string) => string;
  readonly #instanceId: string;
  readonly #isTagged: boolean;
  readonly #filtered: number[] = [];
  readonly #split: SplitRecord[] = [];
  /** Set if the call is for changes that the transform has dropped before. */
  readonly #form: ChangeForm | undefined;
  readonly #again: number[] = [];
  readonly #removals: KeptRemovals | undefined;

  /** `stageHash` identifies the stage in lineages. */
  constructor(
    settings: TransformStage,
    stageHash: number,
    { transforms }: Views,
    batch: LaneBatch,
    positions: Uint32Array,
    { id, hide = String }: Pick<ServiceInstance, "id" | "hide">,
    isClosure = false,
  ) {
    this.#form = batch.dropped?.formAt(positions[0]!);
    this.#isFunction = isClosure || settings.selector.hosted !== undefined ||
      this.#form === "delete";
    this.#settings = settings;
    this.#stageHash = stageHash;
    this.#views = transforms;
    this.#batch = batch;
    this.#hide = hide;
    this.#instanceId = id;
    const equalIds = repeatingTags.get(settings)?.has(id)
      ? "together"
      : "apart";
    const ids = callIds(
      batch,
      batch.dropped?.alike(positions) ?? positions,
      this.#isFunction ? "in order" : equalIds,
    );
    this.positions = this.sent = ids.positions;
    this.#isTagged = ids.isTagged;
    this.#removals = KeptRemovals.of(batch, ids.positions);
  }

  encode(batchId: string): Uint8Array | undefined {
    if (this.#form === "delete") return undefined;
    const { selector: { serviceName }, config } = this.#settings;
    const inserts = this.#form && viewOfBatch(this.#changedRecords());
    if (this.#isTagged) joinTagged(join, this.#batch, this.positions, inserts);
    else if (inserts) join.addAll(inserts);
    else this.#batch.joinTo(join, this.positions);
    const request = join.processRequest(serviceName, batchId, config, true);
    join.clear();
    return request;
  }

  decode(given: Uint8Array | undefined): MadeRecords {
    const answer = given ?? this.#answerWithDeletes();
    const view = this.#views.take();
    const made = this.#isFunction
      ? this.#decodeFunction(view, answer)
      : this.#decodeService(view, answer);
    return this.#removals?.mark(view) ? { ...made, spent: answer } : made;
  }

  /** A serialized RecordBatch with the dropped changes in their present form. */
  #changedRecords(): Uint8Array {
    const dropped = this.#batch.dropped!;
    const records = Array.from(this.positions, (at) => dropped.recordAt(at));
    return batchCodec.encode({ records });
  }

  #answerWithDeletes(): Uint8Array {
    const outputs = new ByteWriter().raw(this.#changedRecords());
    return endAnswer(outputs, this.positions.length, []).slice();
  }

  #decodeService(view: TransformResultView, answer: Uint8Array): MadeRecords {
    const batch = this.#batch;
    const { positions } = this;
    view.reset(answer);
    if (
      positions.length === batch.count && !this.#isTagged &&
      !this.#form && !this.#removals &&
      areIdsOf(view.idsIfOneOutputEach(), batch, positions) &&
      !view.outputs.ids.hasNameless
    ) {
      batch.setOneOutputEach();
      const slots = batch.slots.slice(0, batch.count);
      return this.#result(view, slots, this.#lineageOfOneForEach(view));
    }
    view.reset(answer).addResponse();
    match.match(view, batch, positions, this.#isTagged);
    match.markUncertain(batch);
    const slots = new Uint32Array(view.outputs.count);
    for (let result = 0; result < view.count; result++) {
      const position = match.positions[result]!;
      if (position >= 0) this.#readResult(view, result, position, slots);
    }
    batch.failOpen(positions, unanswered);
    const made = this.#result(view, slots, this.#lineageOf(view));
    if (!this.#isTagged) return made;
    this.#noteTags(view);
    removeTags(view);
    return { ...made, spent: answer };
  }

  #noteTags({ count, tags }: TransformResultView): void {
    const isRepeated = match.positions.subarray(0, count).some((at, result) =>
      at >= 0 && tags[result] === tagOf(at)
    );
    const known = repeatingTags.get(this.#settings) ?? new Set();
    repeatingTags.set(this.#settings, known);
    if (known.size > replicasKeptMax) known.clear();
    if (this.#batch.wasUnclear) known.delete(this.#instanceId);
    else if (isRepeated) known.add(this.#instanceId);
  }

  #decodeFunction(view: TransformResultView, answer: Uint8Array): MadeRecords {
    const batch = this.#batch;
    const { positions } = this;
    const { outputs: { length }, outcomes, halt } = readAnswer(
      answer,
      positions.length,
    );
    const waits = halt?.waitMs !== undefined;
    // After earlier results, the next call begins with the waiting record.
    if (waits && outcomes.length === 0) {
      const options = { retryDelayMs: halt.waitMs || undefined };
      throw new ConveyorError(Code.Unavailable, halt.message, options);
    }
    const outputs = view.reset(answer).outputs.addBatch(0, length);
    let count = 0;
    let isSplit = false;
    for (const outcome of outcomes) {
      if (typeof outcome === "string") continue;
      count += outcome;
      isSplit ||= outcome > 1;
    }
    if (count !== outputs.count || outputs.ids.hasNameless) {
      throw malformedAnswer();
    }
    const slots = new Uint32Array(count);
    const lineage = (isSplit ? undefined : this.#singleLineage) ??
      new Float64Array(count);
    for (let n = 0, start = 0; n < positions.length; n++) {
      const position = positions[n]!;
      const outcome = outcomes[n];
      if (halt && !waits && n === outcomes.length) {
        const failure = { code: "UNKNOWN", message: halt.message };
        this.#fail(position, RecordStatus.Failed, failure);
      } else if (outcome === undefined) batch.markNotTried(position);
      else if (typeof outcome === "string") {
        this.#fail(position, RecordStatus.FailedForGood, {
          code: "INVALID_ARGUMENT",
          message: outcome,
        });
      } else {
        const end = start + outcome;
        this.#setOutputs(position, view, slots, start, end);
        if (typeof lineage !== "number" && start < end) {
          this.#setLineages(lineage, position, view, start, end);
        }
        start = end;
      }
    }
    return this.#result(view, slots, lineage);
  }

  #result(
    view: TransformResultView,
    slots: Uint32Array,
    lineage: number | Float64Array,
  ): MadeRecords {
    const records = Math.max(view.count, view.outputs.count);
    const views = this.#views;
    const recycle = (): void => views.give(view, records);
    return {
      kind: "made",
      outputs: { view: view.outputs, slots, lineage, recycle },
      split: this.#split,
      filtered: Uint32Array.from(this.#filtered),
      dropped: none,
      again: this.#again.length > 0
        ? Uint32Array.from(this.#again).sort()
        : undefined,
    };
  }

  #readResult(
    view: TransformResultView,
    result: number,
    position: number,
    slots: Uint32Array,
  ): void {
    const batch = this.#batch;
    if (view.notTried[result]) return batch.markNotTried(position);
    const status = view.statuses[result];
    const isMade = status === TransformStatus.Success ||
      status === TransformStatus.Split;
    if (!isMade && status !== TransformStatus.Filtered) {
      const failed = view.recordAtFault[result]
        ? RecordStatus.FailedForGood
        : RecordStatus.Failed;
      return this.#fail(position, failed, {
        code: "INVALID_ARGUMENT",
        message: this.#hide(view.error(result)) ||
          `the transform returned status ${status} without a message`,
      });
    }
    const start = view.outputsStart(result);
    const end = isMade ? view.outputsEnd(result) : start;
    if (status === TransformStatus.Success && start === end) {
      return batch.fail(position, RecordStatus.FailedForGood, nothingMade);
    }
    const failure = failureIn(view, start, end);
    if (failure) {
      return batch.fail(position, RecordStatus.FailedForGood, failure);
    }
    this.#setOutputs(position, view, slots, start, end);
  }

  #fail(position: number, status: RecordStatus, failure: Failure): void {
    const { dropped } = this.#batch;
    if (dropped?.isQuestion(position)) {
      this.#follow(dropped.advance(position, "failed"), position);
    } else this.#batch.fail(position, status, failure);
  }

  #end(position: number): void {
    this.#batch.setOutputs(position, 0, 0);
    this.#filtered.push(position);
  }

  /** Only the stages on the way to a mirror stop at a failure. */
  #drop(position: number): void {
    if (!this.#settings.stopsAtFailure) return this.#end(position);
    const batch = this.#batch, { view } = batch.buffer(position);
    batch.dropped ??= new DroppedChanges();
    const index = batch.indexes[position]!;
    this.#follow(batch.dropped.drop(position, view, index), position);
  }

  #follow(step: FollowUp, position: number): void {
    if (step === "end") return this.#end(position);
    this.#batch.setOutputs(position, 0, 0);
    this.#again.push(position);
  }

  #setOutputs(
    position: number,
    view: TransformResultView,
    slots: Uint32Array,
    start: number,
    end: number,
  ): void {
    const batch = this.#batch;
    if (start === end) return this.#drop(position);
    if (batch.dropped?.isQuestion(position)) {
      return this.#follow(batch.dropped.advance(position, "kept"), position);
    }
    this.#removals?.note(position, view, start, end);
    const slot = batch.slots[position]!;
    for (let i = start; i < end; i++) slots[i] = slot;
    batch.setOutputs(position, start, end);
    if (end - start > 1) this.#split.push({ slot, more: end - start - 1 });
  }

  #lineageOfOneForEach(view: TransformResultView): number | Float64Array {
    const { count } = this.#batch;
    const lineage = this.#singleLineage ?? new Float64Array(count);
    if (typeof lineage !== "number") {
      for (let position = 0; position < count; position++) {
        this.#setLineages(lineage, position, view, position, position + 1);
      }
    }
    return lineage;
  }

  /** The lineage of each output. One number if each record has one output and all lineages are equal. */
  #lineageOf(view: TransformResultView): number | Float64Array {
    const { count } = view.outputs;
    const shared = this.#singleLineage;
    let single = count === view.count;
    for (let result = 0; single && result < count; result++) {
      single = view.outputsStart(result) === result;
    }
    if (single && shared !== undefined) return shared;
    const lineages = new Float64Array(count);
    for (let result = 0; result < view.count; result++) {
      const position = match.positions[result]!;
      if (position < 0) continue;
      const start = view.outputsStart(result);
      const end = view.outputsEnd(result);
      this.#setLineages(lineages, position, view, start, end);
    }
    return lineages;
  }

  /** The lineage of an output that is the only one of its record. Undefined if these differ. */
  get #singleLineage(): number | undefined {
    const { sharedLineage } = this.#batch;
    if (sharedLineage === undefined || sharesKey(sharedLineage)) {
      return undefined;
    }
    return childLineage(sharedLineage, this.#stageHash, 0);
  }

  /** Sets the lineages of one record's outputs. */
  #setLineages(
    lineages: Float64Array,
    position: number,
    { outputs }: TransformResultView,
    start: number,
    end: number,
  ): void {
    const buffer = this.#batch.buffer(position);
    const index = this.#batch.indexes[position]!;
    const lineage = buffer.lineageOf(index);
    if (end - start === 1 && !sharesKey(lineage)) {
      lineages[start] = childLineage(lineage, this.#stageHash, 0);
      return;
    }
    const parent = { view: buffer.view, index, lineage };
    const shares = sharedKeys(parent, outputs, start, end);
    for (let i = start; i < end; i++) {
      const place = i - start;
      lineages[i] = childLineage(lineage, this.#stageHash, place, shares(i));
    }
  }
}

function viewOfBatch(bytes: Uint8Array): RecordView {
  return new RecordView().reset(bytes).addBatch(0, bytes.length);
}

/** Moves the outputs to a new buffer, without the tags that the transform has copied with their ids. */
function removeTags({ outputs, badTexts }: TransformResultView): void {
  untagged.reset();
  for (let i = 0; i < outputs.count; i++) untagged.addWithTag(outputs, i, 0);
  outputs.reset(untagged.batch()).addBatch(0, untagged.length, badTexts);
}

/** Why a record's outputs cannot be used. Undefined if they can. */
function failureIn(
  { badTexts, outputs: { ids: { sourceIds } } }: TransformResultView,
  start: number,
  end: number,
): Failure | undefined {
  for (let i = start; i < end; i++) {
    const badText = badTexts.get(i);
    if (badText !== undefined) return notUtf8(badText);
    if (sourceIds[i] === "") return nameless;
  }
  return undefined;
}
