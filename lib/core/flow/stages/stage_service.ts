/** Sends the calls of a stage, tells the scheduler how they have ended, and knows why the stage waits for its service. */
import {
  asConveyorError,
  type ConveyorError,
  isTooLargeForProxy,
  UnansweredError,
} from "../../../base/errors.ts";
import { blame, namesQuota } from "../../../base/blame.ts";
import { backoffMs } from "../../../base/retry.ts";
import type { Failure } from "../failure.ts";
import type {
  Feed,
  InstanceRequest,
  Picked,
  PickedMember,
  Replicas,
  ServedKind,
  ServedStage,
  ServiceInstance,
} from "../ports.ts";
import { callGoalMs } from "../scheduling/limits.ts";
import { quotaFillMs } from "../scheduling/quota/limits.ts";
import { Overflow } from "../scheduling/overflow.ts";
import { Refusals } from "../scheduling/refusals.ts";
import type { Call, ReplicaModel } from "../scheduling/replica_model.ts";
import { type NoCall, StageScheduler } from "../scheduling/scheduler.ts";
import { FailingReplicas } from "./failing_replicas.ts";
import { type CallRecords, fencedCall } from "./fenced_call.ts";
import { KeptReplica } from "./kept_replica.ts";
import { allowsOverlap, isByPartition, keepsPod } from "./lane_rules.ts";
import { type OverdueWatch, watchOverdue } from "./overdue_call.ts";
import type { StageScope } from "./stage_scope.ts";
import { noteError } from "./stage_errors.ts";
import { Isolation } from "./isolation.ts";

/** Batches in flight of a lane whose order allows it. Further ones wait in its queue. */
const overlapBatchesMax = 4;
/** Time after a failure in which such a lane has one batch in flight. */
const overlapPauseMs = 5_000;
/** Failures in a row after which a service counts as unavailable. */
const unavailableAfterFailures = 3;
/** Pauses of `Retry-After` for which the quota of a function may still fill. After more, its stage reports trouble. */
const functionQuotaPausesMax = 10;

export interface ServiceCall {
  readonly instance: ServiceInstance;
  readonly model: ReplicaModel;
  readonly timed: Call;
  /** True if the target can have records of the call without having said so. */
  isUnanswered?: boolean;
  /** True if the connection was lost, and another call on it can be the cause. */
  mayBeOthers?: boolean;
  /** True if the stage has cancelled it, as its replica seemed to hang. */
  isLeft?: boolean;
}

export interface Sending extends CallRecords {
  readonly records: number;
  /** True if another replica may get the records while this one can still work on them. */
  readonly mayLeave: boolean;
  /** True if records of the lane are left for a later call. */
  readonly isFull?: boolean;
  /** As in CallLimits. */
  readonly isJsonLines?: boolean;
  readonly feed?: Feed | undefined;
  readonly answered: (answer: Uint8Array, call: ServiceCall) => void;
  readonly failed: (error: ConveyorError, call: ServiceCall) => void;
}

/** How many batches of one lane the service takes at once, and how many records make a full one. */
export interface Overlap {
  readonly batches: number;
  readonly records: number;
}

export class StageService {
  readonly scheduler: StageScheduler;
  readonly refusals: Refusals = new Refusals();
  readonly isolation: Isolation = new Isolation();
  readonly failing: FailingReplicas = new FailingReplicas();
  /** When the latest call has passed. */
  passedMs: number | undefined;
  /** Why the stage waits for its service. Undefined if calls succeed. */
  trouble: Failure | undefined;
  /** The latest refusal of a function's or a connector's server that is no trouble yet. */
  awaitedQuota: Failure | undefined;
  /** True if the latest call did not get to the service. */
  isUnreached = false;
  /** Bytes of records in one call that a proxy before the service lets pass. */
  bytesMax = Infinity;
  readonly #stage: StageScope;
  readonly #served: ServedStage & { replicasWanted: number };
  #overflow: Overflow;
  readonly #kept: KeptReplica;
  #requests = 0;
  /** The last choice for a partition. */
  #member: PickedMember | undefined;
  /** How often in a row there was no instance, and when to look again. */
  #outages = 0;
  #outageUntilMs = 0;
  /** Failures since the last success of any instance. */
  #failures = 0;
  /** As the latest answer has shown it, and the time before which no batch is taken ahead. */
  #overlap: Overlap | undefined;
  #overlapFromMs = -Infinity;
  /** The first refusal of a function's server since the last success. */
  #refusedSinceMs: number | undefined;

  constructor(stage: StageScope, kind: ServedKind) {
    this.#stage = stage;
    this.#kept = KeptReplica.of(stage);
    const { run: { pipeline, context }, settings } = stage;
    const served = this.#served = {
      kind,
      pipelineId: pipeline.id,
      stageId: settings.id,
      get selector() {
        return stage.settings.selector;
      },
      pulled: settings.kind === "sink" && settings.delivery === "pull",
      replicasWanted: 0,
    };
    this.#overflow = this.#newOverflow();
    const wake = (): void => {
      stage.wake();
      context.flushAcks();
    };
    const { pipelineId, stageId, pulled } = served;
    this.scheduler = new StageScheduler(
      settings,
      ({ keyHash, recordType }, leaveOut) =>
        this.#pick({
          kind,
          pipelineId,
          stageId,
          selector: stage.settings.selector,
          pulled,
          replicasWanted: served.replicasWanted,
          keyHash,
          recordType,
          leaveOut,
          wake,
          keepsPod: keepsPod(settings) && !this.#overlap,
          keptId: this.#kept.idIn(this.scheduler),
        }),
      context.ports.random,
    );
  }

  get replicas(): Replicas | undefined {
    return this.#stage.run.context.ports.services.replicas?.(this.#served);
  }

  /** The number of partitions of the group, if the stage routes by them. */
  get partitions(): number | undefined {
    const { run, settings } = this.#stage;
    if (!isByPartition(settings)) return undefined;
    return run.context.ports.groups?.partitionsOf(settings.selector.groupId);
  }

  /** True while the stage keeps to the quota of a service that answers "busy". */
  get isPaced(): boolean {
    return this.refusals.isPaced(this.#nowMs);
  }

  /** True if the service is unavailable, and the stage continues without it. */
  get isGivenUp(): boolean {
    return this.#stage.settings.onUnavailable !== "block" &&
      Math.max(this.#outages, this.#failures) >= unavailableAfterFailures;
  }

  /** Undefined if each batch must wait for the one before it. After a failure, calls ahead would often be in vain. */
  get overlap(): Overlap | undefined {
    const isWell = this.#overlap && !this.trouble &&
      this.#nowMs >= this.#overlapFromMs;
    return isWell ? this.#overlap : undefined;
  }

  /** Notes for how long the oldest queued record has been due. */
  noteWait(waitedMs: number, nowMs: number): void {
    this.#overflow.noteWait(waitedMs, nowMs);
    this.#served.replicasWanted = this.#overflow.replicasWanted;
  }

  /** Allows so many calls at a time. Round robin alone would let them gather at the slowest replica. */
  spread(calls: number): void {
    const { scheduler } = this, healthy = this.replicas?.healthy ?? 1;
    const { loadBalance } = this.#served.selector;
    scheduler.isPaced = this.isPaced;
    const takesTurns = loadBalance === "round_robin" ||
      loadBalance === "least_connections" && scheduler.isPaced;
    scheduler.callsMax = calls * (this.overlap?.batches ?? 1);
    scheduler.evenCalls = takesTurns && healthy > 1
      ? Math.ceil(scheduler.callsMax / healthy)
      : Infinity;
  }

  /** The time to wait for a replica. Undefined if the stage continues without its service. */
  waitMsAfter(choice: NoCall): number | undefined {
    if (choice.kind === "busy") return choice.ms;
    const ms = choice.kind === "wait" ? choice.ms : this.#missInstance();
    return this.isGivenUp ? undefined : ms;
  }

  /** Looks for instances at once, as services have changed. */
  lookAgain(): void {
    this.#outageUntilMs = 0;
  }

  /** Ends the pause of a service that is given up. One further failure gives it up again. */
  tryAgain(): void {
    if (!this.isGivenUp) return;
    for (const model of this.scheduler.models) model.recover();
  }

  /** Starts again without failures, as the records that had them are withdrawn. */
  forgetFailures(): void {
    for (const model of this.scheduler.models) model.recover();
    this.#outages = this.#failures = 0;
    this.trouble = this.awaitedQuota = undefined;
    this.#stage.wake(true);
  }

  /** Starts again without failures, and without what calls have shown under the old timeout. */
  policiesChanged(): void {
    this.scheduler.restart(this.#stage.settings);
    this.#overflow = this.#newOverflow();
    this.lookAgain();
    this.forgetFailures();
  }

  /** A name for the next request, which operators can find in the logs of a service. */
  nextBatchId(): string {
    const { run, settings } = this.#stage;
    return `${run.pipeline.id}/${settings.id}/${++this.#requests}`;
  }

  call(instance: ServiceInstance, request: Uint8Array, sent: Sending): void {
    const { run, settings, hasTimeout, rate } = this.#stage;
    const { calls } = run.context, { scheduler } = this;
    const { id } = instance, { records } = sent, bytes = request.length;
    const model = scheduler.modelOf(instance);
    const timed = scheduler.begin(model, records, this.#nowMs);
    const call: ServiceCall = { instance, model, timed };
    const number = calls.begin(id);
    this.isolation.calls++;
    const watch = sent.mayLeave ? this.#watch(call) : undefined;
    const end = (): void => {
      watch?.end();
      calls.end(id);
      this.isolation.calls--;
      scheduler.end(model, timed, this.#nowMs);
    };
    rate?.spend(records, timed.startMs);
    fencedCall(this.#stage, instance, request, {
      records,
      timeoutMs: hasTimeout ? settings.retry.attemptTimeoutMs : undefined,
      signal: watch?.signal ?? run.signalFor(hasTimeout),
      feed: sent.feed,
      isFull: sent.isFull,
      isJsonLines: sent.isJsonLines,
      lostAnswer: () => call.isUnanswered = true,
      progressed: () => this.#noteProgress(timed),
    }, sent).then((answer) => {
      end();
      this.isUnreached = false;
      sent.answered(answer, call);
    }, (thrown) => {
      const error = asConveyorError(thrown);
      call.mayBeOthers = error instanceof UnansweredError &&
        error.reason === "lost" && !calls.lostAlone(id, number);
      end();
      this.isUnreached = missedService(error);
      this.#overlapFromMs = timed.endMs + overlapPauseMs;
      if (records > 1 && isTooLargeForProxy(error.cause)) this.#shrink(bytes);
      sent.failed(error, call);
    });
  }

  /** Stands for a call that a cache has answered. It has no records. */
  cachedCall(instance: ServiceInstance, nowMs: number): ServiceCall {
    const counts = { records: 0, calls: 0, load: 0, passes: 0 };
    const timed = { ...counts, startMs: nowMs, endMs: nowMs };
    return { instance, model: this.scheduler.modelOf(instance), timed };
  }

  /** Notes an answered call for this number of records. */
  succeeded(call: ServiceCall, records: number): void {
    const { counters } = this.#stage, { model, timed } = call;
    const isBack = this.#outages > 0, ms = timed.endMs - timed.startMs;
    this.#outages = this.#failures = 0;
    this.trouble = undefined;
    this.awaitedQuota = this.#refusedSinceMs = undefined;
    counters.countCall(ms, records, timed.endMs);
    // Relayed records are measured at their router.
    if (this.#served.kind !== "relay") counters.latency.observe(ms, records);
    model.passed(timed);
    this.passedMs = timed.endMs;
    this.#kept.passed(call.instance.id);
    this.#overlap = this.#overlapAfter(call, ms);
    if (isBack) this.#stage.wake(true);
  }

  /** Notes that the instance is unavailable. It gets no calls for a while, and none before `leastMs`. */
  markUnavailable(
    instance: ServiceInstance,
    failure: Failure,
    leastMs?: number,
  ): void {
    const model = this.scheduler.modelOf(instance);
    if (model.away(this.#nowMs, leastMs)) this.#failures++;
    if (this.#failures >= unavailableAfterFailures) this.#kept.leave();
    if (failure.isSetupFault) this.#awaitRepair();
    if (this.#awaitsFunctionQuota(failure, leastMs)) {
      this.awaitedQuota = failure;
      this.trouble = undefined;
    } else this.trouble = failure;
  }

  /** Notes that no instance can take the next record. */
  markAtFault(failure: Failure): void {
    this.#kept.leave();
    this.#countOutage();
    this.trouble = failure;
  }

  /** Notes a failure that `on_error` decides, so the service is not away. Another pod may pass a blocked record. */
  recordFailed(isBlocked: boolean): void {
    this.#outages = this.#failures = 0;
    this.trouble = this.awaitedQuota = undefined;
    if (isBlocked) this.#kept.leave();
  }

  /** Notes that records have caused the recent failures, and not the size of their calls. */
  recordsAtFault(): void {
    for (const { size } of this.scheduler.models) size.restore();
  }

  /**
   * The service answers again, so an earlier failure is past. A stage keeps its trouble if it has stood for longer
   * than a quota needs, or if it can go on without its service: dead letters take the trouble as their reason.
   */
  quotaFills(): void {
    const isRecent = this.#nowMs - (this.passedMs ?? -Infinity) < quotaFillMs;
    const { onUnavailable } = this.#stage.settings;
    if (isRecent && onUnavailable === "block") this.trouble = undefined;
  }

  get #nowMs(): number {
    return this.#stage.run.context.ports.clock.monotonicMs();
  }

  #newOverflow(): Overflow {
    const { attemptTimeoutMs } = this.#stage.settings.retry;
    return new Overflow(attemptTimeoutMs, () => this.scheduler.longestCallMs);
  }

  #pick(request: InstanceRequest): Picked<ServedKind> {
    const { run: { context: { ports } }, settings } = this.#stage;
    if (!isByPartition(settings)) return ports.services.pick(request);
    const member: PickedMember = ports.groups?.pick(request) ??
      {
        absence: "only a router can send partitions to the members of a group",
      };
    this.#member = member;
    return member.picked;
  }

  /** Undefined if no other replica could take the call. */
  #watch(call: ServiceCall): OverdueWatch | undefined {
    if ((this.replicas?.healthy ?? 1) < 2) return undefined;
    const { model, timed } = call;
    return watchOverdue(this.#stage.run, () => {
      call.isLeft = this.scheduler.isOverdue(model, timed, this.#nowMs);
      return call.isLeft;
    });
  }

  /** A retry that hangs has progress too, as it logs in. So an earlier failure is past only once a call outlives its timeout. */
  #noteProgress({ startMs }: Call): void {
    const { retry, onUnavailable } = this.#stage.settings;
    const isLong = this.#nowMs - startMs > retry.attemptTimeoutMs;
    if (isLong && onUnavailable === "block") this.trouble = undefined;
  }

  /** A function's quota is no trouble while it may still fill. */
  #awaitsFunctionQuota({ message }: Failure, pauseMs = 0): boolean {
    const { selector, onUnavailable } = this.#stage.settings;
    const isUsual = selector.hosted?.kind === "function" &&
      onUnavailable === "block" && pauseMs <= quotaFillMs &&
      namesQuota(message);
    if (!isUsual) return false;
    this.#refusedSinceMs ??= this.#nowMs;
    return this.#nowMs - this.#refusedSinceMs <
      quotaFillMs + functionQuotaPausesMax * pauseMs;
  }

  /** A wrong setup is no outage, so `on_unavailable` does not end its records. */
  #awaitRepair(): void {
    this.#outages = this.#failures = 0;
    this.#kept.leave();
  }

  #missInstance(): number {
    const { serviceName } = this.#served.selector;
    const { absence, related } = this.#member ?? {};
    this.trouble = this.replicas?.absence ?? {
      code: "UNAVAILABLE",
      ...related && { related },
      message: absence ??
        `no healthy instance of service "${serviceName}" is registered for the stage`,
    };
    noteError(this.#stage, this.trouble);
    return this.#countOutage();
  }

  /** Lanes that fail at the same time count as one outage. Returns the time until the next one can count. */
  #countOutage(): number {
    const { run, settings } = this.#stage, nowMs = this.#nowMs;
    if (nowMs >= this.#outageUntilMs) {
      this.#outageUntilMs = nowMs +
        backoffMs(settings.retry, ++this.#outages, run.context.ports.random);
    }
    return this.#outageUntilMs - nowMs;
  }

  /**
   * Keeps later calls below a size that a proxy has refused. With half of it, a full batch would need a third
   * call. The lower bound keeps a broken proxy from slowing the stage for good.
   */
  #shrink(refused: number): void {
    const least = this.#stage.settings.batch.bytesMax / 64;
    this.bytesMax = Math.max(least, Math.min(this.bytesMax, refused * 2 / 3));
  }

  /** A service may work on one call at a time. Even then, all of them should end in half of the timeout. */
  #overlapAfter(
    { instance, timed }: ServiceCall,
    ms: number,
  ): Overlap | undefined {
    const { settings } = this.#stage, { retry, batch } = settings;
    if (!allowsOverlap(settings)) return undefined;
    const { batchesMax = 1, recordsMax = Infinity } = instance;
    const inTime = Math.floor(retry.attemptTimeoutMs / 2 / ms);
    const batches = Math.min(batchesMax, overlapBatchesMax, inTime);
    const isLong = !batch.isGiven && ms >= callGoalMs / 2;
    const full = isLong ? timed.records : batch.recordsMax;
    return batches > 1
      ? { batches, records: Math.min(recordsMax, full) }
      : undefined;
  }
}

/** True without a connection, or if a proxy has answered. But a proxy's 429 is a quota. */
function missedService(error: ConveyorError): boolean {
  if (!(error instanceof UnansweredError)) return false;
  return error.reason === "unsent" ||
    error.reason === "proxy" && blame({ status: error.httpStatus }) !== "quota";
}
