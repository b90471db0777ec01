// Pure: no I/O, no clock, no randomness.
/** Chooses the next call of a stage: its replica, its size, or how long to wait. It has one model of each replica. */
import type { Random } from "../../../base/random.ts";
import { replicasKeptMax } from "../../limits.ts";
import type { StageSettings } from "../../topology/types.ts";
import type { Picked, ServedKind, ServiceInstance } from "../ports.ts";
import { callGoalMs } from "./limits.ts";
import { type Call, ReplicaModel } from "./replica_model.ts";

/** A call is overdue after this time, and after this many times the longest recent call of its stage. */
const overdueMsMin = 3_000;
const overdueFactor = 5;
/** Pause before a stage looks again for room at instances that have their maximum of calls. */
const busyPauseMs = 20;

/** With "unaccepted", no replica accepts the type of the record. */
export type Choice = ChosenCall | NoCall | { readonly kind: "unaccepted" };

/** "busy": a replica works, but takes no call now. "wait": the replicas that could take the call are away. */
export type NoCall =
  | { readonly kind: "wait" | "busy"; readonly ms: number }
  | { readonly kind: "none" };

export interface ChosenCall {
  readonly kind: "call";
  readonly instance: ServiceInstance;
  readonly records: number;
}

/** The records that need a call. */
export interface Demand {
  readonly records: number;
  /** The hash of the first record's key, and its type. */
  readonly keyHash: number;
  readonly recordType: string;
  /** Set if several calls share the records: a smaller size, so that the last calls end together. */
  readonly share?: number | undefined;
}

/** The stage's `load_balance`, over the healthy replicas. */
export type Balance = (
  demand: Demand,
  leaveOut: (id: string) => boolean,
) => Picked<ServedKind>;

type Exclusion = (id: string, model: ReplicaModel | undefined) => boolean;

export class StageScheduler {
  callsMax = Infinity;
  /** A replica with this many calls gets more only if no other one can take them. */
  evenCalls = Infinity;
  /** If true, a replica that is away only waits for its quota. */
  isPaced = false;
  #settings: Pick<StageSettings, "batch" | "retry">;
  readonly #balance: Balance;
  readonly #random: Random;
  readonly #models: Map<string, ReplicaModel> = new Map();
  #calls = 0;

  constructor(
    settings: Pick<StageSettings, "batch" | "retry">,
    balance: Balance,
    random: Random,
  ) {
    this.#settings = settings;
    this.#balance = balance;
    this.#random = random;
  }

  /** Forgets all replicas. An open call ends in the model in which it began. */
  restart(settings: Pick<StageSettings, "batch" | "retry">): void {
    this.#settings = settings;
    this.#models.clear();
  }

  get models(): Iterable<ReplicaModel> {
    return this.#models.values();
  }

  /** The longest recent call of the quickest replica. 0 until a call has passed. */
  get longestCallMs(): number {
    const times = Array.from(this.models, ({ size }) => size.longestMs)
      .filter((ms) => ms > 0);
    return times.length > 0 ? Math.min(...times) : 0;
  }

  choose(demand: Demand, nowMs: number): Choice {
    if (this.#calls >= this.callsMax) return { kind: "busy", ms: Infinity };
    const among = (isOut: Exclusion) => this.#among(demand, nowMs, isOut);
    const isAvoided: Exclusion = (_, model) => model?.isAvoided(nowMs) === true;
    if (this.evenCalls < Infinity) {
      const even = among((id, model) =>
        isAvoided(id, model) || (model?.calls ?? 0) >= this.evenCalls
      );
      if (even.kind === "call") return even;
      // At another replica, the call would wait behind longer ones.
      const mayWait = even.kind === "busy" ||
        even.kind === "wait" && this.isPaced;
      if (mayWait && even.ms < callGoalMs) {
        return { kind: "busy", ms: even.ms };
      }
    }
    const trusted = among(isAvoided);
    const isServed = trusted.kind === "call" || trusted.kind === "busy";
    return isServed ? trusted : among(() => false);
  }

  begin(model: ReplicaModel, records: number, nowMs: number): Call {
    this.#calls++;
    return model.begin(records, nowMs);
  }

  end(model: ReplicaModel, call: Call, nowMs: number): void {
    this.#calls--;
    model.end(call, nowMs);
  }

  /** True if a replica has been silent for far longer than calls take, while another one has answered and is idle. */
  isOverdue(model: ReplicaModel, call: Call, nowMs: number): boolean {
    const ms = nowMs - call.startMs, all = [...this.models];
    return ms >= overdueMsMin && model.isSilentSince(call) &&
      all.every(({ size }) => ms >= overdueFactor * size.longestMs) &&
      all.some(({ state, calls, passedMs }) =>
        state === "well" && calls === 0 && passedMs > call.startMs
      );
  }

  isHung(id: string): boolean {
    return this.#models.get(id)?.state === "hung";
  }

  modelOf({ id, firstRecords }: ServiceInstance): ReplicaModel {
    let model = this.#models.get(id);
    if (model) return model;
    const { batch: { isGiven = false }, retry } = this.#settings;
    const size = { firstRecords, isGiven, timeoutMs: retry.attemptTimeoutMs };
    this.#models.set(id, model = new ReplicaModel(size, retry, this.#random));
    const [oldest] = this.#models.keys();
    if (this.#models.size > replicasKeptMax) this.#models.delete(oldest!);
    return model;
  }

  #among(demand: Demand, nowMs: number, isOut: Exclusion): Choice {
    let kind = "none" as "none" | "wait" | "busy", ms = Infinity;
    const picked = this.#balance(demand, (id) => {
      const model = this.#models.get(id);
      if (isOut(id, model)) return true;
      const waitMs = model?.waitMs(nowMs) ?? 0;
      if (waitMs === 0) return false;
      if (kind !== "busy") kind = model!.state === "away" ? "wait" : "busy";
      ms = Math.min(ms, waitMs);
      return true;
    });
    if (picked === undefined) return kind === "none" ? { kind } : { kind, ms };
    if (picked === "unaccepted") return { kind: picked };
    if (picked === "busy") {
      return { kind: picked, ms: Math.min(ms, busyPauseMs) };
    }
    const records = this.#recordsFor(picked, demand);
    return { kind: "call", instance: picked, records };
  }

  #recordsFor(instance: ServiceInstance, { records, share }: Demand): number {
    if (records === 1) return 1;
    const model = this.modelOf(instance), { recordsMax = Infinity } = instance;
    const size = model.recordsOf(Math.min(records, recordsMax));
    if (share === undefined || size <= share) return size;
    return Math.min(size, Math.max(share, model.size.worthwhile));
  }
}
