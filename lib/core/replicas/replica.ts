/**
 * One instance of a service, which all stages of a process share. It asks the service for its limits before the first
 * call on each connection, and again from time to time. Callers that find it full get room in the order of their
 * arrival, so that no stage starves another.
 */
import { systemClock } from "../../base/clock.ts";
import {
  asConveyorError,
  Code,
  type ConveyorError,
  hasCode,
  isMissingRoute,
  UnansweredError,
} from "../../base/errors.ts";
import type { Instance } from "../cluster/registry/balancer.ts";
import { type CallBytes, portOf } from "../flow/calls/stage_ports.ts";
import type { CallLimits, ServiceInstance, StagePorts } from "../flow/ports.ts";
import { singleLookupsMax } from "./limits.ts";
import { lookUpEach } from "./single_lookups.ts";
import {
  allowsType,
  lowest,
  questions,
  type Role,
  type Statement,
} from "./statement.ts";

/** Age at which the limits of a service that gets calls are read again. The capacity of a sink changes faster. */
const statementMs = 30_000;
const capacityMs = 1_000;
/** Time for a service to state its limits. After that, its last ones stay in use. */
const statementTimeoutMs = 2_000;

export interface ReplicaConnection {
  readonly call: CallBytes;
  /** Changes with each new connection, which can lead to another version of the service. */
  readonly incarnation: () => number;
}

export interface ReplicaParts extends ReplicaConnection {
  readonly id: string;
  readonly role: Role;
  /** What its registration states. */
  readonly registered?: Statement;
  readonly weight?: number;
  readonly hide?: ServiceInstance["hide"];
  readonly isListed?: ServiceInstance["isListed"];
}

const empty = new Uint8Array(0);
const asking: CallLimits = {
  timeoutMs: statementTimeoutMs,
  records: 0,
  signal: new AbortController().signal,
};

export class Replica implements ServiceInstance, Instance {
  readonly id: string;
  readonly weight: number;
  readonly hide: ServiceInstance["hide"];
  readonly isListed: ServiceInstance["isListed"];
  readonly port: StagePorts[Role];
  /** Without the question for its limits. Lanes would otherwise crowd at the replica that has answered first. */
  calls = 0;
  readonly #parts: ReplicaParts;
  readonly #registered: Statement;
  #stated: Statement = {};
  /** What the calls of a lookup have shown. It counts more than the statement. */
  #lacksBatches: boolean | undefined;
  /** The connection on which the service was asked. Undefined if it must be asked before the next call. */
  #askedOn: number | undefined;
  #askAgainMs = 0;
  #isAsking = false;
  #wasReached = false;
  /** True if a proxy or the service said "unavailable" or 404 in place of an answer. */
  #isUnsure = false;
  /** True if a required method was missing, and no call has passed since. A proxy without a route lacks all methods. */
  #lacksRoute = false;
  /** Why the service was not reached. The next call fails with it, and is not sent. */
  #unreached: ConveyorError | undefined;
  readonly #waiting: Set<() => void> = new Set();

  constructor(parts: ReplicaParts) {
    this.#parts = parts;
    this.id = parts.id;
    this.hide = parts.hide;
    this.isListed = parts.isListed;
    this.weight = parts.weight ?? 1;
    this.#registered = parts.registered ?? {};
    this.port = portOf(parts.role, { call: this.#call }) as StagePorts[Role];
  }

  /** Undefined while it has said nothing, and so has got no write. */
  get exactlyOnce(): boolean | undefined {
    return this.#registered.exactlyOnce ?? this.#stated.exactlyOnce ??
      (this.#wasReached ? false : undefined);
  }

  get mayNeedKeys(): boolean {
    return (this.#registered.exactlyOnce ?? this.#stated.exactlyOnce) ===
      undefined;
  }

  get recordsMax(): number {
    const singles = this.#isSingle && lowest(singleLookupsMax, this.#callsMax);
    return lowest(this.#stated.recordsMax, singles || 0);
  }

  /** Single lookups run side by side, so a batch of them takes no longer than one. */
  get firstRecords(): number {
    return this.#isSingle ? this.recordsMax : 1;
  }

  get anyOrder(): boolean {
    return this.#stated.anyOrder === true;
  }

  /** A service can keep state, so it must allow several. Single lookups overlap already. */
  get batchesMax(): number {
    return this.#stated.anyOrder && !this.#isSingle ? this.#callsMax : 1;
  }

  get hasRoom(): boolean {
    return this.calls + Number(this.#isAsking) < this.#callsMax;
  }

  /** Undefined if the service takes records of all types. */
  get accepts(): ((recordType: string) => boolean) | undefined {
    const own = this.#registered, stated = this.#stated;
    return own.recordTypes?.length || stated.recordTypes?.length
      ? (type) => allowsType(own, type) && allowsType(stated, type)
      : undefined;
  }

  /** True if the limits are known. Otherwise it asks for them, and calls those who wait when it has the answer. */
  prepare(): boolean {
    if (this.#unreached || this.#askedOn === this.#parts.incarnation()) {
      return true;
    }
    this.#askedOn = this.#lacksBatches = undefined;
    if (!this.#isAsking) void this.#ask();
    return false;
  }

  /** Calls `wake` once, when there is room for its call. */
  whenFree(wake: () => void): void {
    this.#waiting.add(wake);
  }

  get #callsMax(): number {
    return lowest(this.#registered.callsMax, this.#stated.callsMax);
  }

  get #isSingle(): boolean {
    return this.#lacksBatches ?? this.#stated.lacksBatches ?? false;
  }

  readonly #call: CallBytes = async (method, request, limits) => {
    const unreached = this.#unreached;
    this.#unreached = undefined;
    if (unreached) throw unreached;
    try {
      const answer = this.#parts.role === "lookup"
        ? await this.#lookUp(method, request, limits)
        : await this.#send(method, request, limits);
      this.#lacksRoute = false;
      return answer;
    } catch (error) {
      if (hasCode(error, Code.Unimplemented)) this.#noteMissingRoute();
      if (this.#isUnsure || this.#lacksRoute) this.#askedOn = undefined;
      throw error;
    }
  };

  /** The proxy can have answered the last question too, so the sink may drop repeats after all. */
  #noteMissingRoute(): void {
    this.#lacksRoute = true;
    const { exactlyOnce, ...limits } = this.#stated;
    if (!exactlyOnce) this.#stated = limits;
  }

  /** A lookup has one of its two methods, or both. Its statement can be missing, or be wrong by default. */
  readonly #lookUp: CallBytes = async (method, request, limits) => {
    const isSingle = this.#isSingle;
    const by = (single: boolean) =>
      single
        ? lookUpEach(this.#send, request, limits)
        : this.#send(method, request, limits);
    try {
      return await by(isSingle);
    } catch (error) {
      if (!hasCode(error, Code.Unimplemented)) throw error;
      this.#lacksBatches = !isSingle;
      return await by(!isSingle).catch((other) => {
        if (!hasCode(other, Code.Unimplemented)) throw other;
        this.#lacksBatches = undefined;
        throw error;
      });
    }
  };

  /** A lane calls only if there is room. Single lookups wait for it here. */
  readonly #send: CallBytes = async (method, request, limits) => {
    if (this.hasRoom) this.calls++;
    else await new Promise((room) => this.whenFree(() => room(this.calls++)));
    try {
      return await this.#parts.call(method, request, limits);
    } finally {
      this.calls--;
      const isDue = systemClock.monotonicMs() >= this.#askAgainMs;
      if (isDue && !this.#isAsking) void this.#ask();
      this.#wake();
    }
  };

  /** A service that gives no statement keeps the last one. */
  async #ask(): Promise<void> {
    const { role, call, incarnation } = this.#parts;
    const { method, read } = questions[role];
    let validMs = statementMs, isUnsent = false;
    this.#isAsking = true;
    this.#isUnsure = false;
    try {
      this.#stated = read(await call(method, empty, asking));
      if (role === "sink" && this.#stated.recordsMax) validMs = capacityMs;
    } catch (thrown) {
      const error = asConveyorError(thrown);
      this.#isUnsure = error.code === Code.Unavailable || isMissingRoute(error);
      const mayBeProxy = this.#lacksRoute || this.#isUnsure;
      if (error.code === Code.Unimplemented && !mayBeProxy) {
        this.#stated = { exactlyOnce: false, ...this.#stated };
      }
      isUnsent = error instanceof UnansweredError && error.reason === "unsent";
      if (isUnsent && this.#askedOn === undefined) this.#unreached = error;
    }
    this.#wasReached ||= !isUnsent;
    this.#askedOn = isUnsent ? undefined : incarnation();
    this.#askAgainMs = systemClock.monotonicMs() + validMs;
    this.#isAsking = false;
    this.#wake();
  }

  #wake(): void {
    for (const wake of [...this.#waiting]) {
      if (!this.hasRoom) return;
      if (this.#waiting.delete(wake)) wake();
    }
  }
}
