// Pure: no I/O, no clock, no randomness.
/**
 * The interfaces through which the flow reaches services, the store of dead letters, and committed offsets. The
 * router implements them. Tests implement them in memory.
 *
 * Requests and answers are serialized messages, so that no record is decoded. The port owns a request. The caller
 * owns the answer of a transform, lookup or sink. The owner can free it after use.
 */
import type { LateCause } from "../../base/gateway.ts";
import type { RetryPolicy } from "../../base/retry.ts";
import type { Lease } from "../cluster/consensus/node_lease.ts";
import type { Clock } from "../../base/clock.ts";
import type { KeyEra } from "../dedupe/key_eras.ts";
import type { KeyAnswer, KeyQuestion } from "../dedupe/key_questions.ts";
import type { KeyLimits, KeyTable } from "../dedupe/key_table.ts";
import type { ServiceSelection } from "../topology/types.ts";
import type { SequenceRange } from "./acks/refused_records.ts";
import type { Failure } from "./failure.ts";
import type {
  ConfigPieces,
  ConfigValues,
} from "../topology/config_references.ts";

export interface CallLimits {
  /** Time after which the call fails with DeadlineExceeded. Undefined if there is no timeout. */
  readonly timeoutMs: number | undefined;
  /** Number of records in the call. */
  readonly records: number;
  /** Aborted when the answer is no longer needed, or with the reason `recordsMove`. */
  readonly signal: AbortSignal;
  /** No write of the call may start after this lease has ended. Undefined if no other router can take the records over. */
  readonly lease?: Lease;
  /** Set if a batch is sent as this many calls at once. They can wait for each other. */
  readonly parts?: number;
  /** True if the size of a batch or a rate leaves records of the lane for a later call. */
  readonly isFull?: boolean | undefined;
  /** True if all records are from a RecordBuffer with this mark. */
  readonly isJsonLines?: boolean | undefined;
  /** True if a rate has counted the call for this moment, so that it should not be delayed. */
  readonly isRated?: boolean;
  /** True if the stage says that its target replaces records. */
  readonly hasReplacesBy?: boolean;
  /** A connector calls it before its call ends, if its server may still apply a request of that call. */
  readonly lostAnswer?: (cause?: LateCause) => void;
  /**
   * A connector calls it while a slow call makes progress, which starts the timeout again. If a part of such a call
   * times out, the connector calls `lostAnswer`.
   */
  readonly progressed?: () => void;
  /** Set if a function may answer while it still works on records of the call. */
  readonly feed?: Feed | undefined;
}

/** A stage, as the call of a function with `hosts` sees it. */
export interface Feed {
  readonly retry: Required<RetryPolicy>;
  /** True if the stage would send the unanswered records again at once. */
  goesOn(): boolean;
  /** Takes further records for the next call. Returns false if there are none, or no room for them. */
  takeMore(): boolean;
  /** True if no request may outlive its call. The rate of the stage would count an open record again and again. */
  readonly isRated: boolean;
}

/**
 * Calls one instance of a transform. Calls reject with a ConveyorError. If the service did not answer, it is an
 * UnansweredError, which says nothing about the records.
 */
export interface TransformPort {
  /** Sends a serialized ProcessBatchRequest. Resolves with a serialized ProcessBatchResponse, or FunctionAnswer. */
  call(request: Uint8Array, limits: CallLimits): PromiseLike<Uint8Array>;
}

/** Calls one instance of a lookup. Errors are those of TransformPort. */
export interface LookupPort {
  /** Sends a serialized BatchLookupRequest. Resolves with a serialized BatchLookupResponse. */
  call(request: Uint8Array, limits: CallLimits): PromiseLike<Uint8Array>;
}

/** Calls one instance of a sink. Errors are those of TransformPort. */
export interface SinkPort {
  /** Sends a serialized WriteBatchRequest. Resolves with a serialized WriteBatchResponse. */
  call(request: Uint8Array, limits: CallLimits): PromiseLike<Uint8Array>;
}

/** Relays records to a router, from which consumers pull them. Errors are those of TransformPort. */
export interface RelayPort {
  /** Sends a serialized ReceiveRecordsRequest. Resolves with a serialized ReceiveRecordsResponse. */
  call(request: Uint8Array, limits: CallLimits): PromiseLike<Uint8Array>;
  /** Name of the sending sidecar. */
  readonly sender: string;
}

/** The port for each kind of stage. */
export interface StagePorts {
  readonly transform: TransformPort;
  readonly lookup: LookupPort;
  readonly sink: SinkPort;
  readonly relay: RelayPort;
}

/** The kinds of stages that call services. */
export type ServedKind = keyof StagePorts;

/** An instance of a service that a stage can call. */
export interface ServiceInstance<Kind extends ServedKind = ServedKind> {
  /** Id of the registered service. */
  readonly id: string;
  readonly port: StagePorts[Kind];
  /** True if the sink drops records with an idempotency_key that it has seen. Each record then carries one. */
  readonly exactlyOnce?: boolean | undefined;
  /** True while a sink has not said whether it does so. Its records carry keys too, as it would drop empty ones. */
  readonly mayNeedKeys?: boolean;
  /** True for a sink in this process, whose results are in the order of the records. */
  readonly answersInOrder?: boolean;
  /** Largest number of records in a call, if the service has stated one. */
  readonly recordsMax?: number;
  /** Records in its first call, if its calls are sized by time. */
  readonly firstRecords?: number | undefined;
  /** Batches of one lane that it takes at once, in any order. @default 1 */
  readonly batchesMax?: number;
  /** True if the service has stated `any_order`. */
  readonly anyOrder?: boolean;
  /** Removes secrets from the error of a record. Defined if the service can know any. */
  readonly hide?: ((text: string) => string) | undefined;
  /** False once the instance has left its service. Undefined if it cannot leave. */
  readonly isListed?: (() => boolean) | undefined;
  /** Defined if the service has stated the record types that it accepts. */
  readonly accepts?: ((recordType: string) => boolean) | undefined;
}

/**
 * An instance, or why there is none. "busy": one is healthy, but has no room for a call now. "unaccepted": none
 * accepts the type of the record. Undefined: none is healthy.
 */
export type Picked<Kind extends ServedKind> =
  | ServiceInstance<Kind>
  | "busy"
  | "unaccepted"
  | undefined;

/** Describes a stage that calls a service. */
export interface ServedStage<Kind extends ServedKind = ServedKind> {
  readonly kind: Kind;
  readonly pipelineId: string;
  readonly stageId: string;
  /** Always the same object for a stage, so that round robin can remember its position. */
  readonly selector: ServiceSelection;
  /** True for a sink stage from which consumers pull. */
  readonly pulled: boolean;
  /** The replicas that a backlog needs. If its own pod has fewer, a sidecar calls other pods too. @default 0 */
  readonly replicasWanted?: number;
}

/** Describes the call that needs an instance. */
export interface InstanceRequest<Kind extends ServedKind = ServedKind>
  extends ServedStage<Kind> {
  /** Hash of the record's key, for consistent hashing. For a group, the record's partition. */
  readonly keyHash: number;
  /** Returns true for instances to avoid, as their calls failed recently. */
  readonly leaveOut: (instanceId: string) => boolean;
  /** The type of the first record. */
  readonly recordType?: string;
  /** After "busy", it is called when an instance has room. */
  readonly wake?: () => void;
  /** True if a sidecar must send all calls of the stage to one pod. */
  readonly keepsPod?: boolean;
  /** An instance in that pod. Undefined if the sidecar may choose a pod. */
  readonly keptId?: string | undefined;
}

/** The instances of a stage's service. */
export interface Replicas {
  /** Undefined while they are looked for. */
  readonly healthy: number | undefined;
  /** Why none is healthy, if the directory knows more than that none is registered. */
  readonly absence?: Failure | undefined;
  /** True if all are sinks with `exactly_once`, so that a late write does no harm. */
  readonly dropsRepeats?: boolean;
  /** True if each has as many calls as it has stated that it takes. */
  readonly isFull?: boolean;
}

/** A registered source service. */
export interface RegisteredSource {
  readonly name: string;
  /** Groups that the service names or joined. */
  readonly groupIds: ReadonlySet<string>;
  readonly labels: ReadonlyMap<string, string>;
}

/** Finds registered services and balances calls between them. */
export interface ServiceDirectory {
  /** Chooses a healthy instance. */
  pick<Kind extends ServedKind>(request: InstanceRequest<Kind>): Picked<Kind>;
  /** Undefined for a stage that runs in this process, or whose records are relayed. */
  replicas?(stage: ServedStage): Replicas | undefined;
  /** The registered service with the source's id. */
  source(sourceId: string): RegisteredSource | undefined;
}

/** The choice for a partition, or why no member takes it. */
export interface PickedMember {
  readonly picked?: Picked<ServedKind>;
  readonly absence?: string;
  readonly related?: Failure["related"];
}

/** Chooses for the stages with `load_balance: partition`. */
export interface GroupsPort {
  /** The number of partitions. Undefined if the group has no members. */
  partitionsOf(groupId: string): number | undefined;
  pick(request: InstanceRequest): PickedMember;
}

/** A record that could not be processed. */
export interface FailedRecord {
  /** The serialized Record as the stage received it. Valid until `put` resolves. */
  readonly record: Uint8Array;
  /** The serialized Record as its source sent it. Only set if a stage has changed the record, and this process had it. */
  readonly sourceRecord?: Uint8Array;
  /** The ids of the next stages that have the record. Only set if a condition has failed, and other edges took it. */
  readonly sentTo?: readonly string[];
  /** The ids of the only sinks that a replay may reach. Only set if a reset has read the record again for them. */
  readonly onlySinks?: readonly string[];
  /** The `contentChecksum` of the source's record. Only set if its producer may use a number again. */
  readonly checksum?: number;
  /** Identifies the record among those that were made of the same source record. */
  readonly lineage: number;
  readonly pipelineId: string;
  readonly stageId: string;
  readonly errorCode: string;
  readonly errorMessage: string;
  /** The code and message of the first failure. Only set if a replay has replaced them. */
  readonly firstError?: string;
  /** Number of all attempts, including replays. */
  readonly attempts: number;
  /** In ms since the epoch. */
  readonly firstFailureMs: number;
  readonly lastFailureMs: number;
  /** Id of the replayed dead letter that this record was. It keeps its id and history. */
  readonly replayOf: string | undefined;
  /** Id of a stored dead letter that this one overwrites. */
  readonly replaces?: string | undefined;
  /** Id for a dead letter of another process. It is stored once, however often it is put. */
  readonly keptAs?: string;
  /** Set for a dead letter that moves here from another router. */
  readonly expiresAtMs?: number;
}

/** Where a pipeline's dead letters are stored, and how many. */
export interface LetterBounds {
  /** Name of a sink service. Empty for the built-in store. */
  readonly sinkService: string;
  /** A sink connector in place of the service. */
  readonly connector?: ServiceSelection;
  readonly recordsMax: bigint | undefined;
  readonly ageMsMax: number | undefined;
}

export interface DeadLetterPort {
  /**
   * Stores the first dead letters, as many as there is room for, and resolves with their number. The caller then puts
   * the rest. Rejects with ResourceExhausted if there is no room.
   */
  put(
    letters: readonly FailedRecord[],
    bounds: LetterBounds,
  ): PromiseLike<number>;
}

/** The keys that a dedupe stage remembers. */
export interface KeyMemory {
  readonly table: KeyTable;
  /** Stores the keys that were added to the table since the last call. Never throws. */
  save(): void;
}

export interface KeyPort {
  /** The clock for the times of keys. @default the clock of the flow */
  readonly clock?: Clock;
  /** Returns a function that reads the present eras of a stage. @default `firstEras` */
  erasOf?(pipelineId: string, stageId: string): () => readonly KeyEra[];
  /** Each era that begins later has a higher number. */
  lastNumber?(): number;
  /** The memory that all versions of a stage share. It gets these limits. */
  memoryOf(pipelineId: string, stageId: string, limits: KeyLimits): KeyMemory;
}

/** The keys that other routers have for a dedupe stage. */
export interface OtherKeysPort {
  readonly hasOthers: boolean;
  /** Resolves with the answer of each router. Rejects if the records must wait for a router. */
  ask(question: KeyQuestion): PromiseLike<readonly KeyAnswer[]>;
}

/** The committed progress of a partition. Every router knows it, and it survives a restart. */
export interface PartitionPosition {
  /** All records up to this one are settled. Undefined if there is no offset yet. */
  readonly offset: bigint | undefined;
  /** Refused records that hold the offset back. Undefined if there are none. */
  readonly hold: SequenceRange | undefined;
  /** Increases when an operator resets the partition. Commits with an older epoch are refused. Starts at 0. */
  readonly epoch: number;
}

/** A position to commit. */
export interface PartitionCommit extends PartitionPosition {
  readonly sourceId: string;
  readonly partition: number;
}

/** Reads and commits positions. */
export interface OffsetPort {
  /** The committed position of a partition, as far as this router knows. Undefined if there is none. */
  committed(
    sourceId: string,
    partition: number,
  ): PartitionPosition | undefined;
  /** Number of partitions that are known to have a committed hold or epoch. @default none */
  heldPartitions?(): number;
  /** The number of the latest restore. @default 0 */
  restoredAt?(): number;
  /** Commits positions. A lower offset or an older epoch changes nothing. */
  commit(positions: readonly PartitionCommit[]): PromiseLike<void>;
}

/** Rejects if a reference is not granted, or has no value. */
export type ReadConfig = (written: ConfigPieces) => PromiseLike<ConfigValues>;
