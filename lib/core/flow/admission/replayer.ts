/**
 * Replays dead letters, at the stage where they failed or from the start of their pipeline. A dead letter that fails
 * again keeps its id and history.
 *
 * A batch takes several kB, so dead letters of a pipeline share one, whatever their stages. Take the dead letters a,
 * b, c and d. The stage of c is deleted. The first call starts a and b as one batch, the second refuses c, and
 * the third starts d. If the sink of a is down, b still gets its outcome.
 */
import { readerSuffix } from "../../topology/buffer_stages.ts";
import type { SentOn } from "../../topology/replay_routes.ts";
import { targetsOf } from "../../topology/route.ts";
import { SourceAccount } from "../acks/budget.ts";
import { Outcome } from "../acks/inbound_batch.ts";
import type { Passage } from "../dues/passage.ts";
import type { StageCounters } from "../counters.ts";
import { type Failure, stopping } from "../failure.ts";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { WireError } from "../../../../proto/wire.ts";
import { noChecksum } from "../../../base/content_checksum.ts";
import type { FlowContext, ReplayHistory } from "../flow_context.ts";
import type { PipelineRun } from "../pipelines/pipeline_run.ts";
import type { Pipelines } from "../pipelines/pipelines.ts";
import type { LetterCause } from "../replay_errors.ts";
import {
  type ReplayReceipts,
  runningReceipts,
  startDigest,
} from "./replay_receipts.ts";
import type { StageEntry } from "./stage_entry.ts";
import type { RecordView } from "../../../../proto/record_view.ts";
import { WireWriter } from "../../../../proto/wire_writer.ts";
import type { RecordBuffer } from "../record_buffer.ts";

/** Bytes of the replayed records that share a batch. They stay in memory until the last of them has an outcome. */
export const replayBatchBytesMax = 64 * 1024;

/** A dead letter to replay. */
export interface Replay {
  readonly letterId: string;
  /** The serialized Record. */
  readonly record: Uint8Array;
  /** As in `FailedRecord`. It stays with the dead letter if the record fails again. */
  readonly sourceRecord?: Uint8Array;
  /** True if the record had passed its stage, and then no edge or rule took it, or a condition failed. */
  readonly isUnrouted?: boolean;
  readonly lineage: number;
  /** As in `FailedRecord`. */
  readonly checksum?: number;
  readonly pipelineId: string;
  /** The stage at which the record continues. Undefined for the start of the pipeline. */
  readonly stageId: string | undefined;
  /** The id of a later stage. The record skips the branches that do not lead there. */
  readonly goal?: string;
  /** The record skips these stages. */
  readonly sentOn?: SentOn;
  /** As in `FailedRecord`. */
  readonly onlySinks?: readonly string[];
  /** Why it is a dead letter. */
  readonly cause?: LetterCause;
  readonly attempts: number;
  /** In ms since the epoch. */
  readonly firstFailureMs: number;
}

/** The outcome of a replay. If it failed, the dead letter is stored under its id again. */
export type ReplayOutcome =
  | { readonly kind: "settled" }
  | { readonly kind: "failed"; readonly failure: Failure }
  | { readonly kind: "given_up" };

/** Where a record enters its pipeline. */
interface Start {
  readonly run: PipelineRun;
  readonly stage: number;
  /** True if the record is an output of this transform, so it must not be transformed again. */
  readonly hasPassed: boolean;
}

/** A replay without its record, which is in the batch. */
interface Running extends Start, ReplayHistory {
  run: PipelineRun;
  /** Those of the stage at which it has begun. */
  readonly counters: StageCounters;
  slot: number;
  /** Undefined once the replay has its outcome. */
  resolve: ((outcome: ReplayOutcome | Promise<never>) => void) | undefined;
}

/** The field RecordBatch.records, and the size of its tag and length. */
const recordTag = 0x12;
const framingBytesMax = 6;

export class Replayer {
  /** What the replays before the last stop have left, by the ids of their dead letters. */
  left: ReadonlyMap<string, ReplayReceipts> = new Map();
  readonly #context: FlowContext;
  readonly #pipelines: Pipelines;
  readonly #entry: StageEntry;
  /** The replays of each pipeline count as one source, so a stuck pipeline leaves room for those of others. */
  readonly #accounts: WeakMap<PipelineRun, SourceAccount> = new WeakMap();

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
   * Replays the first dead letters. Returns their outcomes, or none if the first one has no room. An outcome rejects
   * with NotFound if the pipeline or stage no longer exists, and with Unavailable while the flow drains. The dead
   * letter is then unchanged.
   */
  replayFirst(replays: readonly Replay[]): Promise<ReplayOutcome>[] {
    const { messageBytesMax = Infinity } = this.#context.ports;
    // A source stage finds a record that is too large only if that comes alone.
    const bytesMax = Math.min(replayBatchBytesMax, messageBytesMax);
    const running: Running[] = [];
    const outcomes: Promise<ReplayOutcome>[] = [];
    let bytes = 0;
    for (const replay of replays) {
      const start = this.#startOf(replay);
      if (start instanceof ConveyorError) {
        if (running.length === 0) return [Promise.reject(start)];
        break;
      }
      const total = bytes + replay.record.length;
      if (running.length > 0 && total > bytesMax) break;
      if (running.length > 0 && start.run !== running[0]!.run) break;
      if (!this.#hasRoom(start.run, running.length + 1, total)) break;
      bytes = total;
      const { promise, resolve } = Promise.withResolvers<ReplayOutcome>();
      running.push(runningOf(replay, start, resolve));
      outcomes.push(promise);
    }
    if (running.length > 0) {
      this.#enter(running, replays.slice(0, running.length), bytes);
    }
    return outcomes;
  }

  /** `left`, with the receipts of the running replays. */
  get receipts(): ReadonlyMap<string, ReplayReceipts> {
    const { tracker, replays } = this.#context;
    const running = runningReceipts(
      tracker,
      replays,
      this.#pipelines.passagesOf,
    );
    return new Map([...this.left, ...running]);
  }

  /** Only a single record may exceed the room of an empty account. */
  #hasRoom(run: PipelineRun, records: number, bytes: number): boolean {
    const account = this.#accountOf(run);
    if (records === 1) return this.#entry.hasRoom(account, 1, bytes);
    const { budget } = this.#context;
    return records <= budget.recordRoom(account) &&
      bytes <= budget.byteRoom(account);
  }

  #accountOf(run: PipelineRun): SourceAccount {
    const account = this.#accounts.get(run) ?? new SourceAccount("");
    this.#accounts.set(run, account);
    return account;
  }

  /** Returns an error if the dead letter cannot be replayed. */
  #startOf(replay: Replay): Start | ConveyorError {
    const { views, isDraining } = this.#context;
    if (isDraining) return stopping("replay dead letter");
    const run = this.#pipelines.get(replay.pipelineId);
    if (run === undefined) return gone(replay.pipelineId);
    const view = views.records.take();
    try {
      view.reset(replay.record).addRecord();
    } catch (error) {
      if (error instanceof WireError) return malformed(error);
      throw error;
    }
    const stage = replay.stageId === undefined
      ? sourceStageOf(run, view.ids.firstSourceId)
      : stageOf(run, replay.stageId);
    views.records.give(view);
    if (stage === undefined) return removed(replay);
    const { id, kind } = run.pipeline.stages[stage]!;
    if (reachesMirror(run, stage, replay)) return beforeMirror(id);
    const hasPassed = replay.isUnrouted === true && kind === "transform";
    return { run, stage, hasPassed };
  }

  #enter(
    running: readonly Running[],
    replays: readonly Replay[],
    bytes: number,
  ): void {
    this.#entry.enter({
      view: this.#batchOf(replays, bytes),
      bytes,
      account: this.#accountOf(running[0]!.run),
      lineage: Float64Array.from(replays, ({ lineage }) => lineage),
      checksums: Uint32Array.from(replays, (it) => it.checksum ?? noChecksum),
      passages: this.left.size > 0
        ? running.map((each) => this.#passageOf(each))
        : undefined,
      pipelines: [running[0]!.run.pipeline],
      send: (buffer) => this.#send(running, buffer),
      acked: ({ fresh, freshCount, outcomes }) => {
        for (const place of fresh.subarray(0, freshCount)) {
          this.#end(running[place]!, outcomes[place]!);
        }
      },
      done: () => running.forEach((each) => this.#end(each, Outcome.Rejected)),
    });
  }

  #passageOf({ letterId, start }: Running): Passage | undefined {
    const left = this.left.get(letterId);
    return left?.start === start ? new Set(left.receipts) : undefined;
  }

  #batchOf(replays: readonly Replay[], bytes: number): RecordView {
    const writer = new WireWriter(bytes + replays.length * framingBytesMax);
    for (const { record } of replays) writer.uint32(recordTag).bytes(record);
    return this.#context.views.records.take().reset(writer.finish()).addBatch();
  }

  /** Sends the records in order. Neighbours with the same start go together. */
  #send(running: readonly Running[], buffer: RecordBuffer): void {
    for (const [place, each] of running.entries()) {
      each.slot = buffer.slots[place]!;
      this.#context.replays.set(each.slot, each);
      each.run.beginReplay();
    }
    const places = Uint32Array.from(running.keys());
    let from = 0;
    for (const [place, { run, stage, hasPassed }] of running.entries()) {
      const next = running[place + 1];
      const isSame = next?.run === run && next.stage === stage &&
        next.hasPassed === hasPassed;
      if (isSame) continue;
      run.enterAt(stage, buffer, places.subarray(from, place + 1), hasPassed);
      from = place + 1;
    }
  }

  #end(running: Running, outcome: Outcome): void {
    const { resolve, slot, run, refusal, counters } = running;
    if (resolve === undefined) return;
    running.resolve = undefined;
    this.#context.replays.delete(slot);
    run.replays--;
    if (outcome === Outcome.Accepted) {
      counters.replayed++;
      counters.settledMs = this.#context.ports.clock.monotonicMs();
    }
    resolve(refusal ? Promise.reject(refusal) : outcomeOf(outcome, running));
  }
}

function runningOf(
  {
    letterId,
    record,
    lineage,
    attempts,
    firstFailureMs,
    sourceRecord,
    goal,
    sentOn,
    onlySinks,
    cause,
  }: Replay,
  { run, stage, hasPassed }: Start,
  resolve: Running["resolve"],
): Running {
  const { id } = run.pipeline.stages[stage]!;
  return {
    letterId,
    start: startDigest(record, [id, hasPassed, lineage, attempts]),
    attempts,
    firstFailureMs,
    sourceRecord,
    goal,
    sentOn,
    onlySinks,
    cause,
    failure: undefined,
    run,
    counters: run.stages[stage]!.counters,
    stage,
    hasPassed,
    slot: 0,
    resolve,
  };
}

function outcomeOf(
  outcome: Outcome,
  { failure }: ReplayHistory,
): ReplayOutcome {
  if (outcome !== Outcome.Accepted) return { kind: "given_up" };
  if (failure === undefined) return { kind: "settled" };
  return { kind: "failed", failure };
}

/** Index of the source stage that takes the records of this source. The first one if none does. */
function sourceStageOf(run: PipelineRun, sourceId: string): number | undefined {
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
  return pipeline.stages.find(({ id }) => id === stageId)?.index;
}

function gone(pipelineId: string): ConveyorError {
  return new ConveyorError(
    Code.NotFound,
    `Cannot replay dead letter: no pipeline ${quote(pipelineId)} is enabled`,
  );
}

function removed({ pipelineId, stageId }: Replay): ConveyorError {
  if (stageId === undefined) return gone(pipelineId);
  return new ConveyorError(
    Code.NotFound,
    `Cannot replay dead letter: pipeline ${quote(pipelineId)} has no stage ${
      quote(stageId)
    } any more. Replay it with --from-source, which sends the source's record through all stages`,
  );
}

/** False also if the record leaves the way to the mirror at once, because that way has had it. A lookup would run again. */
function reachesMirror(
  { pipeline: { stages } }: PipelineRun,
  stage: number,
  { sentOn }: Replay,
): boolean {
  const { id, kind, routes, stopsAtFailure } = stages[stage]!;
  if (!stopsAtFailure) return false;
  if (sentOn?.from !== id || kind === "lookup" || kind === "sink") return true;
  return targetsOf(routes).map((next) => stages[next]!)
    .some((next) => next.stopsAtFailure && !sentOn.to.includes(next.id));
}

/** The mirror would stop at the record for good, or would take it for a new change. */
function beforeMirror(stageId: string): ConveyorError {
  return new ConveyorError(
    Code.FailedPrecondition,
    `Cannot replay dead letter: the record would reach a mirror from stage ${
      quote(stageId)
    }, and a mirror takes only the changes of its source, in order. Discard the dead letter, and run "conveyor recopy" if the mirror lacks its row`,
  );
}

function malformed(error: WireError): ConveyorError {
  return new ConveyorError(
    Code.DataLoss,
    `Cannot replay dead letter: ${error.message}`,
    { cause: error },
  );
}
