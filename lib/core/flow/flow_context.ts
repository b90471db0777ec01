/** The state and the ports that all parts of a flow share. */
import type { SentOn } from "../topology/replay_routes.ts";
import type { CompiledStage, Effect } from "../topology/types.ts";
import type { RecordView } from "../../../proto/record_view.ts";
import type { Clock } from "../../base/clock.ts";
import type { Random } from "../../base/random.ts";
import type { Scheduler } from "../../base/scheduler.ts";
import type { RatesPort } from "../rate/rate_quota.ts";
import type { AckTracker } from "./acks/ack_tracker.ts";
import type { Budget } from "./acks/budget.ts";
import type { CallHold } from "./call_hold.ts";
import type { CallLedger } from "./call_ledger.ts";
import type {
  DeadLetterPort,
  GroupsPort,
  KeyPort,
  OffsetPort,
  OtherKeysPort,
  ReadConfig,
  ServiceDirectory,
} from "./ports.ts";
import type { Failure } from "./failure.ts";
import type { Log } from "../../base/log.ts";
import type { DeadLetterLog } from "./dead_letter_log.ts";
import type { FlowCounters } from "./counters.ts";
import type { ResolvedFlowOptions } from "./flow_options.ts";
import type { LetterCause } from "./replay_errors.ts";
import type { StageTap } from "./stage_tap.ts";
import type { OpenWrites } from "./open_writes.ts";
import type { Views } from "./views.ts";
import type { SpanPort, Tracer } from "./traces/tracer.ts";

/** A client that pushes records. */
export interface Producer {
  /** Name of the client. Empty if it gave none. */
  readonly producerId: string;
  /** True while the client is connected, as far as the router knows. */
  readonly isThere: boolean;
  /** Checks whether the client is still connected. `asker` is the producer that wants its partition. */
  ping(asker: string): PromiseLike<void>;
}

/** Finds producers at other routers and sidecars. */
export interface ProducersPort {
  /** True if there are other routers or sidecars. */
  readonly hasOthers: boolean;
  /** Finds the given partitions to which another connected producer pushes at another router or sidecar. */
  heldElsewhere(
    source: string,
    partitions: readonly number[],
    producerId: string,
  ): Promise<ReadonlySet<number>>;
}

/** The services, storage and time that a flow uses. */
export interface FlowPorts {
  readonly services: ServiceDirectory;
  /** Only routers know the groups. */
  readonly groups?: GroupsPort;
  readonly deadLetters: DeadLetterPort;
  readonly offsets: OffsetPort;
  /** Without this port, each version of a dedupe stage starts without keys. */
  readonly keys?: KeyPort;
  /** Undefined if no other router can join. */
  readonly otherKeys?: OtherKeysPort | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly scheduler: Scheduler;
  /**
   * Frees the bytes of a message when no record in it is needed any longer. The flow owns all bytes that it is given.
   */
  readonly release: (bytes: Uint8Array) => void;
  /** A larger record of a connector becomes a dead letter. @default no limit */
  readonly messageBytesMax?: number;
  /** A sidecar has none. It leaves a pipeline with such a config to a router. */
  readonly readConfig?: ReadConfig | undefined;
  /** True for a transform that is a closure of the calling program. It answers as a function does. */
  readonly isClosure?: (serviceName: string) => boolean;
  /** The parts by which the target of a stage replaces records, if more is known than its `targetKey` says. */
  readonly targetKeyOf?: (
    pipelineId: string,
    stage: CompiledStage,
  ) => readonly string[] | undefined;
  /** What the requests of a function have done so far. Undefined if it has not run here. */
  readonly effectOf?: (
    pipelineId: string,
    stageId: string,
  ) => Effect | undefined;
  /** Keeps the stages with open writes that no watch can repair, so that the user hears of them after a crash. */
  readonly noteOpenWrites?: (stages: readonly string[]) => void;
  /** Undefined if there are no other routers and sidecars. */
  readonly producers?: ProducersPort;
  /** Without this port, the flow has the whole rate of each stage. */
  readonly rates?: RatesPort | undefined;
  /** Undefined if tracing is off. */
  readonly spans?: SpanPort | undefined;
  /** Writes a warning to the log. @default that of the process */
  readonly warn?: Log["warn"];
}

/** The history of a dead letter that is replayed. */
export interface ReplayHistory {
  /** Set if a failed part has found no room. The replay then ends with this error, and the original stays. */
  refusal?: Error;
  /** The version that counts it among its replays. */
  run: { replays: number };
  readonly letterId: string;
  /** As `startDigest`. */
  readonly start: string;
  readonly attempts: number;
  /** In ms since the epoch. */
  readonly firstFailureMs: number;
  /** As in `FailedRecord`. */
  readonly sourceRecord?: Uint8Array | undefined;
  /** As in `Replay`. */
  readonly cause?: LetterCause | undefined;
  /** As in `Replay`. */
  readonly goal?: string | undefined;
  /** As in `Replay`. */
  readonly sentOn?: SentOn | undefined;
  /** As in `FailedRecord`. */
  readonly onlySinks?: readonly string[] | undefined;
  /** Why the replay failed. Undefined if it has not failed. */
  failure: Failure | undefined;
}

/** Shared by all parts of one flow. */
export interface FlowContext {
  /** True once the flow accepts no more records. */
  isDraining: boolean;
  /** True once no stage may start a call. */
  isHalted?: boolean;
  readonly ports: FlowPorts;
  readonly options: ResolvedFlowOptions;
  readonly budget: Budget;
  /** Frees a batch when no stage reads it any longer. */
  readonly releaseBatch: (view: RecordView) => void;
  readonly tracker: AckTracker;
  /** Undefined if tracing is off. */
  readonly tracer: Tracer | undefined;
  readonly counters: FlowCounters;
  /** The samples that operators read now. */
  readonly taps: Set<StageTap>;
  readonly views: Views;
  readonly deadLetterLog: DeadLetterLog;
  /** Open calls of all stages. */
  readonly calls: CallLedger;
  readonly hold: CallHold;
  readonly openWrites: OpenWrites | undefined;
  /** Histories of the dead letters that are being replayed, by slot. */
  readonly replays: Map<number, ReplayHistory>;
  /** Sends all known acks and schedules offset commits. Called once for many records. */
  readonly flushAcks: () => void;
}
