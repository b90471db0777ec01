/** What the parts of a stage can use of the stage and its pipeline. */
import type { RecordBuffer, Records } from "../record_buffer.ts";
import type { CompiledPipeline, CompiledStage } from "../../topology/types.ts";
import type { StageRate } from "../../rate/stage_rate.ts";
import type { Giver } from "../acks/receipts.ts";
import type { IsCached } from "../calls/lookup_cache.ts";
import type { StageCounters } from "../counters.ts";
import type { Dues } from "../dues/dues.ts";
import type { FlowContext } from "../flow_context.ts";
import type { Sighting } from "../traces/sighting.ts";

/** A version of a pipeline, as its stages see it. */
export interface PipelineScope {
  readonly context: FlowContext;
  readonly pipeline: CompiledPipeline;
  /** True while no new calls are allowed. */
  readonly isPaused: boolean;
  /** Replayed dead letters in flight. */
  readonly replays: number;
  /** True during a stop, and once the version is replaced. Work that does not finish in time is repeated. */
  readonly endsSoon: boolean;
  /** No batch waits longer than this to be full. */
  readonly lingerMsMax: number;
  /** Aborts the calls of the pipeline. Calls without a timeout may be aborted earlier. */
  signalFor(hasTimeout: boolean): AbortSignal;
  /** Records at a source stage that wait for older versions. */
  heldAt(stage: number): number;
  /** Finds the held records that are in these slots. */
  findHeld(stage: number, slots: ReadonlySet<number>): Iterable<Sighting>;
  /** What a record that has come again still owes. Empty for an ordinary record. */
  duesOf(slot: number): readonly Dues[];
  /** Sends records to the stages behind `stage`. Each record has one branch there. */
  forward(stage: number, buffer: RecordBuffer, records: Records): void;
  /** Adds branches to a record. The number can be negative. */
  addBranches(slot: number, branches: number): void;
  /** Settles one branch for each slot. */
  settle(slots: Uint32Array): void;
  /** Called after a failed call that the service may have caused. */
  callFailed(): void;
  /** Called after each call. */
  callEnded(): void;
}

/** A stage, as its parts see it. */
export interface StageScope {
  readonly run: PipelineScope;
  /** An edit can replace them, with other failure policies and a new selector for the same service. */
  readonly settings: CompiledStage;
  /** Names the stage in its receipts. */
  readonly giver: Giver;
  /** Shared by all versions of the stage. */
  readonly counters: StageCounters;
  /** Undefined without a rate. An update of the pipeline can change that. */
  readonly rate?: StageRate | undefined;
  /** Defined for a lookup with a cache. */
  readonly isCached?: IsCached | undefined;
  /** False if calls can take any time, as consumers pull the records, here or at a router. */
  readonly hasTimeout: boolean;
  /** Continues if the stage waited for its service, for room, or for the store of dead letters. */
  wake(isServiceBack?: boolean): void;
}
