/**
 * The calls between a router and the Workers of its connectors. A Worker has one link for itself, and
 * one for each of its stages. Records cross as serialized batches.
 */
import type { LateCause } from "../../../base/gateway.ts";
import type { OptionStyle } from "../../../base/option_words.ts";
import type {
  DatedKeys,
  UserLogin,
} from "../../../connectors/shared/login/aws_options.ts";
import type { ConveyorError } from "../../../base/errors.ts";
import type { ConnectorConfig } from "../../../../proto/messages/router.ts";
import type { LogLine } from "../../../base/log.ts";
import type { LookupSettings } from "../../../core/topology/types.ts";
import type {
  ReadRequest,
  SentBatch,
  SettledRanges,
} from "../../../core/pull/local_source.ts";
import type { BacklogCounts } from "../../../connectors/shared/contract/backlog.ts";
import type {
  CountKind,
  Draft,
  MirrorFeed,
  ReadGap,
  Recopy,
  Role,
  SourceTables,
  StageName,
} from "../../../connectors/shared/contract/contract.ts";
import type { SavedCursor } from "../../../sdk/cursors/cursor_store.ts";
import type {
  Difference,
  DigestInspector,
  MirrorInspector,
  SourceInspector,
} from "../../../connectors/shared/contract/inspection.ts";
import type {
  Feeders,
  KeyOrigins,
  SinksBehind,
} from "../../../connectors/shared/contract/facts.ts";
import type { TableRows } from "../../../connectors/shared/contract/snapshot.ts";
import type { RequestReport } from "../../../connectors/shared/contract/listener_contract.ts";
import type { Lag } from "../../../connectors/shared/contract/lag.ts";
import type {
  TimeAnswer,
  TimeQuestion,
} from "../../../connectors/shared/source/start_time.ts";
import type {
  Move,
  MoveSettings,
} from "../../../connectors/shared/cutover/move.ts";
import type { Secrets } from "../../../connectors/shared/secrets/secret_references.ts";
import type { Unread } from "../../../connectors/shared/contract/input.ts";

/** The methods of a Worker. */
export interface WorkerCalls {
  /** Answers `DriverCalls` on each link of this SharedPort. */
  serveStages(port: MessagePort): void;
  /** Imports the driver of a stage that comes later. That stage reports a failure. */
  preload(driver: DriverName): void;
  ping(): true;
}

export interface ConnectorRole {
  readonly name: string;
  readonly role: Role;
}

/** The methods of the router for a Worker. */
export interface CrashCalls {
  /** An error was thrown outside of any call, so the state of the drivers is unknown. */
  crashed(reason: string): void;
}

export interface DriverName extends ConnectorRole {
  /** The connector's folder in `connectors/`. It differs from `name` if the pipeline uses an alias. */
  readonly folder: string;
}

export interface DriverSetup extends StageName, DriverName {
  readonly nodeId: number;
  /** JSON, with references to secrets. */
  readonly options: string;
  readonly secrets: Secrets;
  /** The secrets that are written into the options, which messages hide too. */
  readonly writtenKeys?: readonly (readonly [mark: string, key: string])[];
  readonly lookup?: LookupSettings;
  /** As in StageContext. */
  readonly dirs?: readonly string[] | undefined;
  readonly privatePaths?: readonly string[] | undefined;
  readonly dataDir?: string | undefined;
  readonly runId?: string | undefined;
  readonly optionStyle?: OptionStyle;
  readonly backlog?: BacklogCounts;
}

/** The number of partitions that routers share, or "local" for a source that runs on each. */
export type Sharing = number | "local";

export interface SourceState {
  readonly sharing: Sharing;
  /** As in `Reader`. */
  readonly skipped: string | undefined;
}

/** A value for one read of a partition. The router numbers the reads. */
export type OfRead<T> = T & { readonly read: number };

export interface WriteAnswer {
  /** A serialized WriteBatchResponse, unless all records are written. */
  readonly response?: Uint8Array;
  /** True if no record of the response is written. */
  readonly isAllFailed?: boolean;
  /** The bytes of a large request. The router writes a later request into them. */
  readonly bytes?: Uint8Array;
}

export interface WriteRequest {
  /** The stage numbers its requests. */
  readonly id: number;
  /** A serialized WriteBatchRequest, or BatchLookupRequest. */
  readonly bytes: Uint8Array;
  readonly timeoutMs: number;
  /** The lease of the router, if another router can take the records over. */
  readonly leaseId?: string | undefined;
  readonly hasReplacesBy?: boolean;
  /** As in a BatchView. */
  readonly isJsonLines?: boolean;
}

export type EndedRead = OfRead<Pick<ReadRequest, "partition">>;

export interface LagRequest {
  readonly sourceId: string;
  /** The partitions that this router reads. */
  readonly partitions: readonly number[];
}

/** A lag that stays as it is until the source has news. */
export interface SteadyLag extends Pick<LagRequest, "partitions"> {
  readonly lag: Lag | undefined;
}

export interface CheckRequest {
  readonly source: SourceTables | undefined;
  /** The stages of the same connector that get all records of this one. */
  readonly sinks: readonly ConnectorConfig[];
  /** True if the running version of the pipeline listens on the port of this stage. */
  readonly holdsPort: boolean;
  /** Of the pipeline that is checked, which is not stored yet. */
  readonly behind: SinksBehind;
}

/** The methods of all inspectors. A batch crosses as a serialized RecordBatch. */
export interface InspectorCalls
  extends
    Omit<SourceInspector, "close" | "digests">,
    DigestInspector,
    Pick<MirrorInspector, "keys" | "keysIfEqual"> {
  /** Fails if the connector has no inspector. */
  open(): Promise<void>;
  compare(batch: Uint8Array): Promise<readonly Difference[]>;
}

export interface InspectRequest {
  readonly name: keyof InspectorCalls;
  readonly request: unknown;
}

export interface MoveSetup {
  /** The setup of the mirror has the secrets of both. */
  readonly source: Pick<
    DriverSetup,
    "name" | "folder" | "role" | "options" | keyof StageName
  >;
  readonly settings: MoveSettings;
}

export interface MoveRequest {
  readonly name: keyof Move;
  readonly request: unknown;
}

/** "open": a listener takes requests. "failed": an attempt to listen has failed. */
export type PortState = "open" | "closed" | "failed";

/** The methods of a stage in a Worker. */
export interface DriverCalls {
  /** Loads the driver. It is the first call. */
  load(setup: DriverSetup): Promise<void>;
  ping(): true;
  check(request: CheckRequest): Promise<readonly string[]>;
  hasFiles(): Promise<boolean | undefined>;
  isStream(): boolean;
  hasData(): Promise<boolean | undefined>;
  tables(): Promise<SourceTables | undefined>;
  /** `before` is JSON, with references to secrets. */
  update(before: string): Promise<void>;
  kept(waitMs: number): Promise<string | undefined>;
  recopy(wanted: Recopy): Promise<readonly string[]>;
  findTime(question: TimeQuestion): Promise<TimeAnswer | undefined>;
  inspect(request: InspectRequest): Promise<unknown>;
  /** For the mirror of a source that is in `moves`. It comes before the calls of `move`. */
  openMove(setup: MoveSetup): Promise<void>;
  move(request: MoveRequest): Promise<unknown>;
  exists(): Promise<boolean>;
  unread(sourceId: string, signal: AbortSignal): Promise<Unread | undefined>;
  /** `cursors` are by partition. */
  holds(cursors?: readonly string[]): Promise<string | undefined>;
  pausedLag(cursors: readonly string[]): Promise<Lag | undefined>;
  remove(): Promise<string | undefined>;
  write(request: WriteRequest, signal: AbortSignal): Promise<WriteAnswer>;
  /** For a sink that works between its writes. `finish` resolves when that work is done. */
  open(): Promise<void>;
  finish(waitMs: number): Promise<void>;
  /** For a sink that replaces its table. */
  draft(written: number): Promise<Draft>;
  swap(drafts: readonly Draft[]): Promise<boolean>;
  /** Resolves with a serialized BatchLookupResponse. */
  lookUp(request: WriteRequest, signal: AbortSignal): Promise<Uint8Array>;
  sourceState(): Promise<SourceState>;
  /** Stays open until the state differs from `known`, or the source fails. */
  changedState(known: SourceState, signal: AbortSignal): Promise<SourceState>;
  /** Gives a listener the present values of its secrets. */
  renew(secrets: Secrets): Promise<void>;
  /** Gives a source the options of its edited stage, and keeps its port or its reads open. */
  edit(
    edited: Pick<DriverSetup, "options" | "secrets" | "writtenKeys">,
  ): Promise<void>;
  portState(): PortState;
  dismissSenders(): void;
  /** The buffer behind a port is full. */
  refuseSenders(): void;
  /** After a restore, no request to a port is the retry of an earlier one. */
  forgetRetries(): void;
  /** The same only for the requests that are settled. */
  forgetSettled(): void;
  lag(request: LagRequest, signal: AbortSignal): Promise<Lag | undefined>;
  /** Calls `admit` for each batch, until the source ends or `signal` aborts. */
  read(request: OfRead<ReadRequest>, signal: AbortSignal): Promise<void>;
  settled(acks: Acks): void;
  /** The read carries out the stored requests to rewind. */
  rewind(read: number): void;
  /** No further acks come for this read. Resolves when the saves of its cursor have ended. After `leaving`, none is repeated. */
  endRead(read: EndedRead, leaving: AbortSignal): Promise<void>;
  close(): Promise<void>;
}

/** The methods of the router for a stage. */
export interface RouterCalls {
  log(lines: readonly LogLine[]): void;
  countValues(values: { kind: CountKind; count: number }): void;
  reportRequests(report: RequestReport): void;
  /** Saves the router its calls of `lag`, until undefined takes it back. */
  steadyLag(steady: SteadyLag | undefined): void;
  /** Resolves when each batch is in the flow, or its read has ended. No read has two of them. */
  admit(batches: readonly OfRead<SentBatch>[]): Promise<unknown>;
  /** The same without an answer. Later batches wait for these. */
  offer(batches: readonly OfRead<SentBatch>[]): void;
  /** 0 or less if the lease has ended. */
  leaseLeftMs(id: string): number;
  /** As in WriteCall. It comes before the answer of the write. */
  lostAnswer(
    lost: { readonly writeId: number; readonly cause: LateCause },
  ): void;
  /** The server of a slow write still answers. */
  progressed(): void;
  /** These four are for a StageRun. */
  outputClosed(): Promise<void>;
  awsKeys(login: UserLogin): Promise<DatedKeys>;
  expects(records: number): void;
  wrote(written: TableRows): void;
  loadCursor(partition: number): Promise<SavedCursor | undefined>;
  rewound(saved: PartitionCursor): Promise<SavedCursor>;
  epoch(partition: number): Promise<number>;
  restoredAt(): Promise<number>;
  advanceCursors(
    cursors: readonly PartitionCursor[],
  ): Promise<readonly Advanced[]>;
  saveCursor(cursor: PartitionCursor): Promise<void>;
  loadText(name: string): Promise<string | undefined>;
  saveText(entry: { name: string; text: string }): Promise<void>;
  changedText(
    entry: { name: string; known: string | undefined },
    signal: AbortSignal,
  ): Promise<string | undefined>;
  keepGap(gap: ReadGap & { readonly partition: number }): Promise<void>;
  /** Resolves when no gap stops the partition. */
  passGaps(partition: number, signal: AbortSignal): Promise<boolean>;
  /** As in `MirrorFeed`. */
  recopyFeed(wanted: Recopy): Promise<readonly string[]>;
  isFeedDirect(): Promise<boolean>;
  firstTables(): Promise<readonly string[] | undefined>;
  typeRules: MirrorFeed["typeRules"];
  sinksBehind(): SinksBehind;
  keyOrigins(): KeyOrigins | undefined;
  feeders(): Feeders;
  awaitsTypes(): boolean;
  newTableRefusal(): string | undefined;
}

export type PartitionCursor = SavedCursor & { readonly partition: number };

/** The result of `advanceCursor`, or its error. */
export type Advanced = boolean | Pick<ConveyorError, "code" | "message">;

export interface Acks {
  readonly ranges: readonly OfRead<SettledRanges>[];
  /** True if they have waited in the router for the next save of the cursors. */
  readonly wereHeld: boolean;
}
