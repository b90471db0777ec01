// Pure: no I/O, no clock, no randomness.
/** Calls a sink. A sink that drops repeated records gets an idempotency key with each record. No sink gets one key for two records. */
import { blockRequest, cutAtBlocks, hasBlockRows } from "./block_call.ts";
import { callIds, joinTagged } from "./equal_ids.ts";
import { extendedKey, identityKey } from "./idempotency_key.ts";
import { type LaneBatch, RecordStatus } from "./lane_batch.ts";
import type { AckTracker } from "../acks/ack_tracker.ts";
import { answeredPending } from "../failure.ts";
import { childLineage, sharesKey } from "../lineage.ts";
import type { ServiceInstance } from "../ports.ts";
import { areIdsOf, ResultMatch } from "./result_match.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";
import {
  DeliveryGuarantee,
  WriteStatus,
} from "../../../../proto/messages/sink.ts";
import { RecordJoin } from "../../../../proto/record_join.ts";
import { withWriteMark } from "../../records/batch_marks.ts";
import { RecordRewriter } from "../../records/record_rewriter.ts";
import type { WriteResultView } from "../../../../proto/write_result_view.ts";
import type { SinkStage } from "../../topology/types.ts";
import type { StageCall, WrittenRecords } from "./stage_call.ts";
import type { Views } from "../views.ts";

const unanswered = {
  code: "DATA_LOSS",
  message: "the sink returned no result for the record",
};
const batchFailed = {
  code: "UNKNOWN",
  message: "the sink reported that it wrote no record of the batch",
};

const noKey = new Uint8Array(0);

// Shared by all calls. A call does not wait while it uses them.
const join = new RecordJoin();
const keyed = new RecordRewriter();
const match = new ResultMatch();

export class SinkCall implements StageCall {
  readonly positions: Uint32Array;
  readonly sent: Uint32Array;
  readonly #settings: SinkStage;
  readonly #stageHash: number;
  readonly #views: Views["writes"];
  readonly #origins: Pick<AckTracker, "checksumOf">;
  readonly #batch: LaneBatch;
  readonly #instance: ServiceInstance<"sink">;
  readonly #isTagged: boolean;
  readonly #hasBlocks: boolean;
  readonly #writeMark: number;

  /** `stageHash` identifies the stage in lineages. Only a buffer gets a `writeMark`. */
  constructor(
    settings: SinkStage,
    stageHash: number,
    { writes }: Views,
    origins: Pick<AckTracker, "checksumOf">,
    batch: LaneBatch,
    positions: Uint32Array,
    instance: ServiceInstance<"sink">,
    writeMark = 0,
  ) {
    this.#writeMark = writeMark;
    this.#settings = settings;
    this.#stageHash = stageHash;
    this.#views = writes;
    this.#origins = origins;
    this.#batch = batch;
    const isConnector = settings.selector.hosted?.kind === "connector";
    const isInOrder = instance.answersInOrder || settings.delivery === "pull" ||
      isConnector;
    const ids = callIds(batch, positions, isInOrder ? "in order" : "together");
    // A request with blocks has no id for the mark.
    this.#hasBlocks = isConnector && writeMark === 0 && hasBlockRows(batch);
    // A sink that waits for full batches makes a file of each call.
    const mayCut = this.#hasBlocks && settings.batch.lingerMs === 0;
    this.positions = this.sent = mayCut
      ? cutAtBlocks(batch, ids.positions)
      : ids.positions;
    this.#isTagged = ids.isTagged;
    this.#instance = instance;
  }

  encode(batchId: string): Uint8Array {
    const { retry, selector: { serviceName } } = this.#settings;
    const { exactlyOnce = false, mayNeedKeys = false } = this.#instance;
    const needsKeys = exactlyOnce || mayNeedKeys;
    const changesKeys = this.#mayShareKeys() ||
      needsKeys && this.#batch.lacksKeys;
    const blocks = this.#hasBlocks && !changesKeys &&
      blockRequest(this.#batch, this.positions);
    if (blocks) return blocks;
    this.#join(changesKeys ? this.#withKeys(needsKeys) : undefined);
    const id = withWriteMark(batchId, this.#writeMark);
    const request = join.writeRequest(serviceName, id, {
      requireAck: true,
      timeoutMs: retry.attemptTimeoutMs,
      guarantee: exactlyOnce
        ? DeliveryGuarantee.ExactlyOnce
        : DeliveryGuarantee.AtLeastOnce,
      acceptsNotTried: true,
    });
    join.clear();
    return request;
  }

  decode(answer: Uint8Array): WrittenRecords {
    const batch = this.#batch;
    const { positions } = this;
    const view = this.#views.take().reset(answer);
    const written = view.idsIfAllWritten();
    // Tags do not matter if all records are written.
    const needsResults = !areIdsOf(written, batch, positions) ||
      view.status === WriteStatus.Failed;
    if (needsResults) view.addResponse();
    if (view.status === WriteStatus.Pending) {
      batch.setAll(positions, RecordStatus.Open);
      this.#views.give(view, written?.count);
      return { kind: "written", left: answeredPending, spent: answer };
    }
    if (needsResults) {
      if (view.count > 0) this.#readResults(view);
      else throwUnlessWritten(view.status);
    }
    if (batch.refused === 0) batch.setAll(positions, RecordStatus.Done);
    this.#views.give(view, written?.count);
    return { kind: "written", spent: answer };
  }

  /** Sets the status of each record. */
  #readResults(view: WriteResultView): void {
    const batch = this.#batch;
    const { hide = String } = this.#instance;
    match.match(view, batch, this.positions, this.#isTagged);
    for (let result = 0; result < view.count; result++) {
      const position = match.positions[result]!;
      if (position < 0) continue;
      if (view.notTried[result]) batch.markNotTried(position);
      else if (view.successes[result]) {
        if (view.status !== WriteStatus.Failed) {
          batch.statuses[position] = RecordStatus.Done;
        } else batch.fail(position, RecordStatus.Failed, batchFailed);
      } else {
        const message = hide(view.error(result)) ||
          "the sink did not write the record";
        if (view.retryables[result]) {
          batch.fail(position, RecordStatus.Failed, {
            code: "UNKNOWN",
            message,
          });
        } else {
          const code = "INVALID_ARGUMENT";
          batch.fail(position, RecordStatus.FailedForGood, { code, message });
        }
      }
    }
    match.markUncertain(batch);
    if (batch.wasUnclear) this.#repeatSuccessors();
    batch.failOpen(this.positions, unanswered);
  }

  /** An unclear record may be written twice. The later records of its key follow it, so that the newest is the last. */
  #repeatSuccessors(): void {
    const batch = this.#batch;
    const keys = new Set<number>();
    for (const position of this.positions) {
      const status = batch.statuses[position];
      const key = batch.orderHash(position);
      if (status === RecordStatus.Unclear) keys.add(key);
      else if (status === RecordStatus.Done && keys.has(key)) {
        batch.markUnclear(position);
      }
    }
  }

  #join(records: RecordRewriter | undefined): void {
    const batch = this.#batch, { positions } = this;
    if (this.#isTagged) return joinTagged(join, batch, positions, records);
    if (records === undefined) return batch.joinTo(join, positions);
    join.clear();
    join.addAll(records);
  }

  #mayShareKeys(): boolean {
    return this.#settings.extendsKeys ||
      this.#batch.buffers.some(({ lineage }) =>
        typeof lineage === "number"
          ? sharesKey(lineage)
          : lineage.some(sharesKey)
      );
  }

  /** The records with distinct idempotency keys. A record without a key gets one only with `needsKeys`. */
  #withKeys(needsKeys: boolean): RecordRewriter {
    const batch = this.#batch;
    keyed.reset();
    const { positions } = this, { extendsKeys } = this.#settings;
    // Most records have the lineage of the one before.
    let parent = -1, lineage = 0;
    for (let n = 0; n < positions.length; n++) {
      const buffer = batch.buffer(positions[n]!);
      const i = batch.indexes[positions[n]!]!;
      if (buffer.lineageOf(i) !== parent) {
        parent = buffer.lineageOf(i);
        const sharing = extendsKeys || sharesKey(parent);
        lineage = childLineage(parent, this.#stageHash, 0, sharing);
      }
      const view = buffer.view.serialized();
      const own = view.hasBareIds ? noKey : view.idempotencyKey(i);
      if (own.length > 0 && sharesKey(lineage)) {
        keyed.addWithKey(view, i, extendedKey(own, lineage));
      } else if (own.length === 0 && needsKeys) {
        const checksum = this.#origins.checksumOf(buffer.slots[i]!);
        const key = identityKey(view.ids, i, lineage, checksum);
        if (view.hasBareIds) keyed.addBareWithKey(view, i, key);
        else keyed.addWithKey(view, i, key);
      } else keyed.add(view, i);
    }
    return keyed;
  }
}

/**
 * Throws if a sink without results reports a failure. Its status applies to the whole batch and says nothing about a
 * single record.
 */
function throwUnlessWritten(status: WriteStatus): void {
  if (status === WriteStatus.Success) return;
  throw new ConveyorError(
    Code.Unknown,
    status === WriteStatus.Failed
      ? "Cannot write batch: the sink failed and returned no results"
      : "Cannot write batch: the sink returned no results",
  );
}
