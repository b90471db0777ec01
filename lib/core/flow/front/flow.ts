/**
 * Moves records from sources through pipelines to sinks. A source gets the ack of a record when every required sink
 * has the record. Services, dead letters, offsets and time are reached through ports, so that tests need no network.
 *
 * Every accepted record is settled, rejected, or in flight. Records that are in flight when the flow closes have no
 * ack, so their sources send them again.
 */
import type { Budget } from "../acks/budget.ts";
import type { InboundBatch } from "../acks/inbound_batch.ts";
import {
  answerAbout,
  type KeyAnswer,
  type KeyQuestion,
} from "../../dedupe/key_questions.ts";
import type { KeyTable } from "../../dedupe/key_table.ts";
import type { CompiledPipeline } from "../../topology/types.ts";
import type { FlowCounters } from "../counters.ts";
import { stopping } from "../failure.ts";
import type { FlowContext, FlowPorts } from "../flow_context.ts";
import type { FlowOptions } from "../flow_options.ts";
import {
  type PipelineReport,
  reportOf,
  withStoppedStages,
} from "./flow_report.ts";
import { AckFlusher } from "./ack_flusher.ts";
import { startHousekeeping } from "./housekeeping.ts";
import { newContext } from "./new_context.ts";
import { StageHolds } from "./stage_holds.ts";
import { stageErrorsOf } from "../stages/stage_errors.ts";
import { OffsetCommitter } from "../acks/offset_committer.ts";
import { Pipelines } from "../pipelines/pipelines.ts";
import { Repairer } from "../admission/repairer.ts";
import type { CreditAnswer } from "../admission/credits.ts";
import { grantCredits } from "../admission/credit_requests.ts";
import { Crowding } from "../admission/crowding.ts";
import { heldPartitions } from "../admission/held_partitions.ts";
import { type Handover, Receiver } from "../admission/receiver.ts";
import {
  type Replay,
  Replayer,
  type ReplayOutcome,
} from "../admission/replayer.ts";
import type { SourceListener } from "../admission/source_listener.ts";
import type { SessionHost } from "../admission/session_host.ts";
import {
  type SourceOpening,
  SourceSession,
} from "../admission/source_session.ts";
import { Sources } from "../admission/sources.ts";
import { SourceHolds } from "../admission/source_holds.ts";
import { StageEntry } from "../admission/stage_entry.ts";
import { type Places, placesOf } from "../admission/record_places.ts";
import type { RecordName } from "../traces/sighting.ts";

/** The flow of one router or sidecar. */
export class Flow implements AsyncDisposable {
  readonly counters: FlowCounters;
  readonly taps: FlowContext["taps"];
  readonly repairer: Repairer;
  readonly replayer: Replayer;
  readonly crowding: Crowding;
  readonly stageHolds: StageHolds;
  readonly #context: FlowContext;
  readonly #sources: Sources;
  readonly #pipelines: Pipelines;
  readonly #committer: OffsetCommitter;
  readonly #entry: StageEntry;
  readonly #receiver: Receiver;
  readonly #sessions: Set<SourceSession> = new Set();
  readonly #flusher: AckFlusher;
  readonly #holds: SourceHolds = new SourceHolds();
  readonly #host: SessionHost;
  readonly #cancelTick: () => void;
  #closed = false;

  constructor(ports: FlowPorts, options: FlowOptions = {}) {
    this.#context = newContext(ports, options, () => this.#flusher.flush());
    this.counters = this.#context.counters;
    this.taps = this.#context.taps;
    this.#pipelines = new Pipelines(this.#context);
    this.#sources = new Sources(this.#context, this.#pipelines);
    this.#committer = new OffsetCommitter(this.#context);
    this.#flusher = new AckFlusher(
      this.#context,
      this.#pipelines,
      this.#committer,
    );
    const entry = this.#entry = new StageEntry(this.#context);
    this.replayer = new Replayer(this.#context, this.#pipelines, entry);
    this.#receiver = new Receiver(this.#context, this.#pipelines, entry);
    this.repairer = new Repairer(this.#context, this.#pipelines);
    this.crowding = new Crowding({
      context: this.#context,
      sources: this.#sources,
      pipelines: this.#pipelines,
      sessions: this.#sessions,
    });
    this.stageHolds = new StageHolds(this.#pipelines, this.#context.flushAcks);
    this.#host = this.#sessionHost("");
    this.#cancelTick = startHousekeeping(this.#host, this.#sessions);
  }

  /** Records in flight, their bytes, and the partitions that are tracked. */
  get inFlight(): {
    readonly records: number;
    readonly bytes: number;
    readonly partitions: number;
  } {
    const { records, heldBytes, waitingBytes } = this.#context.budget;
    const { partitions } = this.#sources;
    return { records, bytes: heldBytes + waitingBytes, partitions };
  }

  get bounds(): Budget["bounds"] {
    return this.#context.budget.bounds;
  }

  /** True once the flow accepts no more records. */
  get isDraining(): boolean {
    return this.#context.isDraining;
  }

  /** Records in flight of the source with this progress name. */
  inFlightOf(name: string): number {
    return this.#sources.find(name)?.account.records ?? 0;
  }

  /** When a producer has last pushed a record to a source stage. -Infinity if none has. */
  pushedMs(pipelineId: string, stageId: string): number {
    return this.#pipelines.get(pipelineId)?.pushedMs.get(stageId) ?? -Infinity;
  }

  /** Opens a stream of a source. Throws Unavailable while the flow drains. */
  openSource(
    listener: SourceListener,
    opening: SourceOpening = {},
  ): SourceSession {
    if (this.#context.isDraining) throw stopping("open source");
    const { pipelineId = "", producerId = "" } = opening;
    const host = pipelineId === "" ? this.#host : this.#sessionHost(pipelineId);
    const session = new SourceSession(host, listener, opening);
    session.producerId = producerId;
    this.#sessions.add(session);
    return session;
  }

  /** Grants credit that any stream of the source can use. */
  requestCredits(
    sourceId: string,
    requested: number,
    pipelineId = "",
  ): CreditAnswer {
    const source = this.#sources.get(sourceId, pipelineId);
    return grantCredits(this.#context, source, requested);
  }

  /** Finds the given partitions to which another connected producer pushes here. */
  heldPartitions(
    name: string,
    partitions: readonly number[],
    producerId: string,
  ): Promise<readonly number[]> {
    return heldPartitions(this.#sources, name, partitions, producerId);
  }

  /**
   * Starts a pipeline, or a new version of it. Records in an older version finish there first. If that version cannot
   * finish them, they move to the new one.
   */
  setPipeline(pipeline: CompiledPipeline): void {
    this.#sources.noteVersion(pipeline);
    this.#flusher.flush(() => this.#pipelines.set(pipeline));
  }

  /**
   * No batch of any source enters until the result is called, and the changes of pipelines meanwhile are one command.
   * With `sourceId`, only its pushed batches wait.
   */
  holdSources(sourceId?: string): () => void {
    const isCommand = sourceId === undefined;
    this.#holds.add(sourceId);
    if (isCommand) this.#pipelines.beginCommand();
    return () => {
      this.#holds.remove(sourceId);
      if (this.#closed) return;
      this.#flusher.flush(() => isCommand && this.#pipelines.endCommand());
    };
  }

  /** No record moves to a new version until the result is called. */
  holdRestarts(): () => void {
    return this.#pipelines.holdRestarts();
  }

  /** Stops accepting records for the pipeline. Resolves when its records are settled. */
  removePipeline(pipelineId: string): Promise<void> {
    return this.#pipelines.remove(pipelineId);
  }

  /** Stops accepting records from sources for the pipeline. It still accepts records from other processes. */
  finishPipeline(pipelineId: string): void {
    this.#pipelines.finish(pipelineId);
  }

  /** Ids of the pipelines that accept records from sources. */
  get pipelineIds(): readonly string[] {
    return this.#pipelines.ids;
  }

  /** Ids of the pipelines that have had records, have trouble, or wait for another pipeline. */
  get reportedIds(): ReadonlySet<string> {
    const ids = this.#pipelines.reportedIds;
    for (const [{ run }] of this.crowding.sharedWaits) ids.add(run.pipeline.id);
    return ids;
  }

  get usedRuns(): Pipelines["usedRuns"] {
    return this.#pipelines.usedRuns;
  }

  /** The source stages of all pipelines that accept records of the source. */
  entriesOfSource(sourceId: string): ReturnType<Pipelines["entriesOf"]> {
    return this.#pipelines.entriesOf(sourceId);
  }

  /** Ids of the pipelines with a stage that waits for its service or for the store of dead letters. */
  get troubledIds(): readonly string[] {
    return this.#pipelines.troubledIds;
  }

  /** Rejects the records in a pipeline. Their sources still have them. */
  giveUpPipeline(pipelineId: string): void {
    this.#flusher.flush(() => this.#pipelines.abandonAll(pipelineId));
  }

  /** Takes the records of closed fences out of all queues and retries. */
  withdraw(): void {
    this.#pipelines.withdraw();
    this.#flusher.flush();
  }

  /** The status of a pipeline. Undefined if it does not run here. */
  report(pipelineId: string): PipelineReport | undefined {
    return reportOf(
      this.#pipelines.runsOf(pipelineId),
      this.crowding.sharedWaits,
    );
  }

  /** As `report`, with the counts of stages that have stopped. These go on from there if the stages run again. */
  totals(pipelineId: string): PipelineReport | undefined {
    const kept = this.#pipelines.keptCounters(pipelineId);
    return withStoppedStages(this.report(pipelineId), kept);
  }

  /** A new pipeline with this id counts from zero. */
  forgetCounters(pipelineId: string): void {
    this.#pipelines.forgetCounters(pipelineId);
  }

  /** A new pipeline with this id takes no record for the retry of an earlier one. */
  forgetRetries(pipelineId: string): void {
    this.#sources.forgetRetries(pipelineId);
  }

  /** Lets the resend of a settled record pass this pipeline again, or each pipeline for an empty id. */
  forgetSettled(pipelineId: string): void {
    this.#sources.forgetSettled(pipelineId);
  }

  /** The recent errors of a stage, and the record that it is stuck on. */
  stageErrors(
    pipelineId: string,
    stageId: string,
  ): ReturnType<typeof stageErrorsOf> {
    return stageErrorsOf(this.#versionsOf(pipelineId, stageId));
  }

  /** Answers another router that wants to pass these keys. `table` has the keys of the stage. */
  answerKeys(
    { pipelineId, stageId, digests }: KeyQuestion,
    table: KeyTable | undefined,
    askerGoesFirst: boolean,
  ): KeyAnswer {
    const versions = this.#versionsOf(pipelineId, stageId);
    const runs = versions.flatMap(({ dedupe }) => dedupe ?? []);
    const { keys, clock } = this.#context.ports;
    const nowMs = (keys?.clock ?? clock).nowMs();
    return answerAbout(digests, { table, runs, nowMs }, askerGoesFirst);
  }

  /** Says where a record is in this flow. */
  find(name: RecordName): Places {
    return placesOf(name, this.#host, this.#sessions);
  }

  /** Ids of the pipeline's source stages that accept records of the source. */
  entriesOf(pipelineId: string, sourceId: string): readonly string[] {
    const run = this.#pipelines.get(pipelineId);
    return run?.entriesOf(sourceId).map((index) =>
      run.pipeline.stages[index]!.id
    ) ?? [];
  }

  /** Looks for services again after a change. Without `names`, any service may have changed. */
  servicesChanged(names?: ReadonlySet<string>): void {
    this.#pipelines.servicesChanged(names);
    this.#flusher.flush();
  }

  /**
   * Applies a changed position of a partition. Records up to its offset are duplicates from now on. If an operator
   * has reset the partition, its next records are new.
   */
  positionChanged(sourceId: string, partition: number): void {
    this.#sources.positionChanged(sourceId, partition);
  }

  /** Applies all positions of a replaced state, as after a restore. */
  positionsChanged(): void {
    this.#sources.positionsChanged();
  }

  /** Moves the offset past refused records, for one partition or all. */
  skipRefused(sourceId: string, partition?: number): void {
    this.#sources.skipRefused(sourceId, partition);
    this.#flusher.flush();
  }

  /** Notes the record at which the source resumes. From this record on, records are new. */
  resumesAt(sourceId: string, partition: number, next: bigint): void {
    this.#sources.resumesAt(sourceId, partition, next);
  }

  /** The highest sequence number of a partition in memory, or -1. */
  lastNumber(name: string, partition: number): bigint {
    return this.#sources.lastNumber(name, partition);
  }

  /** As `Replayer.replayFirst`. */
  replayFirst(replays: readonly Replay[]): Promise<ReplayOutcome>[] {
    return this.replayer.replayFirst(replays);
  }

  /**
   * Accepts records from another process for a stage that runs here. Calls `done` once, with the outcome of each
   * record, or without a batch if the flow closes first. Throws NotFound, ResourceExhausted, InvalidArgument or
   * Unavailable if it accepts none of them.
   */
  receive(
    handover: Handover,
    done: (batch: InboundBatch | undefined) => void,
  ): void {
    if (this.#context.isDraining) throw stopping("accept records");
    this.#receiver.receive(handover, done);
  }

  /** Commits the offsets of the source now. Resolves when they are committed, or when one attempt has failed. */
  commitOffsets(sourceId: string): Promise<void> {
    return this.#committer.commitOf(sourceId);
  }

  /** Like `commitOffsets`, for all sources. */
  async commitAll(): Promise<void> {
    await this.#committer.commitAll();
  }

  /** From now on, no stage waits for a full batch. */
  endLingering(): void {
    this.#pipelines.endIntake();
  }

  /** Stops accepting records. Resolves when all records are settled and their offsets are committed. */
  async drain(): Promise<void> {
    this.#context.isDraining = true;
    this.#pipelines.endIntake();
    // Batches that wait for room were read already, so they are accepted too.
    for (let waited = true; waited;) {
      await this.#pipelines.settled();
      const { waitingBytes } = this.#context.budget;
      this.#flusher.flush();
      waited = this.#context.budget.waitingBytes < waitingBytes;
    }
    await this.#committer.flush();
  }

  /** For a `drain` that takes too long. Starts no further call, and resolves when the open ones have ended. */
  readonly halt = (): Promise<void> => this.#pipelines.halt();

  /** Stops at once. Records in flight have no ack. Idempotent. */
  close(): Promise<void> {
    if (this.#closed) return Promise.resolve();
    this.#closed = this.#context.isDraining = true;
    this.#cancelTick();
    for (const session of this.#sessions) session.close();
    this.#pipelines.close();
    this.#entry.close();
    this.#context.openWrites?.close();
    this.#committer.close();
    this.#context.tracer?.close();
    return Promise.resolve();
  }

  /** Calls `close`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #versionsOf(pipelineId: string, stageId: string): Pipelines["stages"] {
    return this.#pipelines.runsOf(pipelineId).flatMap(({ stages }) =>
      stages.filter(({ settings }) => settings.id === stageId)
    );
  }

  #sessionHost(pipelineId: string): SessionHost {
    return {
      context: this.#context,
      sources: this.#sources,
      pipelines: this.#pipelines,
      holds: this.#holds,
      crowding: this.crowding,
      pipelineId,
      held: () => this.#committer.commitRaised(),
      sessionClosed: async (session) => {
        this.#sessions.delete(session);
        if (session.isUnary) return;
        // The source may continue at another router, which needs the offsets.
        if (!this.#closed) await this.#committer.commitAll();
      },
      sessionWaits: (session) => void this.#flusher.waiting.add(session),
    };
  }
}
