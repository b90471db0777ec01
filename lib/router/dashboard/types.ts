/** The JSON that the router sends to the page. Both sides are checked against these types. */
import type { ShownPhase } from "../../core/monitoring/mirror_phase.ts";
import type { PipelineState } from "../../core/monitoring/pipeline_state.ts";

/** What a browser may do. */
export interface Session {
  /** The name of its token. Undefined if it is not logged in. */
  readonly name: string | undefined;
  /** The patterns that its token is limited to, such as `shop-*,carts`. */
  readonly only?: string;
  readonly mayRead: boolean;
  /** True if it may call GetPipeline too. A file can hold passwords. */
  readonly mayReadFiles: boolean;
  /** True if it may read records, pause pipelines, and replay and discard dead letters. */
  readonly mayOperate: boolean;
  /** True if the router has tokens to log in with. */
  readonly hasTokens: boolean;
  /** The command that prints a link. Without tokens, it must run on the router's machine. */
  readonly loginCommand: string;
}

/** One event of the live stream. It replaces the one before. */
export interface Frame {
  readonly nowMs: number;
  readonly nodeId: number;
  readonly hasLeader: boolean;
  readonly deadLetters: number;
  /** False if a router has not answered. Each count of dead letters can then be too low. */
  readonly hasAllLetters: boolean;
  /** The age of the oldest record without an ack, if that is too long for a green banner. Otherwise 0. */
  readonly longWaitMs: number;
  /** For programs that read the stream. The page shows `problems` and `missing` instead. */
  readonly warnings: readonly string[];
  readonly problems: Banner;
  /** The routers and sidecars that the figures leave out. */
  readonly missing: Rows<string>;
  /** The usual time until the next frame. */
  readonly intervalMs: number;
  /** The time over which each rate is counted. 0 until the second survey. */
  readonly rateWindowMs: number;
  readonly view: View;
}

export interface Banner {
  /** The worst first. */
  readonly open: Rows<ProblemRow>;
  /** Newest first. */
  readonly ended: Rows<ProblemRow>;
  /** True if the list cannot say yet that all is well. */
  readonly isUndecided: boolean;
}

export type Severity = "critical" | "warning";

export interface ProblemRow {
  readonly kind: string;
  readonly severity: Severity;
  /** Empty for a problem of the cluster. */
  readonly pipeline: string;
  readonly stage: string;
  /** The name or the URL of the service that the stage calls. Empty for other stages, and after the end. */
  readonly service: string;
  readonly text: string;
  /** The error of another system, or empty. */
  readonly detail: string;
  readonly advice: string;
  readonly beganAtMs: number | undefined;
  readonly endedAtMs: number | undefined;
  readonly places: readonly string[];
}

export type View =
  | Overview
  | PipelineView
  | LettersView
  | ServicesView
  | NodesView
  | SourceView
  | { readonly kind: "error"; readonly message: string };

/** The first rows of a list. */
export interface Rows<T> {
  readonly rows: readonly T[];
  readonly total: number;
}

/** One page of a list. The parameter `page` selects it, from 0. */
export interface Paged<T> extends Rows<T> {
  readonly page: number;
}

/** The present state of a stage, a pipeline or the cluster. */
export interface Figures {
  /** Finished records per second. A source, a pipeline and the cluster have finished a record when it is settled. */
  readonly rate: number;
  /** The records in flight. Those in a buffer are the lag of its reader. */
  readonly waiting: number;
  /** The age of the oldest record that waits, here or at the server of a source. */
  readonly oldestMs: number;
  /** Null if no record has finished lately. */
  readonly p50Ms: number | null;
  readonly p99Ms: number | null;
}

/** The lag of some sources that have the same unit. */
export interface Amount {
  readonly amount: number;
  readonly unit: string;
}

export interface Point extends Figures {
  readonly atMs: number;
}

/** The present figures, and those of the last hour. */
export interface Trend {
  readonly now: Figures;
  readonly lags: readonly Amount[];
  readonly points: readonly Point[];
}

export interface Overview {
  readonly kind: "overview";
  readonly trend: Trend;
  /** The pipeline whose id is the text of the search comes first, and then those with problems. */
  readonly pipelines: Paged<PipelineRow>;
  /** The graphs of the first pipelines. */
  readonly graphs: readonly PipelineGraph[];
}

export interface PipelineRow extends Figures {
  readonly id: string;
  readonly enabled: boolean;
  readonly activity: PipelineState;
  /** The pushed records that it has rejected since its pause. A record counts at each attempt. */
  readonly rejected: number;
  /** That of its worst open problem. */
  readonly severity: Severity | undefined;
  /** True if a stage waits or has a gap. It is for programs that read the stream: the page shows `severity`. */
  readonly isTroubled: boolean;
  readonly isMirror: boolean;
  /** The number of tables that its mirrors leave out. */
  readonly tablesLeftOut: number;
  /** The number of tables whose copy is not complete. */
  readonly tablesToCopy: number;
  readonly lags: readonly Amount[];
  readonly deadLetters: number;
}

/** The sums of the counters of all routers and sidecars. */
export interface Totals {
  /** A record counts once for each sink. */
  readonly written: number;
  readonly filtered: number;
}

export interface PipelineGraph extends PipelineRow, Totals {
  readonly version: number;
  readonly description: string;
  /** Name of the connector that buffers its records. Empty if none does. */
  readonly buffer: string;
  /** What the buffer holds, if that is known. */
  readonly bufferFill: Fill | undefined;
  readonly stages: readonly StageRow[];
  readonly edges: readonly EdgeRow[];
  /** The sources with gaps that no operator has accepted. */
  readonly gaps: readonly {
    readonly stage: string;
    readonly summary: string;
  }[];
  /** Undefined if the pipeline is too large to draw. */
  readonly layout: Layout | undefined;
}

/** As in the message `BufferFill`. */
export interface Fill {
  readonly bytes: number;
  readonly waitingBytes: number;
  readonly capacityBytes: number;
  readonly oldestMs: number | undefined;
}

export interface StageRow extends Figures, Totals {
  readonly id: string;
  readonly type: string;
  /** The service, connector or function that does its work. */
  readonly worker: string;
  /** That of its worst open problem. */
  readonly severity: Severity | undefined;
  readonly errors: number;
  /** Empty unless the stage is a source whose lag is known. */
  readonly lags: readonly Amount[];
  /** Why the lag is unknown or incomplete, else empty. */
  readonly lagError: string;
  readonly deadLetters: number;
  /** The stage that causes its wait, which can be itself. Empty if its records are not late. */
  readonly waitsFor: string;
  readonly troubles: readonly Reason[];
  /** The latest error of a replica at which no record passes, else empty. */
  readonly failure: string;
  /** Empty unless the stage limits its pipeline. */
  readonly limits: readonly Reason[];
}

/** Why a stage waits or is no faster, and at which routers and sidecars. */
export interface Reason {
  readonly reason: string;
  readonly places: readonly string[];
}

export interface EdgeRow {
  readonly from: string;
  readonly to: string;
  /** The rate of its target. If several edges lead there, the rate at which records are sent along this one. */
  readonly rate: number;
  readonly isConditional: boolean;
  /** Empty if the browser may not read files. */
  readonly condition: string;
}

export interface Position {
  readonly x: number;
  readonly y: number;
}

export interface Size {
  readonly width: number;
  readonly height: number;
}

/** Pixels of a graph, in the order of its stages and edges. */
export interface Layout extends Size {
  /** The top left corner and the size of each stage. */
  readonly boxes: readonly (Position & Size)[];
  readonly lines: readonly {
    readonly label: Position;
    readonly points: readonly Position[];
    /** The box for the text of a condition. No line crosses it. */
    readonly condition?: Position & Size;
  }[];
}

export interface PipelineView {
  readonly kind: "pipeline";
  readonly graph: PipelineGraph;
  /** Of the selected stage, or else of the pipeline. */
  readonly trend: Trend;
  readonly sources: readonly string[];
  readonly mirrors: readonly MirrorRow[];
  /** Newest first. */
  readonly history: readonly ChangeRow[];
}

export interface ChangeRow {
  readonly version: number;
  readonly change: string;
  readonly atMs: number;
  readonly author: string;
  /** True if the file of this version can be shown. */
  readonly isKept: boolean;
}

/** One version of a pipeline, as YAML. */
export interface PipelineText {
  readonly text: string;
}

/** The latest report of a source that feeds a mirror. */
export interface MirrorRow {
  readonly stageId: string;
  readonly atMs: number;
  /** 0 if the report is not current. */
  readonly heldBytes: number;
  readonly tables: Rows<{
    readonly name: string;
    readonly phase: ShownPhase;
    readonly rowsCopied: number;
    readonly rowsEstimated: number;
    readonly waitsFor: string;
  }>;
}

export interface LettersView {
  readonly kind: "letters";
  readonly groups: Paged<LetterGroup>;
  /** The number of dead letters in all groups. */
  readonly count: number;
}

/** The dead letters with the same pipeline, stage and kind of failure. */
export interface LetterGroup {
  readonly pipeline: string;
  readonly stage: string;
  readonly code: string;
  readonly count: number;
}

/** The dead letters of a group that have the same reason. */
export interface ReasonGroup extends LetterGroup {
  readonly reason: string;
  /** The id of the newest one. An action on the group leaves later dead letters alone. */
  readonly upTo: string;
  readonly failedAtMs: number;
}

/** Groups and dead letters are listed newest first. */
export interface LetterPage {
  readonly groups: Paged<ReasonGroup>;
  /** The number of dead letters in all groups. */
  readonly count: number;
  /** The number of dead letters among which a text or a reason was sought. Without these, it is `count`. */
  readonly searched: number;
  readonly letters: readonly Letter[];
  readonly hasMore: boolean;
  /** Routers that did not answer, with the reason. */
  readonly warnings: readonly string[];
}

export interface Letter extends Omit<LetterGroup, "count"> {
  readonly id: string;
  readonly nodeId: number;
  readonly reason: string;
  readonly attempts: number;
  readonly failedAtMs: number;
  /** True while a replay has it. */
  readonly isInUse: boolean;
  /** The identity, type, key and metadata of the record, its first error, and the source's record. */
  readonly fields: readonly (readonly [name: string, value: string])[];
  readonly payload: string;
}

/** One event of the stream of a stage's records. */
export interface PassingRecords {
  readonly records: readonly {
    readonly id: string;
    readonly payload: string;
  }[];
  /** Why records are missing, else empty. */
  readonly error: string;
}

/** The failures of one stage at all routers and sidecars. */
export interface StageFailures {
  /** Newest first. */
  readonly errors: readonly ErrorRow[];
  /** One record at most for each process. */
  readonly stuck: Rows<StuckRow>;
  /** Processes that did not answer. */
  readonly warnings: readonly string[];
}

export interface ErrorRow extends Reason {
  readonly firstMs: number;
  readonly lastMs: number;
}

export interface StuckRow
  extends Pick<Letter, "attempts" | "fields" | "payload"> {
  readonly place: string;
  /** Empty if its call has neither failed nor ended. */
  readonly reason: string;
  readonly waitedMs: number;
  /** Empty if the record cannot be set aside. */
  readonly recordName: string;
}

/** The pipelines that pause or resume together, because they share a source. */
export interface SwitchGroup {
  /** With the pipeline that was asked about. Empty after a refusal. */
  readonly readers: readonly string[];
  /** Why this browser cannot switch the pipeline, else empty. */
  readonly refusal: string;
}

/** The answer to a pause or a resume. */
export interface Switched {
  readonly warnings: readonly string[];
}

/** The progress of a replay. Its counts are those of `ReplayJob`. */
export interface ReplayView {
  readonly id: string;
  readonly pipelines: readonly string[];
  readonly author: string;
  readonly startMs: number;
  /** Absent while it runs. */
  readonly endMs?: number | undefined;
  readonly settled: number;
  readonly failed: number;
  readonly inUse: number;
  readonly open: number;
  /** True if it starts no further dead letters, or has ended early. */
  readonly isStopped: boolean;
  /** What has stopped it, and its first failure. */
  readonly reasons: readonly string[];
}

export interface StartedReplay extends ReplayView {
  /** The routers whose dead letters it lacks, with the reason. */
  readonly warnings: readonly string[];
}

export interface ReplayList {
  /** Newest first. */
  readonly replays: readonly ReplayView[];
  /** Routers that did not answer, with the reason. */
  readonly warnings: readonly string[];
}

export interface DiscardTally {
  readonly discarded: number;
  /** The dead letters that stay, because a replay has them. */
  readonly inUse: number;
  /** Routers that did not answer, with the reason. */
  readonly warnings: readonly string[];
  /** The buffers that can still have the records. */
  readonly notes: readonly string[];
}

export interface ServicesView {
  readonly kind: "services";
  /** Services and sidecars, the missing and unhealthy ones first. */
  readonly services: Paged<
    ServiceRow & { readonly stages: readonly StageLink[] }
  >;
}

/** A stage that uses a service. */
export interface StageLink {
  readonly pipeline: string;
  /** Empty if the service gets the dead letters of the pipeline. */
  readonly stage: string;
  readonly waits: boolean;
}

export interface ServiceRow {
  readonly id: string;
  readonly name: string;
  readonly type: string;
  readonly address: string;
  readonly health: string;
  readonly message: string;
  readonly leaseMs: number;
  /** Time of the last heartbeat, if known. */
  readonly heardAtMs: number | undefined;
  /** The sums of the stages that use the service, for all its instances. */
  readonly calls?:
    | { readonly rate: number; readonly errors: number }
    | undefined;
}

export interface NodesView {
  readonly kind: "nodes";
  readonly nodes: readonly NodeRow[];
}

export interface NodeRow {
  readonly id: number;
  /** The last one that this router knows. */
  readonly address: string;
  /** Undefined if the router did not answer. */
  readonly role: "leader" | "follower" | "learner" | undefined;
  /** Undefined if the router did not answer. */
  readonly status: {
    readonly version: string;
    readonly term: number;
    readonly applied: number;
    /** Log entries that another router has applied and this one has not. */
    readonly lag: number;
    /** The use of CPU: 1 is one full core. Undefined until the router has answered twice. */
    readonly cores: number | undefined;
    readonly memoryBytes: number | undefined;
  } | undefined;
}

export interface SourceView {
  readonly kind: "source";
  readonly id: string;
  readonly partitions: readonly PartitionRow[];
  /** The first partition of the next page. Undefined on the last page. */
  readonly next: number | undefined;
}

/** Sequence numbers are text, as they have 64 bits. */
export interface PartitionRow {
  readonly partition: number;
  readonly resumesAt: string;
  /** Where a connector resumes, in words. Empty for other sources. */
  readonly cursor: string;
  readonly committedAtMs: number | undefined;
  /** The refused records that hold the offset back. */
  readonly hold: string;
}
