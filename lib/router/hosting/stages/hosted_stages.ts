/**
 * The connectors and functions that run on this router. Sources run while their pipeline is enabled.
 * Sinks and functions start with their first call, except for a sink that works between its writes.
 * An update keeps the connectors that it does not change, and the ports whose addresses it does not change.
 * A source with records in flight outlasts a pause, and takes an edit without a new read if it can.
 * Each version has its own processes for functions, as records that start again must not meet old variables.
 */
import {
  asConveyorError,
  Code,
  type ConveyorError,
  UnansweredError,
} from "../../../base/errors.ts";
import { invariant } from "../../../base/invariant.ts";
import { systemScheduler } from "../../../base/scheduler.ts";
import { HostedFunction } from "../../../functions/hosted_function.ts";
import { releaseBytes } from "../../../core/net/runtime/release_bytes.ts";
import type {
  CallLimits,
  InstanceRequest,
  ServiceInstance,
} from "../../../core/flow/ports.ts";
import { writerSuffix } from "../../../core/topology/buffer_stages.ts";
import {
  changesOnlyPolicies,
  haveSamePolicies,
} from "../../../core/topology/failure_policies.ts";
import { withLetterSink } from "../../../core/topology/letter_stage.ts";
import type {
  CompiledPipeline,
  Effect,
  ServiceSelection,
  SourceStage,
} from "../../../core/topology/types.ts";
import { changesWork } from "../../../core/flow/admission/retry_scope.ts";
import { HostedSink } from "./hosted_sink.ts";
import { HostedSource, type SourceHost } from "./hosted_source.ts";
import { usefulBytes, usefulRecords } from "./useful_bytes.ts";
import type { ConnectorStage } from "./remote_driver.ts";
import { canReadOn } from "./source_edits.ts";
import { haveSamePort, untilOpen } from "./source_ports.ts";

/** A sink or function of an old pipeline version stops after this time without a call. */
const replacedStageIdleMs = 6_000;

export type CalledStage = Pick<
  InstanceRequest,
  "pipelineId" | "stageId" | "selector"
>;

/** Knows the stages that other routers run in place of this one. */
export interface Placement {
  isElsewhere(pipelineId: string, stageId: string): boolean;
  /** Calls `here`, unless another router must run the stage. */
  call(
    stage: CalledStage,
    request: Uint8Array,
    limits: CallLimits,
    here: () => Promise<Uint8Array>,
  ): Promise<Uint8Array>;
}

/** A sink or a function that was called. */
interface Called {
  readonly work: HostedSink | HostedFunction;
  readonly pipelineId: string;
  readonly stageId: string;
  worksBetweenWrites?: boolean;
  openCalls: number;
  cancelStop?: () => void;
}

export class HostedStages {
  readonly #host: SourceHost;
  readonly #placement: Placement | undefined;
  /** The keys of the hosted stages in the present version, by pipeline. */
  readonly #present: Map<string, ReadonlySet<string>> = new Map();
  /** The present versions, by pipeline id. */
  readonly #pipelines: Map<string, CompiledPipeline> = new Map();
  readonly #sources: Map<string, HostedSource> = new Map();
  readonly #called: Map<string, Called> = new Map();
  readonly #instances: WeakMap<ServiceSelection, ServiceInstance> =
    new WeakMap();
  readonly #stopping: Set<Promise<void>> = new Set();
  #isClosed = false;

  constructor(host: SourceHost, placement?: Placement) {
    this.#placement = placement;
    this.#host = host;
  }

  sources(): Iterable<HostedSource> {
    return this.#sources.values().filter(({ isPaused }) => !isPaused).toArray();
  }

  /** The ids of the sources whose present reads can omit values that this next version needs. */
  outdatedBy({ sources }: CompiledPipeline): readonly string[] {
    return sources.filter(({ selector, sendsWholeRows }) =>
      sendsWholeRows && !this.#sources.get(keyOf(selector))?.sendsWholeRows
    ).map(({ selector }) => selector.serviceName);
  }

  set(pipeline: CompiledPipeline): void {
    const { id: pipelineId } = pipeline;
    const before = this.#pipelines.get(pipelineId);
    this.#pipelines.set(pipelineId, pipeline);
    if (before && changesOnlyPolicies(before, pipeline)) {
      keepProcesses(before, pipeline);
    }
    if (before && changesWork(before.config, pipeline.config)) {
      this.forgetSettled(pipelineId);
    }
    const isHere = ({ id }: { readonly id: string }): boolean =>
      !this.#placement?.isElsewhere(pipelineId, id);
    const stages = withLetterSink(pipeline).filter(isHere);
    const sources = pipeline.sources.filter(isHere);
    const keys = stages.flatMap(({ selector }) =>
      selector.hosted ? [keyOf(selector)] : []
    );
    for (const source of sources) this.#keepSource(pipelineId, source);
    this.#keepOnly(pipelineId, new Set(keys));
    const { local, requests } = this.#host;
    requests?.keepOnly(pipelineId, sources.map(({ id }) => id));
    if (local && local.reads !== pipelineId) return;
    for (const { id: stageId, selector, sendsWholeRows = false } of sources) {
      const { hosted } = selector;
      if (hosted?.kind !== "connector") continue;
      const source = this.#sources.get(keyOf(selector)) ??
        new HostedSource({ ...hosted, pipelineId, stageId }, this.#host);
      source.isPaused = false;
      source.sendsWholeRows = sendsWholeRows;
      source.usefulBytes = usefulBytes(pipeline);
      source.usefulRecords = usefulRecords(pipeline);
      this.#sources.set(keyOf(selector), source);
    }
    for (const { id: stageId, selector, worksBetweenWrites } of stages) {
      if (this.#isClosed || !worksBetweenWrites) continue;
      const key = keyOf(selector);
      const called = this.#called.get(key) ??
        this.#start(key, { pipelineId, stageId, selector });
      called.cancelStop?.();
      called.worksBetweenWrites = true;
      // A run must first see the target as the last run has left it.
      if (!this.#host.local) (called.work as HostedSink).open();
    }
  }

  /** As in `Flow`, for the ports. */
  forgetSettled(pipelineId: string): void {
    for (const source of this.#sources.values()) {
      if ([source.stage.pipelineId, ""].includes(pipelineId)) {
        source.forgetSettled();
      }
    }
  }

  /** Waits until a source of a stored pipeline takes requests on this router. Resolves with false if that takes too long. */
  listens(stage: ConnectorStage): Promise<boolean> {
    const { pipelineId, stageId, options } = stage;
    return untilOpen(async () => {
      if (this.#placement?.isElsewhere(pipelineId, stageId)) return "open";
      const [, source] = this.#sourceAt(pipelineId, stageId) ?? [];
      if (source?.stage.options !== options) return "closed";
      return await source.portState();
    });
  }

  /** Gives a sink an empty batch, for which it creates the targets that have got no record. `finish` must follow. */
  async createTarget(stage: CalledStage): Promise<void> {
    const { signal } = new AbortController();
    const limits = { timeoutMs: undefined, records: 0, signal };
    await this.callHere(stage, new Uint8Array(0), limits);
    this.#called.get(keyOf(stage.selector))!.worksBetweenWrites = true;
  }

  /** Waits for the work that sinks do between their writes. A server may stay away for `waitMs`. */
  async finish(waitMs: number): Promise<void> {
    for (const { work, worksBetweenWrites } of this.#called.values()) {
      if (worksBetweenWrites) await (work as HostedSink).finish(waitMs);
    }
  }

  /** For a router with one pipeline. Undefined until the sink has got a record. */
  sink(stageId: string): HostedSink | undefined {
    const { work } =
      this.#called.values().find((each) => each.stageId === stageId) ?? {};
    return work instanceof HostedSink ? work : undefined;
  }

  /** Of the latest version of a function. Undefined if it has not run here. */
  effectOf(pipelineId: string, stageId: string): Effect | undefined {
    const { work } =
      [...this.#called.values()].findLast((each) =>
        each.pipelineId === pipelineId && each.stageId === stageId
      ) ?? {};
    return work instanceof HostedFunction ? work.effect : undefined;
  }

  /** As `remove`, but a source with records in flight stays until its pulls have ended. */
  pause(pipelineId: string): void {
    const present = this.#present.get(pipelineId) ?? [];
    const kept = [...present].filter((key) =>
      this.#sources.get(key)?.awaitsAcks
    );
    this.remove(pipelineId, new Set(kept));
    for (const source of kept.map((key) => this.#sources.get(key)!)) {
      source.isPaused = true;
      void source.pullsEnded().then(() => {
        if (source.isPaused) this.#drop(source);
      });
    }
  }

  remove(pipelineId: string, keptKeys: ReadonlySet<string> = new Set()): void {
    this.#pipelines.delete(pipelineId);
    this.#keepOnly(pipelineId, keptKeys);
    this.#host.values.remove(pipelineId);
    this.#host.requests?.keepOnly(pipelineId, []);
  }

  /** The one instance of a hosted stage. */
  instance(stage: InstanceRequest): ServiceInstance {
    const { selector } = stage;
    const known = this.#instances.get(selector);
    if (known) return known;
    const key = keyOf(selector);
    const instance: ServiceInstance<"sink"> = {
      id: selector.serviceName,
      exactlyOnce: true,
      batchesMax: stage.kind === "lookup" ? Infinity : 1,
      port: {
        call: (request, limits) => {
          const here = () => this.#call(key, stage, request, limits);
          return this.#placement?.call(stage, request, limits, here) ?? here();
        },
      },
    };
    this.#instances.set(selector, instance);
    return instance;
  }

  /** Runs a call that another router has passed on. */
  callHere(
    stage: CalledStage,
    request: Uint8Array,
    limits: CallLimits,
  ): Promise<Uint8Array> {
    return this.#call(keyOf(stage.selector), stage, request, limits);
  }

  /** Stops all stages. The pulls must have ended. Idempotent. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const key of [...this.#sources.keys(), ...this.#called.keys()]) {
      this.#stop(key);
    }
    await Promise.all(this.#stopping);
  }

  async #call(
    key: string,
    stage: CalledStage,
    request: Uint8Array,
    limits: CallLimits,
  ): Promise<Uint8Array> {
    if (this.#isClosed) {
      throw new UnansweredError(
        "unsent",
        Code.Unavailable,
        "The router is stopping",
      );
    }
    const called = this.#called.get(key) ?? this.#start(key, stage);
    called.cancelStop?.();
    called.openCalls++;
    try {
      const answer = await called.work.call(request, limits);
      releaseBytes(request);
      return answer;
    } catch (error) {
      if (isBufferFull(error)) this.#sourceBefore(stage)?.refuseSenders();
      throw error;
    } finally {
      called.openCalls--;
      this.#stopIfReplaced(key);
    }
  }

  /** The source whose buffer a stage writes, if it is a connector. */
  #sourceBefore(
    { pipelineId, stageId }: CalledStage,
  ): HostedSource | undefined {
    return this.#sources.values().find(({ stage }) =>
      stage.pipelineId === pipelineId &&
      stage.stageId + writerSuffix === stageId
    );
  }

  #start(
    key: string,
    { pipelineId, stageId, selector }: CalledStage,
  ): Called {
    const hosted = selector.hosted!;
    invariant(hosted.kind !== "dedupe", "a dedupe stage is called");
    const work = hosted.kind === "function"
      ? this.#host.checked?.take(selector.serviceName, hosted) ??
        new HostedFunction(selector.serviceName, hosted, this.#host)
      : new HostedSink({ ...hosted, pipelineId, stageId }, this.#host);
    const called = { work, pipelineId, stageId, openCalls: 0 };
    this.#called.set(key, called);
    return called;
  }

  /** A source that keeps its port or its reads runs on under the key of its edited stage. */
  #keepSource(
    pipelineId: string,
    { id: stageId, selector }: SourceStage,
  ): void {
    const { hosted } = selector;
    if (hosted?.kind !== "connector" || this.#sources.has(keyOf(selector))) {
      return;
    }
    const [key, source] = this.#sourceAt(pipelineId, stageId) ?? [];
    if (!source) return;
    const edited = { ...hosted, pipelineId, stageId };
    if (haveSamePort(source.stage, hosted)) source.edit(edited);
    else if (source.awaitsAcks && canReadOn(source.stage, edited)) {
      void source.readOn(edited).then((isOn) => isOn || this.#replace(source));
    } else return;
    this.#sources.delete(key!);
    this.#sources.set(keyOf(selector), source);
  }

  /** The new source reads when the records of the old one are settled. */
  #replace(source: HostedSource): void {
    const pipeline = this.#pipelines.get(source.stage.pipelineId);
    if (!this.#drop(source) || !pipeline) return;
    this.set(pipeline);
    this.#host.pullsChanged();
  }

  /** False if the source has been stopped already. */
  #drop(source: HostedSource): boolean {
    const { pipelineId, stageId } = source.stage;
    const [key, present] = this.#sourceAt(pipelineId, stageId) ?? [];
    if (present !== source) return false;
    const others = this.#present.get(pipelineId)!.difference(new Set([key]));
    this.#keepOnly(pipelineId, others);
    return true;
  }

  #sourceAt(
    pipelineId: string,
    stageId: string,
  ): readonly [key: string, source: HostedSource] | undefined {
    for (const key of this.#present.get(pipelineId) ?? []) {
      const source = this.#sources.get(key);
      if (source?.stage.stageId === stageId) return [key, source];
    }
  }

  #keepOnly(pipelineId: string, keys: ReadonlySet<string>): void {
    const before = this.#present.get(pipelineId) ?? [];
    if (keys.size > 0) this.#present.set(pipelineId, keys);
    else this.#present.delete(pipelineId);
    for (const key of before) {
      if (keys.has(key)) continue;
      if (this.#sources.has(key)) this.#stop(key);
      else this.#stopIfReplaced(key);
    }
  }

  /** An old version of a pipeline still finishes its records, so its stages stop when they are idle. */
  #stopIfReplaced(key: string): void {
    const called = this.#called.get(key);
    if (called === undefined || called.openCalls > 0) return;
    if (this.#present.get(called.pipelineId)?.has(key)) return;
    called.cancelStop?.();
    called.cancelStop = systemScheduler.after(
      replacedStageIdleMs,
      () => this.#stop(key),
    );
  }

  #stop(key: string): void {
    const called = this.#called.get(key);
    called?.cancelStop?.();
    const stopped = (called?.work ?? this.#sources.get(key)!).close()
      .finally(() => this.#stopping.delete(stopped));
    this.#stopping.add(stopped);
    this.#called.delete(key);
    this.#sources.delete(key);
  }
}

function isBufferFull(error: unknown): boolean {
  const { cause } = asConveyorError(error);
  return (cause as ConveyorError | undefined)?.problem?.kind === "buffer_full";
}

/** Each version of a pipeline has its own selectors. */
const functionKeys: WeakMap<ServiceSelection, string> = new WeakMap();

/** A new process would repeat the open requests of a function. An edited stage needs one to read its secrets, and one without `hosts` to read `on_error`. */
function keepProcesses(
  before: CompiledPipeline,
  after: CompiledPipeline,
): void {
  for (const stage of after.stages) {
    const { selector, onError, index } = stage;
    if (selector.hosted?.kind !== "function") continue;
    const old = before.stages[index]!;
    const isKept = selector.hosted.secrets || selector.hosted.config
      ? haveSamePolicies(old, stage)
      : selector.hosted.network || old.onError === onError;
    if (isKept) functionKeys.set(selector, keyOf(old.selector));
  }
}

/** Stages with the same key share their work. */
function keyOf(selector: ServiceSelection): string {
  const { serviceName, hosted } = selector;
  if (hosted?.kind !== "function") return JSON.stringify([serviceName, hosted]);
  const key = functionKeys.get(selector) ??
    (hosted.keptForConfig
      ? JSON.stringify([serviceName, { ...hosted, onError: undefined }])
      : crypto.randomUUID());
  functionKeys.set(selector, key);
  return key;
}
