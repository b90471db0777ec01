// Pure: no I/O, no clock, no randomness.
/**
 * Sends the records of a pulled stage from a sidecar to a router, where consumers pull them. A record is settled here
 * when it is settled there. Records that the router did not accept are sent again. This does not count as an attempt.
 */
import { AckStatus } from "../../../../proto/messages/sidecar.ts";
import { RecordJoin } from "../../../../proto/record_join.ts";
import type { RelayAckView } from "../../../../proto/relay_ack_view.ts";
import type { AckTracker } from "../acks/ack_tracker.ts";
import { noChecksum } from "../../../base/content_checksum.ts";
import type { Failure } from "../failure.ts";
import type { ServiceInstance } from "../ports.ts";
import type { Views } from "../views.ts";
import { type LaneBatch, RecordStatus } from "./lane_batch.ts";
import { ResultMatch } from "./result_match.ts";
import type { StageCall, WrittenRecords } from "./stage_call.ts";

// Shared by all calls. A call does not wait while it uses them.
const join = new RecordJoin();
const match = new ResultMatch();

/** A stage at a router. */
export interface RelayedStage {
  readonly pipelineId: string;
  readonly stageId: string;
}

export class RelayCall implements StageCall {
  readonly positions: Uint32Array;
  readonly sent: Uint32Array;
  readonly #stage: RelayedStage;
  readonly #views: Views["relays"];
  readonly #origins: Pick<AckTracker, "checksumOf">;
  readonly #batch: LaneBatch;
  readonly #sender: string;

  constructor(
    stage: RelayedStage,
    { relays }: Views,
    origins: Pick<AckTracker, "checksumOf">,
    batch: LaneBatch,
    positions: Uint32Array,
    { port }: ServiceInstance<"relay">,
  ) {
    this.#stage = stage;
    this.#views = relays;
    this.#origins = origins;
    this.#batch = batch;
    this.#sender = port.sender;
    this.positions = this.sent = positions;
  }

  encode(batchId: string): Uint8Array {
    this.#batch.joinTo(join, this.positions);
    const to = { ...this.#stage, sender: this.#sender };
    const request = join.receiveRequest(
      to,
      batchId,
      this.#lineages,
      this.#checksums,
    );
    join.clear();
    return request;
  }

  decode(answer: Uint8Array): WrittenRecords {
    const view = this.#views.take();
    view.reset(answer).addResponse();
    const left = this.#readAcks(view);
    this.#views.give(view);
    return { kind: "written", left };
  }

  /** Sets the status of each record that has an answer. Returns why others are left. */
  #readAcks(view: RelayAckView): Failure | undefined {
    const batch = this.#batch;
    if (view.count === 0 && view.success) {
      batch.setAll(this.positions, RecordStatus.Done);
      return undefined;
    }
    let reason = view.refusal;
    match.match(view, batch, this.positions);
    for (let result = 0; result < view.count; result++) {
      const position = match.positions[result]!;
      if (position < 0) continue;
      switch (view.statuses[result]) {
        case AckStatus.Success:
          batch.statuses[position] = RecordStatus.Done;
          break;
        case AckStatus.Failed:
          batch.fail(position, RecordStatus.FailedForGood, {
            code: "INVALID_ARGUMENT",
            message: view.error(result) || "the router refused the record",
          });
          break;
        default:
          reason ||= view.error(result);
      }
    }
    const isLeft = this.positions.some((position) =>
      batch.statuses[position] === RecordStatus.Open
    );
    const message = reason || "the router did not accept every record";
    return isLeft ? { code: "UNAVAILABLE", message } : undefined;
  }

  /** The checksum of each source record. Undefined if no idempotency key needs one. */
  get #checksums(): Uint32Array | undefined {
    const { lacksKeys, slots } = this.#batch;
    if (!lacksKeys) return undefined;
    const all = this.positions.map((at) =>
      this.#origins.checksumOf(slots[at]!)
    );
    return all.every((it) => it === noChecksum) ? undefined : all;
  }

  /** The lineage of each record. Undefined if all came directly from their source. */
  get #lineages(): Float64Array | undefined {
    const batch = this.#batch;
    if (batch.sharedLineage === 0) return undefined;
    return Float64Array.from(
      this.positions,
      (at) => batch.buffer(at).lineageOf(batch.indexes[at]!),
    );
  }
}
