/**
 * Replays dead letters, at the stage where they failed or from the start of their pipeline. A dead letter that fails
 * again keeps its id and history.
 */
import { readerSuffix } from "../../pipeline/buffer_stages.ts";
import type { Goal } from "../../pipeline/replay_routes.ts";
import { SourceAccount } from "../acks/budget.ts";
import { type InboundBatch, Outcome } from "../acks/inbound_batch.ts";
import type { Failure } from "../failure.ts";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import type { DeadLetter } from "../../../../proto/messages/dead_letters.ts";
import { WireError } from "../../../../proto/wire.ts";
import type { FlowContext, ReplayHistory } from "../flow_context.ts";
import type { PipelineRun } from "../pipelines/pipeline_run.ts";
import type { Pipelines } from "../pipelines/pipelines.ts";
import type { StageEntry } from "./stage_entry.ts";

/** A dead letter to replay. */
export interface Replay {
  readonly letterId: string;
  /** The serialized Record. The flow owns these bytes. */
  readonly record: Uint8Array;
  /** As in `FailedRecord`. It stays with the dead letter if the record fails again. */
  readonly sourceRecord?: Uint8Array;
  /** True if the record had passed its stage, and no edge or rule took it. */
  readonly isUnrouted?: boolean;
  readonly lineage: number;
  readonly pipelineId: string;
  /** The stage at which the record continues. Undefined for the start of the pipeline. */
  readonly stageId: string | undefined;
  /** A later stage. The record skips the branches that do not lead there. */
  readonly goal?: Goal;
  readonly attempts: number;
  /** In ms since the epoch. */
  readonly firstFailureMs: number;
}

/** The outcome of a replay. If it failed, the dead letter is stored under its id again. */
export type ReplayOutcome =
  | { readonly kind: "settled" }
  | {
    readonly kind: "failed";
    readonly failure: Failure;
    /** Dead letters that other sidecars made of the record. The caller stores them. */
    readonly handedBack?: readonly DeadLetter[];
  }
  | { readonly kind: "given_up" };

export class Replayer {
  readonly #context: FlowContext;
  readonly #pipelines: Pipelines;
  readonly #entry: StageEntry;
  readonly #account: SourceAccount = new SourceAccount("");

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
   * Replays a dead letter and resolves with the outcome. Rejects with NotFound if the pipeline or stage no longer
   * exists, and with ResourceExhausted if there is no room. The dead letter is then unchanged.
   */
  replay(replay: Replay): Promise<ReplayOutcome> {
    const context = this.#context;
    const run = this.#pipelines.get(replay.pipelineId);
    if (run === undefined) return gone(replay);
    const bytes = replay.record.length;
    const view = context.views.records.take();
    try {
      view.reset(replay.record).addRecord();
    } catch (error) {
      return malformed(error);
    }
    const stage = replay.stageId === undefined
      ? startOf(run, view.ids.firstSourceId)
      : stageOf(run, replay.stageId);
    if (stage !== undefined && run.pipeline.stages[stage]!.stopsAtFailure) {
      context.views.records.give(view);
      return beforeMirror(run.pipeline.stages[stage]!.id);
    }
    if (stage === undefined || !this.#entry.hasRoom(this.#account, 1, bytes)) {
      context.views.records.give(view);
      return stage === undefined ? gone(replay) : full();
    }
    const history: ReplayHistory = {
      ...replay,
      failure: undefined,
      handedBack: [],
    };
    let slot = 0;
    return new Promise((resolve) =>
      this.#entry.enter({
        run,
        stage,
        view,
        bytes,
        account: this.#account,
        lineage: replay.lineage,
        // The record is an output of the transform, so it must not be transformed again.
        hasPassed: replay.isUnrouted === true &&
          run.pipeline.stages[stage]!.kind === "transform",
        opened: ([first]) => {
          slot = first!;
          context.replays.set(slot, history);
          run.replays++;
        },
        done: (batch) => {
          context.replays.delete(slot);
          run.replays--;
          resolve(outcomeOf(batch, history));
        },
      })
    );
  }
}

function outcomeOf(
  batch: InboundBatch | undefined,
  { failure, handedBack }: ReplayHistory,
): ReplayOutcome {
  if (batch?.outcomes[0] !== Outcome.Accepted) return { kind: "given_up" };
  if (failure === undefined) return { kind: "settled" };
  return {
    kind: "failed",
    failure,
    ...handedBack.length > 0 && { handedBack },
  };
}

/** Index of the source stage that takes the records of this source. The first one if none does. */
function startOf(run: PipelineRun, sourceId: string): number | undefined {
  const { sources, stages } = run.pipeline;
  const [entry] = run.entriesOf(sourceId);
  const own = entry === undefined ? sources[0] : stages[entry];
  // A durable buffer would drop the record as a repeat, so the record starts behind it.
  return (sources.find(({ id }) => id === own?.id + readerSuffix) ?? own)
    ?.index;
}

/** Index of the stage with this id. */
function stageOf(
  { pipeline }: PipelineRun,
  stageId: string,
): number | undefined {
  // A stage of another sidecar is skipped. If both sidecars believed that the other one runs the stage, the record
  // would never arrive.
  return pipeline.stages.find(({ id, kind }) =>
    id === stageId && kind !== "relay"
  )?.index;
}

function gone({ pipelineId, stageId }: Replay): Promise<never> {
  const what = stageId === undefined
    ? `pipeline ${quote(pipelineId)}`
    : `stage ${quote(stageId)} of pipeline ${quote(pipelineId)}`;
  return Promise.reject(
    new ConveyorError(
      Code.NotFound,
      `Cannot replay dead letter: no ${what} is enabled`,
    ),
  );
}

/** The mirror would stop at the record for good, or would take it for a new change. */
function beforeMirror(stageId: string): Promise<never> {
  return Promise.reject(
    new ConveyorError(
      Code.FailedPrecondition,
      `Cannot replay dead letter: the record would reach a mirror from stage ${
        quote(stageId)
      }, and a mirror takes only the changes of its source, in order. Discard the dead letter, and run "conveyor recopy" if the mirror lacks its row`,
    ),
  );
}

function full(): Promise<never> {
  return Promise.reject(
    new ConveyorError(
      Code.ResourceExhausted,
      "Cannot replay dead letter: the limit for records in flight is reached",
    ),
  );
}

function malformed(error: unknown): Promise<never> {
  if (!(error instanceof WireError)) return Promise.reject(error);
  return Promise.reject(
    new ConveyorError(
      Code.DataLoss,
      `Cannot replay dead letter: ${error.message}`,
      { cause: error },
    ),
  );
}
