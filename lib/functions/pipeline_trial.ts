/**
 * Runs records through the flow of a router, in memory. The caller takes the place of the sources and
 * the sinks, so a trial opens no connector. It calls only transforms and lookups that have an address.
 */
import type { MessageInit } from "../../proto/codec.ts";
import type { Record, RecordId } from "../../proto/messages/common.ts";
import { WriteStatus } from "../../proto/messages/sink.ts";
import { TransformStatus } from "../../proto/messages/transform.ts";
import { sinkService, transformService } from "../../proto/services.ts";
import { batchCodec, recordCodec } from "../../proto/shared_codecs.ts";
import { advice, withAdvice } from "../base/advice.ts";
import { systemClock } from "../base/clock.ts";
import { Code, ConveyorError, quote } from "../base/errors.ts";
import { inTime } from "../base/pause.ts";
import { systemRandom } from "../base/random.ts";
import { systemScheduler } from "../base/scheduler.ts";
import { timestampOf } from "../base/wire_time.ts";
import {
  blockedText,
  longestBlocked,
} from "../core/flow/front/blocked_wait.ts";
import { Flow } from "../core/flow/front/flow.ts";
import type { StageReport } from "../core/flow/front/flow_report.ts";
import type {
  FailedRecord,
  ServiceDirectory,
  SinkPort,
  TransformPort,
} from "../core/flow/ports.ts";
import { reachable } from "../core/topology/graph.ts";
import { withStages } from "../core/topology/pipeline.ts";
import { nextStages } from "../core/topology/places.ts";
import type {
  CompiledPipeline,
  CompiledStage,
  SourceStage,
} from "../core/topology/types.ts";
import {
  type FunctionHost,
  HostedFunction,
  ownGrants,
} from "./hosted_function.ts";

/** A trial fails if a stage has trouble, and has finished no record for this time. */
const trialWaitMs = 10_000;

const { processBatch } = transformService.methods;
const { writeBatch } = sinkService.methods;

/** The end of a record at a stage. */
export type TrialEvent =
  & { readonly stage: string }
  & (
    | { readonly kind: "arrived"; readonly record: Record }
    | { readonly kind: "filtered" }
    | {
      /** A dead letter, with the record as it entered the stage. */
      readonly kind: "failed";
      readonly id: RecordId;
      readonly record: Record;
      readonly code: string;
      readonly reason: string;
    }
  );

export interface TrialOptions
  extends Pick<FunctionHost, "readSecrets" | "readConfig"> {
  /** Returns the port that answers for a transform or a lookup. The caller closes the port. */
  readonly standIn?: (stage: CompiledStage) => TransformPort | undefined;
  /** Finds the services of the stages with an address that have no stand-in. The trial closes it. */
  readonly addresses?: TrialAddresses;
}

export interface TrialAddresses
  extends Required<Pick<ServiceDirectory, "pick" | "replicas">> {
  onChange: () => void;
  close(): Promise<void>;
}

export class PipelineTrial implements AsyncDisposable {
  /** The transforms and lookups that the trial cannot call, as they were given. */
  readonly #unserved: CompiledStage[] = [];
  /** The ids of those that a record has reached. */
  readonly #reached = new Set<string>();
  readonly #pipeline: CompiledPipeline;
  readonly #flow: Flow;
  readonly #ports = new Map<string, TransformPort>();
  readonly #functions: HostedFunction[] = [];
  readonly #events: TrialEvent[] = [];
  readonly #addresses: TrialAddresses | undefined;

  private constructor(
    pipeline: CompiledPipeline,
    { addresses, readConfig }: TrialOptions,
  ) {
    this.#addresses = addresses;
    if (addresses) addresses.onChange = () => this.#flow.servicesChanged();
    this.#pipeline = pipeline;
    this.#flow = new Flow({
      clock: systemClock,
      scheduler: systemScheduler,
      random: systemRandom,
      services: {
        pick: (request) => {
          const { stageId: id } = request, port = this.#ports.get(id) as never;
          if (!port) return addresses?.pick(request);
          return request.leaveOut(id) ? undefined : { id, port };
        },
        replicas: (stage) =>
          this.#ports.has(stage.stageId)
            ? undefined
            : addresses?.replicas(stage),
        source: () => undefined,
      },
      deadLetters: {
        put: (letters) => {
          for (const letter of letters) this.#events.push(failed(letter));
          return Promise.resolve(letters.length);
        },
      },
      offsets: { committed: () => undefined, commit: () => Promise.resolve() },
      readConfig,
      release: () => {},
      warn: () => {},
    });
  }

  /** Rejects if a function cannot be loaded. */
  static async start(
    pipeline: CompiledPipeline,
    options: TrialOptions = {},
  ): Promise<PipelineTrial> {
    await using stack = new AsyncDisposableStack();
    const trial = stack.use(new PipelineTrial(pipeline, options));
    const served = withStages(pipeline, (each) => trial.#serve(each, options));
    for (const each of trial.#functions) await each.check();
    trial.#flow.setPipeline(served);
    stack.move();
    return trial;
  }

  /** The stages that records have reached, and that the trial cannot call. With them come the others of that kind behind them. */
  get lacking(): readonly CompiledStage[] {
    const reached = this.#unserved.filter(({ id }) => this.#reached.has(id));
    const behind = reachable(
      nextStages(this.#pipeline),
      reached.map(({ index }) => index),
    );
    return this.#unserved.filter(({ index }) => behind.has(index));
  }

  /** Yields the events when all records are settled, in the order of the stages. */
  async *run(
    source: SourceStage,
    given: readonly MessageInit<Record>[],
  ): AsyncGenerator<TrialEvent> {
    const before = this.#stages();
    await this.#settle(source, given);
    const after = this.#stages();
    const ended = Map.groupBy(this.#events.splice(0), ({ stage }) => stage);
    for (const index of this.#pipeline.order) {
      const { id: stage } = this.#pipeline.stages[index]!;
      const old = before.get(stage)!, now = after.get(stage)!;
      yield* ended.get(stage) ?? [];
      const filtered = now.filtered + now.dropped - old.filtered - old.dropped;
      for (let n = 0; n < filtered; n++) yield { kind: "filtered", stage };
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#flow.close();
    await this.#addresses?.close();
    for (const each of this.#functions) await each.close();
  }

  /** Gives the stage its port. With one lane and no linger, a trial is quick and has one order. */
  #serve(
    given: CompiledStage,
    options: TrialOptions,
  ): CompiledStage {
    const batch = { ...given.batch, lingerMs: 0 };
    const lanes = {
      parallelism: 1,
      followsReplicas: false,
      hasFixedLanes: true,
    };
    const stage = { ...given, ...lanes, batch, rate: undefined };
    const isDedupe = stage.selector.hosted?.kind === "dedupe";
    if (stage.kind === "source" || isDedupe) return stage;
    const port = stage.kind === "sink"
      ? this.#sink(stage.id)
      : options.standIn?.(given) ?? this.#function(stage, options);
    if (!port && stage.selector.address && this.#addresses) {
      return { ...stage, rate: given.rate };
    }
    this.#ports.set(stage.id, port ?? this.#deadEnd(stage.id));
    if (port) return stage;
    this.#unserved.push(given);
    const { hosted: _, config: _config, ...selector } = stage.selector;
    return { ...stage, kind: "transform", config: {}, selector };
  }

  #function(
    { id, selector: { hosted } }: CompiledStage,
    { readSecrets, readConfig }: TrialOptions,
  ) {
    if (hosted?.kind !== "function") return undefined;
    const loaded = new HostedFunction(`${this.#pipeline.id}/${id}`, hosted, {
      grants: ownGrants,
      readSecrets,
      readConfig,
    });
    this.#functions.push(loaded);
    return loaded;
  }

  /** Filters all records, so that no later stage gets a record that has skipped this one. */
  #deadEnd(stage: string): TransformPort {
    return {
      call: (request) => {
        this.#reached.add(stage);
        const { records } = processBatch.request.decode(request).inputBatch!;
        const results = records.map(({ id }) => ({
          originalId: id,
          status: TransformStatus.Filtered,
        }));
        return Promise.resolve(processBatch.response.encode({ results }));
      },
    };
  }

  #sink(stage: string): SinkPort {
    return {
      call: (request) => {
        for (
          const record of writeBatch.request.decode(request).batch!.records
        ) {
          this.#events.push({ kind: "arrived", stage, record });
        }
        const status = WriteStatus.Success;
        return Promise.resolve(writeBatch.response.encode({ status }));
      },
    };
  }

  /** The records enter as those of a sidecar do, so equal numbers are no duplicates. */
  async #settle(
    { id: stageId }: SourceStage,
    given: readonly MessageInit<Record>[],
  ): Promise<void> {
    if (given.length === 0) return;
    const ingestionTime = timestampOf(systemClock.nowMs());
    const bytes = batchCodec.encode({
      records: given.map((record) => ({ ...record, ingestionTime })),
    });
    const { id: pipelineId } = this.#pipeline, end = bytes.length;
    const settled = new Promise<true>((resolve) =>
      this.#flow.receive(
        { pipelineId, stageId, bytes, start: 0, end, lineages: undefined },
        () => resolve(true),
      )
    );
    for (let old = this.#stages(); !await inTime(trialWaitMs, settled);) {
      const now = this.#stages(), blocked = longestBlocked(now);
      // A record that has only begun to fail can have met a short outage.
      if (blocked && blocked.record.failingMs >= trialWaitMs / 2) {
        throw new ConveyorError(
          Code.FailedPrecondition,
          withAdvice(
            `Cannot finish the trial: ${blockedText(blocked)}`,
            advice.blocked,
          ),
        );
      }
      for (const [id, { trouble, processed }] of now) {
        if (!trouble || processed > old.get(id)!.processed) continue;
        throw new ConveyorError(
          Code.Unavailable,
          `Cannot finish the trial: stage ${
            quote(id)
          } waits. ${trouble.message}`,
        );
      }
      old = now;
    }
  }

  #stages(): ReadonlyMap<string, StageReport> {
    return this.#flow.report(this.#pipeline.id)!.stages;
  }
}

function failed(letter: FailedRecord): TrialEvent {
  const { stageId: stage, errorCode: code, errorMessage: reason } = letter;
  const record = recordCodec.decode(new Uint8Array(letter.record));
  return { kind: "failed", stage, id: record.id!, record, code, reason };
}
