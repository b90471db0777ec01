/**
 * The contract between the router and the connectors that come with the package. A connector has
 * two parts for each of its roles. The spec describes its options and imports no library, so `ctl`
 * can check a file anywhere. The driver talks to the server, and is loaded only in the Worker of a
 * stage that names the connector. Stages share a Worker, so a driver keeps its state out of module
 * variables, does not block its thread, and frees all its sockets, files and timers in `close`.
 *
 * A driver throws a ConveyorError, and the code decides what happens:
 * - `Unavailable`: the server cannot be reached. Records wait, and `apply` only warns.
 * - `FailedPrecondition`: wrong credentials, or a missing table. Records wait, and `apply` refuses.
 * - `InvalidArgument`: the server refuses a record. The record becomes a dead letter.
 * - `Aborted`: a write failed for an unknown reason. The stage halves the batch, and `on_error`
 *   decides about a record that fails alone.
 * - `DeadlineExceeded`: a write took too long. The stage does the same.
 */
import type { DatedKeys, UserLogin } from "../login/aws_options.ts";
import type { LateCause } from "../../../base/gateway.ts";
import type { Log } from "../../../base/log.ts";
import type { BatchBuilder } from "../../../core/records/batch_builder.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";
import type { Block } from "../../../core/records/blocks/block.ts";
import type { DataType } from "../column_types/data_type.ts";
import type { TypeRule } from "../column_types/usual_type.ts";
import type { Pulse } from "../connection/pulse.ts";
import type { Feeders, KeyOrigins, SinksBehind } from "./facts.ts";
import type { Listener, RequestReport } from "./listener_contract.ts";
import type { Inspector, StoredCursor } from "./inspection.ts";
import type { TimeAnswer, TimeQuestion } from "../source/start_time.ts";
import type { Cursors, Lag, LagMeter } from "./lag.ts";
import type { InputProgress } from "../source/input_progress.ts";
import type { TargetKeys } from "./target_keys.ts";
import type { Unread } from "./input.ts";

export type Role = "source" | "sink" | "lookup";

export interface StageName {
  readonly pipelineId: string;
  readonly stageId: string;
}

/** The stage that a driver works for. */
export interface StageContext extends StageName {
  /** The router that hosts the stage. A sink can run on every router at the same time. */
  readonly nodeId: number;
  /** Writes to the router's log. The router adds the stage and hides secrets. */
  readonly log: Log;
  /** The folders of `--connector-dirs`. Undefined if all are granted. */
  readonly dirs?: readonly string[] | undefined;
  /** Files and folders of the router that no grant covers. */
  readonly privatePaths?: readonly string[] | undefined;
  /** The router's data directory, for the buffer on its disk. */
  readonly dataDir?: string | undefined;
  /** Adds to the router's metric of values that are not stored as their records have them, or to that of repeats. */
  countValues(kind: CountKind, count: number): void;
  /** Set under `once` and `peek`, which end with their input. */
  readonly run?: StageRun | undefined;
  /** Set while a source of files reads one table of a set. `columns` gets the names in its headers. */
  readonly table?: TableName & { readonly columns: Set<string> };
  /** With `table`: the log for facts about the whole set. Its lines name no table. */
  readonly setLog?: Log;
  /** This field and the later ones are absent if no router hosts the stage. */
  readonly memory?: StageMemory;
  /** A note starts the router's timeouts of the stage's open writes again. */
  readonly pulse?: Pulse | undefined;
  /** For a source with a port, which uses it through a RequestTally. */
  readonly reportRequests?: (report: RequestReport) => void;
  readonly gaps?: SinkGaps;
  readonly targetKeys?: TargetKeys;
  readonly feed?: MirrorFeed;
  readonly types?: PipelineTypes;
  /** For a source. An edit of the pipeline can change the answer while it runs. */
  readonly sinksBehind?: () => Promise<SinksBehind>;
  /** For a sink with `aggregate`. An edit can change this answer too. */
  readonly keyOrigins?: () => Promise<KeyOrigins | undefined>;
  /** For a sink whose table lacks a column. An edit can change this answer too. */
  readonly feeders?: () => Promise<Feeders>;
  /** For a source that refuses cells. True if its pipeline was stored when it took them, so its senders count on it. */
  readonly awaitsTypes?: () => Promise<boolean>;
  /** For a sink whose table is missing. Has a text if a new table would lack the rows behind a cursor. */
  readonly newTableRefusal?: () => Promise<string | undefined>;
}

export interface StageRun {
  /** Differs for each run. */
  readonly id: string;
  /** If true, a set of tables gives one record for each table, with its `table` and its `columns`. */
  readonly listsTables?: boolean;
  /** True if the run only looks at the first records, so the source need not prepare a cursor. */
  readonly isSample?: boolean;
  /** Says that the reader of standard output has left, as `head` does. Resolves only if the run goes on. */
  outputClosed(): Promise<void>;
  awsKeys(login: UserLogin): Promise<DatedKeys>;
  /** For a source that knows the size of its input. */
  readonly input: InputProgress;
  /** For a sink that has written rows of this table of a snapshot. */
  wrote(table: TableName, rows: number): void;
}

/** The types that the cluster keeps for a pipeline until it is deleted. Each call can throw Unavailable. */
export interface PipelineTypes {
  /** A source with a schema awaits this before it sends the first record of this type. */
  announce(type: DataType): Promise<void>;
  /** `atSource` joins what all sources have announced. `earlier` joins the types that are stored for this sink and `target`. Nothing adds to those. */
  load(target?: string): Promise<{ atSource: DataType; earlier: DataType }>;
}

/**
 * The texts that the cluster keeps for a stage, on all routers and over restarts. The stage chooses their
 * names. All partitions and routers of a stage share each text. Each call can throw Unavailable.
 */
export interface StageMemory {
  /** Sees every save that was answered. Undefined before the first. */
  load(name: string): Promise<string | undefined>;
  save(name: string, text: string): Promise<void>;
  /** Resolves with the text as soon as it differs from `known`. Rejects when `signal` aborts. */
  changed?(
    name: string,
    known: string | undefined,
    signal: AbortSignal,
  ): Promise<string | undefined>;
}

/** For a sink that finds that its target has lost data. */
export interface SinkGaps {
  /** Resolves when the gap is stored. A known gap changes nothing. */
  keep(gap: ReadGap): Promise<void>;
  /** Resolves when an operator has accepted all gaps of the stage. */
  pass(signal: AbortSignal): Promise<unknown>;
}

/** The source of a sink. Only a mirror can ask for a copy. Each call can throw Unavailable. */
export interface MirrorFeed {
  /** Resolves with the names of the tables when the request is durable. */
  recopy(wanted: Recopy): Promise<readonly string[]>;
  /** False if a stage on the way can change the rows. */
  isDirect(): Promise<boolean>;
  /** The tables that the source had when the mirror began, each as `schema.table`. Undefined until it has listed them. */
  firstTables?(): Promise<readonly string[] | undefined>;
  typeRules(): Promise<ReadonlyMap<string, TypeRule>>;
}

/** Both names are as the server has them, without quotes. */
export interface TableName {
  readonly schema: string;
  readonly name: string;
}

export interface SourceTables {
  /** Differs for each running database. */
  readonly database: string;
  /** With `mayOmit`, the table has large values that an update leaves out if it does not change them. */
  readonly tables: readonly (TableName & {
    readonly mayOmit?: boolean;
    /** The names of the checks that rows of the table break. */
    readonly brokenChecks?: readonly string[];
    /** For each trigger of the table, by its name: whether it fires on a replica. */
    readonly triggers?: { readonly [name: string]: boolean };
  })[];
  /** The source also reads each new table that matches one of `patterns` and none of `excluded`. */
  readonly patterns: readonly string[];
  readonly excluded: readonly string[];
  /** True if the source has run before, so it may have copied the tables already. */
  readonly hasRun: boolean;
}

/** The table computes a field, a column has never had a value, or the server rounds or changes a value. */
export type ValueWarningKind =
  | "unknown_field"
  | "empty_column"
  | "rounded"
  | "changed";

/** A repeat is a record that `aggregate` has counted before. */
export type CountKind = ValueWarningKind | "repeat";

export interface Recopy {
  /** Names or patterns. If there is none, all tables are copied. */
  readonly tables: readonly string[];
  /** Only this table, as the records of the source name it. It may be gone. */
  readonly table?: TableName & { readonly id?: string | undefined };
  /**
   * Only these rows, by the text of each column of their key. A row that is gone is sent as a delete. An empty
   * list asks only for the notice of the table.
   */
  readonly keys?: readonly (readonly string[])[];
  /** From a mirror: its target has this position, so the copy must begin above it. */
  readonly above?: { readonly origin: string; readonly position: string };
}

/** The steps of a driver that an operator's command starts. Each closes what it opens. */
export interface Lifecycle<Options> {
  /**
   * Checks the options against the server at `apply`, and changes nothing. Returns warnings. A mirror
   * gets the tables of its source, if that server answers. `sinks` has the options of the stages of
   * this connector that get all records of this stage, with secrets that are not resolved.
   */
  check?(
    options: Options,
    stage: StageContext,
    source?: SourceTables,
    sinks?: readonly unknown[],
  ): Promise<readonly string[]>;
  /** True if this router has files that the stage would read, at `apply`. */
  hasFiles?(options: Options, stage: StageContext): Promise<boolean>;
  /** True if a source keeps no position, as in a pipe or a download. Each run of `once` then reads all its input. */
  isStream?(options: Options): boolean;
  /** False if the target of a sink is missing or empty, before a run of `once`. Undefined if that is unknown. */
  hasData?(options: Options, stage: StageContext): Promise<boolean | undefined>;
  /** Lists the tables that a source would send to a mirror, at `apply`. */
  tables?(options: Options, stage: StageContext): Promise<SourceTables>;
  /**
   * Prepares the server for changed options, just before they are stored. The stage may still run with
   * the options `before`, whose secrets are not resolved. The stage must also work if this step fails.
   */
  update?(
    options: Options,
    stage: StageContext,
    before: Options,
  ): Promise<void>;
  /**
   * Waits up to `waitMs` until the server keeps new data for a source that was just applied. Returns a
   * warning if it does not yet.
   */
  kept?(
    options: Options,
    stage: StageContext,
    waitMs: number,
  ): Promise<string | undefined>;
  /** Asks a source that feeds a mirror to send rows again. Returns the names of their tables. */
  recopy?(
    options: Options,
    stage: StageContext,
    wanted: Recopy,
  ): Promise<readonly string[]>;
  /** Finds a time in a source, for `offsets reset`. Undefined if a source with these options knows no times. */
  findTime?(
    options: Options,
    stage: StageContext,
    question: TimeQuestion,
  ): Promise<TimeAnswer | undefined>;
  /** Opens what `verify` needs of a mirror, its source or its buffer. The host closes it. */
  inspect?(
    options: Options,
    stage: StageContext,
    storedCursor: StoredCursor,
  ): Promise<Inspector>;
  /** True if the server has what `remove` would remove. A run that keeps no state must not take it over. */
  exists?(options: Options, stage: StageContext): Promise<boolean>;
  /** Counts what the log of a database has for the source beyond its cursor, before an edit. Its lag counts other tables too. */
  unread?(
    options: Options,
    stage: StageContext,
    cursor: string | undefined,
  ): Promise<Unread | undefined>;
  /** Measures a buffer whose pipeline is disabled, and changes nothing in it. Undefined if it does not exist. */
  pausedLag?(
    options: Options,
    stage: StageContext,
    cursors: Cursors,
  ): Promise<Lag | undefined>;
  /** Describes the records that `remove` would destroy. `delete` then needs `--force`. A buffer with `keep` gets its reader's cursors. Without them, it describes its settled records too. */
  holds?(
    options: Options,
    stage: StageContext,
    cursors?: Cursors,
  ): Promise<string | undefined>;
  /**
   * Removes what the connector created, after its pipeline was deleted. Other routers may still be
   * closing their connections. Returns a warning if it leaves something on purpose.
   */
  remove?(options: Options, stage: StageContext): Promise<string | void>;
}

/** If `open` throws, the host calls it again later. After that the driver reconnects by itself. */
export interface Driver<Options, Open> extends Lifecycle<Options> {
  open(options: Options, stage: StageContext): Open | Promise<Open>;
  /** For a connector of topics: the id under which a schema registry knows their cluster. */
  clusterId?(options: Options, stage: StageContext): Promise<string>;
}

export type SinkDriver<Options> = Driver<Options, Writer>;
export type SourceDriver<Options> = Driver<Options, Reader | Listener>;

export interface Writer {
  /**
   * Resolves when all records are durable, except for those of the failures. Each record has an
   * idempotency key. If there is no failure, the host then reuses the memory of the batch. Each lane
   * of the stage makes one call at a time, but a call that timed out can overlap with its retry.
   */
  write(batch: BatchView, call: WriteCall): Promise<readonly Failure[]>;
  /**
   * For a sink that `worksBetweenWrites`. `once` calls it after the last write, and waits for the rest of
   * that work. Rejects with Unavailable if a server stays away for `waitMs`.
   */
  finish?(waitMs: number): void | Promise<void>;
  /** For a sink whose table `isReplaced`. `once` calls it after the last write, with the number of written records. */
  draft?(written: number): Promise<Draft>;
  /**
   * Gives each table the rows of its draft, in one transaction. The drafts are of all sinks with this
   * database. False if a table stays locked. Rejects with Unknown if it cannot say whether it has committed.
   */
  swap?(drafts: readonly Draft[]): Promise<boolean>;
  close?(): void | Promise<void>;
}

/** The new rows of a table, in a table of their own. */
export interface Draft {
  /** Both names are as the option `table` has them. */
  readonly table: string;
  readonly name: string;
  readonly rows: number;
  /** True with `create: true`, and with `on_conflict: nothing`. */
  readonly create: boolean;
  readonly skipsConflicts: boolean;
  /** True with `require_empty`. */
  readonly isNew?: boolean;
  /** True if the table did not exist before the run. */
  readonly wasMissing?: boolean | undefined;
  /** The copied columns that the source has dropped. The run names them after the swap, so the swap does not. */
  readonly lostColumns?: readonly string[] | undefined;
  /** A MySQL sink notes the table's version here, if the draft has new column types. */
  readonly madeFrom?: string | undefined;
  /** For an SQL sink: the draft of each of its tables. `rows` is their sum. */
  readonly parts?: readonly Draft[];
}

export interface WriteCall extends Pick<StageContext, "pulse"> {
  /** Aborts when the router no longer waits. */
  readonly signal: AbortSignal;
  /** The time for the write, and its end on the monotonic clock. The stage waits a little longer for the driver's error. */
  readonly timeoutMs: number;
  readonly deadlineMs: number;
  /**
   * Defined if another router can take the records over. Rejects with Unavailable if this router's lease has ended.
   * The host awaits it before `write`, and a driver after each of its own waits, just before it sends or commits.
   */
  readonly checkLease?: (() => Promise<void>) | undefined;
  /** A driver calls it if it gives up a request that the server may still apply, as after a cut connection. The default cause is "lost". */
  readonly lostAnswer?: ((cause?: LateCause) => void) | undefined;
  /** Gets the error that ends a write after some records. The write reports the others as not tried. */
  readonly cutShort?: (error: unknown) => void;
  readonly hasReplacesBy?: boolean;
}

/** The records from index `from` to before `to` were not written. */
export interface Failure {
  readonly from: number;
  readonly to: number;
  /**
   * With `InvalidArgument`, the records become dead letters. After another error they are retried.
   * Without an error they were not tried, so they come again and no attempt is counted.
   */
  readonly error?: Error;
}

/** A source that fetches records. One router at a time reads each partition. */
export interface Reader {
  /** The number of partitions. Every router asks every few seconds. @default 1 */
  partitions?(): number | Promise<number>;
  /**
   * Yields the records after the cursor. If it throws or ends, the host reads again after a pause,
   * from the cursor of the last settled record. The host asks for the next event when it has sent
   * the records of the previous one. All partitions share one limit for the records in flight, so a
   * driver with many partitions must bound what it has fetched for all of them together.
   */
  read(start: ReadStart): AsyncIterable<SourceEvent>;
  /**
   * The cluster has stored this cursor, so the server may forget the records up to it. After a
   * partition has moved between routers, `read` can still get an earlier cursor.
   */
  stored?(partition: number, cursor: string): void | Promise<void>;
  /** Says what a running read cannot read now and will try again. The status shows it. */
  skipped?(): string | undefined;
  /** Absent if nothing waits at a server. */
  readonly lag?: LagMeter;
  close?(): void | Promise<void>;
}

/** A source that `wantsBlocks` may send a block. The host has copied it when it asks for the next event. */
export type SourceEvent = ReadEvent<BatchBuilder | Block>;

export type ReadRows = ReadRecords<BatchBuilder | Block>;

/** The first event of a read clears the previous error from the status. */
export type ReadEvent<Rows = BatchBuilder> =
  | ReadRecords<Rows>
  | ReadGap
  /** The cursor moves without a record. */
  | { readonly kind: "progress"; readonly cursor: string }
  /**
   * The server answers, and has nothing new. `ended` says why the source will read nothing more. With `isFull`, the
   * server has no room for new records until the read ones are settled, which ends their linger.
   */
  | { readonly kind: "idle"; readonly ended?: string; readonly isFull?: true }
  /**
   * Only for a read with `until`: all is read. The host asks for the next event when the last cursor is
   * stored. The driver can then report that cursor to its server, and must return.
   */
  | { readonly kind: "end" };

/** With `stop`, a read waits at a gap until an operator has accepted it. */
export type OnGap = "stop" | "continue";

/**
 * The server no longer has something unread. The driver yields this before any cursor beyond the gap,
 * and then goes on with the oldest data that exists. The host stores and logs the gap, and decides when
 * to ask for the next event.
 */
export interface ReadGap {
  readonly kind: "gap";
  /** The same if this partition finds this gap again after a restart. A later loss needs another id. */
  readonly id: string;
  /** One sentence without a full stop that says what is missing. */
  readonly what: string;
  /** One sentence without a full stop that says how to get the data back. */
  readonly wayOut?: string;
  /** Replaces the `onGap` of the spec for this gap. The user's `on_gap` wins over both. */
  readonly onGap?: OnGap;
  /** True if `remove` has the same effect. Then it is no gap if the cursor is from a deleted pipeline. */
  readonly isLikeRemoval?: boolean;
}

export interface ReadRecords<Rows = BatchBuilder> {
  readonly kind: "records";
  /** Any number of records, each with an idempotency key. The batch belongs to the host now. */
  readonly batch: Rows;
  /**
   * The position after record `i`. It must not lie beyond a later record. The host asks for few
   * cursors, when their records are settled. So this function should not keep payloads in memory.
   */
  readonly cursorAfter: (i: number) => string;
  /** The host announces this type before it sends the records. */
  readonly type?: DataType;
}

export interface ReadStart {
  readonly partition: number;
  /**
   * A cursor that the cluster has stored, unless the read `isAhead`.
   * Undefined at the first start. The cursor can belong to a topic that no longer exists, to other
   * options, or to another connector. The reader must notice that, and start at the beginning.
   */
  readonly cursor: string | undefined;
  /**
   * True if records before `cursor` may be in flight, so the server must not learn of that cursor. Only a buffer gets
   * this, and a source without `forgetsSettled` and `feedsMirror`.
   */
  readonly isAhead?: boolean;
  /** True if an operator has ever reset the partition. A position that the server keeps may be older than that. */
  readonly wasReset?: boolean;
  /**
   * With "now", the read yields what the source has at its start, and then `end`. It may yield some later
   * records too. If it has skipped something, it throws in place of `end`.
   */
  readonly until?: "now" | undefined;
  /** True if the read repeats settled records for a repair. It has `until`, and its cursors are not stored. */
  readonly isReread?: boolean;
  /** Aborts when the reader must end. */
  readonly signal: AbortSignal;
  /** The time of the last ack, by the monotonic clock. */
  readonly settledAtMs?: () => number;
  /** The number of records that the read has yielded, and that are not settled. */
  readonly unsettled?: () => number;
  /**
   * Stores a gap at once, also under backpressure. A driver calls it before a repair after which it
   * could not find the gap again. It still yields the gap.
   */
  readonly keepGap?: (gap: ReadGap) => Promise<void>;
  /**
   * Sets a step that the host runs after the last record of this read, and before the next read. The step must end
   * soon, and must not reject. A `finally` of the read is no place for it, because the host does not wait for that.
   */
  readonly atEnd?: (step: () => Promise<void>) => void;
}
