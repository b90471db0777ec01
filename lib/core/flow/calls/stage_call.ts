/**
 * A call to a service, without I/O. It makes a request from records, and turns the answer into data. The lane then
 * settles or forwards the records. Each kind of stage has its own class.
 */
import type { Failure } from "../failure.ts";
import type { LaneBatch } from "./lane_batch.ts";
import type { ServedKind, ServiceInstance } from "../ports.ts";
import type { RecordView } from "../../../../proto/record_view.ts";

export interface StageCall {
  /** The positions of the call. They can be fewer than were given, but always the first ones. */
  readonly positions: Uint32Array;
  /** The positions that are in the request. */
  readonly sent: Uint32Array;
  /**
   * The serialized request. Undefined if all answers are cached. `batchId` helps operators to find the request in the
   * logs of a service.
   */
  encode(batchId: string, nowMs: number): Uint8Array | undefined;
  /**
   * Reads an answer and sets the status of each position. Positions stay open only if the result has `left`. Throws a
   * WireError for a malformed answer, and a ConveyorError if the whole call failed. The batch is then unchanged.
   */
  decode(answer: Uint8Array | undefined, nowMs: number): CallResult;
  /** Called instead of `decode` if there is no answer. */
  failed?(error: unknown): void;
}

/** Creates a call to an instance for positions of a batch. */
export type PlanCall<Kind extends ServedKind> = (
  batch: LaneBatch,
  positions: Uint32Array,
  instance: ServiceInstance<Kind>,
) => StageCall;

/** The result of a call, besides the status of each record. */
export type CallResult = MadeRecords | WrittenRecords;

/** The service made new records for the next stages. */
export interface MadeRecords {
  readonly kind: "made";
  /** The new records. Undefined if there are none. */
  readonly outputs: Outputs | undefined;
  /** Records with more than one output. */
  readonly split: readonly SplitRecord[];
  /** Positions of records that end here. The service filtered them, or the stage drops them. */
  readonly filtered: Uint32Array;
  readonly dropped: Uint32Array;
  /** Positions that count as done in this answer, but need another call. */
  readonly again?: Uint32Array | undefined;
  /** Number of records that a lookup passes on without an answer. */
  readonly missed?: number;
  /** The answer, if its bytes can be freed. */
  readonly spent?: Uint8Array;
}

/** Records were written, or relayed to a router. They end here. */
export interface WrittenRecords {
  readonly kind: "written";
  /** Why some records were not accepted. These are still open. */
  readonly left?: Failure | undefined;
  /** The answer, if its bytes can be freed. */
  readonly spent?: Uint8Array;
}

export interface Outputs {
  readonly view: RecordView;
  /** As in a RecordBuffer. */
  readonly slots: Uint32Array;
  readonly lineage: number | Float64Array;
  /** Called when no stage reads the view any longer. */
  readonly recycle: () => void;
}

/** A record in `slot` with `more` additional branches. */
export interface SplitRecord {
  readonly slot: number;
  readonly more: number;
}
