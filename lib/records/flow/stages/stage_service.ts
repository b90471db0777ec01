/**
 * Chooses a service instance for each call of a stage. If an instance is unavailable, one call at a time tests it
 * after a pause. An instance whose calls fail gets no calls while another one is available. The size of the calls
 * adapts to what the service can process in time.
 */
import { Breaker } from "./breaker.ts";
import type { Failure } from "../failure.ts";
import { type CallRecords, fencedCall } from "./fenced_call.ts";
import type { Pass } from "./inquiry.ts";
import type {
  InstanceRequest,
  Replicas,
  ServedKind,
  ServedStage,
  ServiceInstance,
} from "../ports.ts";
import { backoffMs } from "../../../base/retry.ts";
import {
  asConveyorError,
  type ConveyorError,
  isTooLargeForProxy,
  UnansweredError,
} from "../../../base/errors.ts";
import {
  breakersKeptMax,
  busyPauseMs,
  overlapBatchesMax,
  overlapPauseMs,
  unavailableAfterFailures,
} from "../../limits.ts";
import type { StageScope } from "./stage_scope.ts";

/** The instance to call, or why there is none. With "wait", the instances that could take the call have failed. */
export type Choice<Kind extends ServedKind> =
  | { readonly kind: "call"; readonly instance: ServiceInstance<Kind> }
  | { readonly kind: "wait" | "busy"; readonly ms: number }
  | { readonly kind: "none" | "unaccepted" };

/** What the choice of an instance depends on. */
export type Wanted = Pick<InstanceRequest, "keyHash" | "recordType" | "wake">;

export interface EndedCall<Kind extends ServedKind> {
  readonly instance: ServiceInstance<Kind>;
  readonly startMs: number;
  /** The latest call in which records passed at the instance, at the start of this call. */
  readonly lastPass: Pass | undefined;
  /** True if the target can have records of the call without having said so. */
  isUnanswered?: boolean;
  /** When its answer came. A lane can read it later. */
  endMs?: number;
}

/** How many batches of one queue the service takes at once, and how many records in each. */
export interface Overlap {
  readonly batches: number;
  readonly records: number;
}

export class StageService<Kind extends ServedKind> {
  readonly #stage: StageScope;
  readonly #served: ServedStage<Kind>;
  #requests = 0;
  /** Breakers of unavailable instances. */
  readonly #breakers: Map<string, Breaker> = new Map();
  /** Breakers of instances that answer but whose calls fail. */
  readonly #failing: Map<string, Breaker> = new Map();
  /** For each instance, the latest call in which records passed. */
  readonly #passes: Map<string, Pass> = new Map();
  /** How often in a row there was no instance, and when to look again. */
  #outages = 0;
  #outageUntilMs = 0;
  /** Failures since the last success of any instance. */
  #failures = 0;
  #trouble: Failure | undefined;
  #recordsMax = Infinity;
  #bytesMax = Infinity;
  /** The limit before calls failed. It is restored if a record was the cause and not the size. */
  #recordsMaxBefore: number | undefined;
  /** As the latest answer has shown it, and the time before which no batch is taken ahead. */
  #overlap: Overlap | undefined;
  #overlapFromMs = -Infinity;
  /** Dead letters without proof since the last success. */
  unproven = 0;

  constructor(stage: StageScope, kind: Kind) {
    this.#stage = stage;
    const { run: { pipeline }, settings } = stage;
    this.#served = {
      kind,
      pipelineId: pipeline.id,
      stageId: settings.id,
      selector: settings.selector,
      pulled: settings.kind === "sink" && settings.delivery === "pull",
    };
  }

  get replicas(): Replicas | undefined {
    return this.#stage.run.context.ports.services.replicas?.(this.#served);
  }

  /** Why the stage waits for its service. Undefined if calls succeed. */
  get trouble(): Failure | undefined {
    return this.#trouble;
  }

  /** True while the stage keeps to the quota of a service that answers "busy". */
  get isPaced(): boolean {
    return this.#trouble?.code === "RESOURCE_EXHAUSTED";
  }

  get unavailable(): boolean {
    return this.#outages >= unavailableAfterFailures ||
      this.#failures >= unavailableAfterFailures;
  }

  /** Largest number of records that an instance can process in time. */
  get recordsMax(): number {
    return this.#recordsMax;
  }

  /** Bytes of records in one call that a proxy before the service lets pass. */
  get bytesMax(): number {
    return this.#bytesMax;
  }

  /** Undefined if each batch must wait for the one before it. */
  get overlap(): Overlap | undefined {
    const { clock } = this.#stage.run.context.ports;
    const isWell = this.#overlap && !this.#trouble &&
      clock.monotonicMs() >= this.#overlapFromMs;
    return isWell ? this.#overlap : undefined;
  }

  /** After a failure, calls ahead would often be in vain. They can even be its cause. */
  pauseOverlap(): void {
    const { clock } = this.#stage.run.context.ports;
    this.#overlapFromMs = clock.monotonicMs() + overlapPauseMs;
  }

  /** True if a batch need not wait for its turn. A call that tests an instance must, as its result counts at once. */
  allowsAhead(choice: Choice<Kind> | { readonly kind: "gone" }): boolean {
    if (choice.kind !== "call") return choice.kind === "busy";
    const { id, batchesMax = 1 } = choice.instance;
    return batchesMax > 1 && !this.#breakers.has(id) && !this.#failing.has(id);
  }

  /** Chooses an instance. `only` names the one instance that is allowed. */
  choose(wanted: Wanted, only?: string): Choice<Kind> {
    if (only === undefined && this.#failing.size > 0) {
      const trusted = this.#pick(
        wanted,
        (id, nowMs) => this.#failing.get(id)?.allows(nowMs) === false,
      );
      if (trusted.kind === "call") return trusted;
    }
    return this.#pick(wanted, (id) => only !== undefined && id !== only);
  }

  #pick(
    wanted: Wanted,
    isExcluded: (id: string, nowMs: number) => boolean,
  ): Choice<Kind> {
    const { services, clock } = this.#stage.run.context.ports;
    const nowMs = clock.monotonicMs();
    let waitMs = Infinity;
    let leftOut = false;
    const instance = services.pick({
      ...this.#served,
      ...wanted,
      leaveOut: (id) => {
        if (isExcluded(id, nowMs)) return true;
        const breaker = this.#breakers.get(id);
        if (breaker === undefined || breaker.allows(nowMs)) return false;
        leftOut = true;
        waitMs = Math.min(waitMs, breaker.waitMs(nowMs));
        return true;
      },
    });
    if (instance === "busy") {
      return { kind: "busy", ms: Math.min(waitMs, busyPauseMs) };
    }
    if (instance === "unaccepted") return { kind: instance };
    if (instance !== undefined) return { kind: "call", instance };
    return leftOut ? { kind: "wait", ms: waitMs } : { kind: "none" };
  }

  /** Notes that there is no instance. Returns the time to wait before looking again. */
  waitForInstance(): number {
    const ms = this.#countOutage();
    const { serviceName } = this.#stage.settings.selector;
    this.#trouble = this.replicas?.absence ?? {
      code: "UNAVAILABLE",
      message:
        `no healthy instance of service "${serviceName}" is registered for the stage`,
    };
    return ms;
  }

  /** Looks for instances at once, as services have changed. */
  lookAgain(): void {
    this.#outageUntilMs = 0;
  }

  /** Starts again without failures, as the records that had them are withdrawn. */
  forgetFailures(): void {
    this.#breakers.clear();
    this.#failing.clear();
    this.#outages = this.#failures = 0;
    this.#trouble = undefined;
    this.#stage.wake(true);
  }

  /** A name for the next request, which operators can find in the logs of a service. */
  nextBatchId(): string {
    const { run, settings } = this.#stage;
    return `${run.pipeline.id}/${settings.id}/${++this.#requests}`;
  }

  /**
   * Sends a request with this number of records. `failed` gets `mayBeOthers` as true if another call of the instance
   * can be the cause.
   */
  call(
    instance: ServiceInstance<Kind>,
    request: Uint8Array,
    records: number,
    sent: CallRecords,
    answered: (answer: Uint8Array, call: EndedCall<Kind>) => void,
    failed: (
      error: ConveyorError,
      call: EndedCall<Kind>,
      mayBeOthers: boolean,
    ) => void,
  ): void {
    const { id } = instance;
    const { run, settings, hasTimeout } = this.#stage;
    const { ports: { clock }, calls } = run.context;
    this.#breakers.get(id)?.called();
    this.#failing.get(id)?.called();
    const lastPass = this.#passes.get(id);
    const startMs = clock.monotonicMs();
    const call: EndedCall<Kind> = { instance, startMs, lastPass };
    const number = calls.begin(id), bytes = request.length;
    fencedCall(this.#stage, instance, request, {
      records,
      timeoutMs: hasTimeout ? settings.retry.attemptTimeoutMs : undefined,
      signal: run.signalFor(hasTimeout),
      lostAnswer: () => call.isUnanswered = true,
      progressed: () => this.#noteProgress(call),
    }, sent).then((answer) => {
      calls.end(id);
      call.endMs = clock.monotonicMs();
      answered(answer, call);
    }, (thrown) => {
      const error = asConveyorError(thrown);
      const mayBeOthers = error instanceof UnansweredError &&
        error.reason === "lost" && !calls.lostAlone(id, number);
      calls.end(id);
      this.pauseOverlap();
      if (records > 1 && isTooLargeForProxy(error.cause)) this.#shrink(bytes);
      failed(error, call, mayBeOthers);
    });
  }

  /** A retry that hangs has progress too, as it logs in. So an earlier failure is past only once a call outlives its timeout. */
  #noteProgress(call: EndedCall<Kind>): void {
    const { run, settings: { retry, onUnavailable } } = this.#stage;
    const ms = run.context.ports.clock.monotonicMs() - call.startMs;
    if (ms > retry.attemptTimeoutMs && onUnavailable === "block") {
      this.#trouble = undefined;
    }
  }

  /** Notes an answered call with this number of records. */
  succeeded(
    { instance, startMs, endMs = startMs }: EndedCall<Kind>,
    records: number,
  ): void {
    const { counters } = this.#stage, { id } = instance;
    const isBack = this.#outages > 0;
    this.#outages = this.#failures = this.unproven = 0;
    this.#trouble = undefined;
    const ms = endMs - startMs;
    counters.countCall(ms, records, endMs);
    // Records at another sidecar are measured there.
    if (this.#served.kind !== "relay") counters.latency.observe(ms, records);
    if (startMs >= (this.#passes.get(id)?.startMs ?? -Infinity)) {
      remember(this.#passes, id, { startMs, endMs });
    }
    if (this.#recordsMax < Infinity) this.#growAfter(records, ms);
    this.#overlap = this.#overlapAfter(instance, ms);
    this.#failing.delete(id);
    if (this.#breakers.delete(id) || isBack) this.#stage.wake(isBack);
  }

  /**
   * Notes that the instance is unavailable. It gets no calls for a while, and none before `leastMs` if it asked for
   * that.
   */
  markUnavailable(
    { id }: ServiceInstance<Kind>,
    failure: Failure,
    leastMs?: number,
  ): void {
    const { clock, random } = this.#stage.run.context.ports;
    let breaker = this.#breakers.get(id);
    if (breaker === undefined) {
      breaker = new Breaker(this.#stage.settings.retry);
      remember(this.#breakers, id, breaker);
    }
    const { failures } = breaker;
    breaker.failed(clock.monotonicMs(), random, leastMs);
    // Calls that fail together count as one failure.
    if (breaker.failures > failures) this.#failures++;
    this.#trouble = failure;
    this.#stage.wake(false);
  }

  /** Notes a failed call without a known cause. Other instances are preferred, and calls get smaller. */
  markFailing(
    { id }: ServiceInstance<Kind>,
    failure: Failure,
    records: number,
  ): void {
    const { clock, random } = this.#stage.run.context.ports;
    this.#trouble = failure;
    if (records > 1) {
      this.#recordsMaxBefore ??= this.#recordsMax;
      this.#recordsMax = Math.min(this.#recordsMax, Math.ceil(records / 2));
    }
    let breaker = this.#failing.get(id);
    if (breaker === undefined) {
      breaker = new Breaker(this.#stage.settings.retry);
      remember(this.#failing, id, breaker);
    }
    breaker.failed(clock.monotonicMs(), random);
    if (this.#breakers.delete(id)) this.#stage.wake(false);
  }

  /** Notes that many records failed in a row and none passed, so the service is at fault. */
  markAtFault(failure: Failure): void {
    this.#countOutage();
    this.#trouble = failure;
  }

  /** Notes that records were at fault and not the service. `unproven` is the number of records without proof. */
  recordsAtFault(unproven: number): void {
    this.unproven += unproven;
    this.#recordsMax = this.#recordsMaxBefore ?? this.#recordsMax;
    this.#recordsMaxBefore = undefined;
    this.#trouble = undefined;
  }

  /** Lanes that fail at the same time count as one outage. */
  #countOutage(): number {
    const { clock, random } = this.#stage.run.context.ports;
    const nowMs = clock.monotonicMs();
    if (nowMs >= this.#outageUntilMs) {
      this.#outages++;
      this.#outageUntilMs = nowMs +
        backoffMs(this.#stage.settings.retry, this.#outages, random);
    }
    return this.#outageUntilMs - nowMs;
  }

  /**
   * Keeps later calls below a size that a proxy has refused. With half of it, a full batch would need a third
   * call. The lower bound keeps a broken proxy from slowing the stage for good.
   */
  #shrink(refused: number): void {
    const least = this.#stage.settings.batch.bytesMax / 64;
    this.#bytesMax = Math.max(least, Math.min(this.#bytesMax, refused * 2 / 3));
  }

  /** A service may work on one call at a time. Even then, all of them should end in half of the timeout. */
  #overlapAfter(
    { batchesMax = 1, recordsMax = Infinity }: ServiceInstance<Kind>,
    ms: number,
  ): Overlap | undefined {
    const { retry, batch } = this.#stage.settings;
    const inTime = Math.floor(retry.attemptTimeoutMs / 2 / ms);
    const batches = Math.min(batchesMax, overlapBatchesMax, inTime);
    const records = Math.min(recordsMax, batch.recordsMax);
    return batches > 1 ? { batches, records } : undefined;
  }

  /** Allows larger calls if twice as many records would take at most half of the timeout. */
  #growAfter(records: number, ms: number): void {
    const { retry: { attemptTimeoutMs }, batch } = this.#stage.settings;
    if (ms * 4 > attemptTimeoutMs) {
      this.#recordsMaxBefore = undefined;
      return;
    }
    if (records < this.#recordsMax) return;
    this.#recordsMax *= 2;
    if (this.#recordsMax >= batch.recordsMax) this.#recordsMax = Infinity;
  }
}

/** Sets a value and removes the oldest one if there are too many. */
function remember<T>(map: Map<string, T>, id: string, value: T): void {
  map.set(id, value);
  if (map.size <= breakersKeptMax) return;
  const [oldest] = map.keys();
  map.delete(oldest!);
}
