/**
 * Accepts records that a sidecar relays, for stages that run here. The sender gets its answer when every record is
 * settled by the last sink, so acks work across pods.
 *
 * These records have their own limit for each stage, separate from sources. Otherwise two sidecars that send records
 * to each other could both wait for room forever.
 */
import { SourceAccount } from "../acks/budget.ts";
import { Fence } from "../acks/fence.ts";
import type { InboundBatch } from "../acks/inbound_batch.ts";
import { sourceLineage } from "../lineage.ts";
import {
  Code,
  ConveyorError,
  invalidArgument,
  quote,
} from "../../../base/errors.ts";
import type { FlowContext } from "../flow_context.ts";
import type { Pipelines } from "../pipelines/pipelines.ts";
import type { StageEntry } from "./stage_entry.ts";
import type { Traceparents } from "../traces/tracer.ts";
import { malformed } from "./waiting_batches.ts";

/** Records from a sidecar for a stage. */
export interface Handover {
  readonly pipelineId: string;
  readonly stageId: string;
  /** Contains the serialized conveyor.common.RecordBatch from `start` to before `end`. The bytes must not change. */
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
  /** The lineage of each record. Undefined if all came directly from their source. */
  readonly lineages: Float64Array | undefined;
  /** The checksum of each source record, if a record needs one for its idempotency key. */
  readonly checksums?: Uint32Array;
  /** The records that the sender has sampled. */
  readonly traceparents?: Traceparents;
  /** Aborts if the sender gives up its call, as after an edit. It will send the records again, so they are withdrawn. */
  readonly signal?: AbortSignal;
}

const endless = { id: "", leftMs: () => Infinity };

export class Receiver {
  readonly #context: FlowContext;
  readonly #pipelines: Pipelines;
  readonly #entry: StageEntry;
  /** Accounts of the stages with records in flight, by pipeline and stage. */
  readonly #accounts: Map<string, SourceAccount> = new Map();

  constructor(
    context: FlowContext,
    pipelines: Pipelines,
    entry: StageEntry,
  ) {
    this.#context = context;
    this.#pipelines = pipelines;
    this.#entry = entry;
  }

  /**
   * Accepts the records. `done` is called as in an Entry. Throws NotFound if the stage does not run here,
   * ResourceExhausted if there is no room, and InvalidArgument for malformed records. It then accepts none of them.
   */
  receive(
    handover: Handover,
    done: (batch: InboundBatch | undefined) => void,
  ): void {
    const { pipelineId, stageId, bytes, start, end, lineages } = handover;
    const run = this.#pipelines.get(pipelineId);
    const stage = run?.pipeline.stages.find(({ id }) => id === stageId);
    if (run === undefined || stage === undefined || stage.kind === "relay") {
      throw new ConveyorError(
        Code.NotFound,
        `Cannot accept records for stage ${quote(stageId)} of pipeline ${
          quote(pipelineId)
        }: it does not run here`,
      );
    }
    const view = this.#context.views.records.take();
    try {
      view.reset(bytes).addBatch(start, end);
    } catch (error) {
      throw malformed(error);
    }
    if (lineages !== undefined && lineages.length !== view.count) {
      throw invalidArgument(
        "lineages",
        `must be one for each of ${view.count} records`,
        lineages.length,
      );
    }
    const key = JSON.stringify([pipelineId, stageId]);
    const account = this.#accounts.get(key) ?? new SourceAccount(key);
    if (!this.#entry.hasRoom(account, view.count, end - start)) {
      throw new ConveyorError(
        Code.ResourceExhausted,
        `Cannot accept records for stage ${
          quote(stageId)
        }: the limit for waiting records is reached, send them again later`,
      );
    }
    this.#accounts.set(key, account);
    const fence = new Fence(endless);
    const withdraw = (): void => {
      fence.close();
      this.#pipelines.withdraw();
      this.#context.flushAcks();
    };
    handover.signal?.addEventListener("abort", withdraw);
    this.#entry.enter({
      fence,
      send: (buffer) => {
        run.enterAt(stage.index, buffer, "all");
        // The batch has lingered at its sender, whose lane now waits for the answer.
        run.stages[stage.index]!.endLinger();
      },
      view,
      bytes: end - start,
      account,
      lineage: lineages ?? sourceLineage,
      checksums: handover.checksums,
      traceparents: handover.traceparents ?? new Map(),
      done: (batch) => {
        handover.signal?.removeEventListener("abort", withdraw);
        if (account.records === 0) this.#accounts.delete(key);
        done(batch);
      },
    });
  }
}
