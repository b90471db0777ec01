/**
 * What `cutover` asks a connector that can move a database. A move has its own connections to the source
 * and to the target. The router makes one call at a time, and decides what the answers mean.
 */
import type { RelatedNames } from "../../../base/errors.ts";
import type {
  RowSet,
  SourceTable,
} from "../../../core/records/table_change.ts";
import type { StageName } from "../contract/contract.ts";

/** The options of a stage have their secrets. */
export interface MoveEnd<Options> {
  readonly options: Options;
  readonly stage: StageName;
}

export interface MoveSettings {
  /** False if owners and grants stay as the target has them. */
  readonly hasOwners: boolean;
  /** True if a function can change the rows, so no row may pass it by. */
  readonly hasFunctions: boolean;
  /** The patterns of `--leave-out`. */
  readonly leaveOut: readonly string[];
  /** The values of `--app-role`. */
  readonly appRoles?: readonly string[];
  /** The values of `--sequence`. */
  readonly sequences?: readonly string[];
  /** True if the rehearsal can be in the downtime, so it fills no view. */
  readonly isSwitch?: boolean;
  /** True for a switch whose downtime must not grow with the rows. */
  readonly skipsRows?: boolean;
}

export type OpenMove<Source = unknown, Target = unknown> = (
  source: MoveEnd<Source>,
  target: MoveEnd<Target>,
  settings: MoveSettings,
) => Move;

/** A text for each table, each sequence and the schema of the source. It changes with each write. */
export type Snapshot = Readonly<Record<string, string>>;

export interface Move {
  /** Takes the target until `close`. Returns the holder if another move has it. */
  lock(): Promise<string | undefined>;
  /** What an earlier `seal` has stored. */
  sealed(): Promise<Seal | undefined>;
  /** Reads the source's schema. The mirror must catch up before `compare`. */
  survey(): Promise<void>;
  /** Undefined if a migration has come since `survey`. `tables` are those of the mirror. */
  compare(tables: readonly MirroredTable[]): Promise<Comparison | undefined>;
  /** Runs the statement of a difference of the last comparison. Returns warnings. Aborted if the target refuses it. */
  mend(index: number): Promise<readonly string[]>;
  /** Tries each step of the switch, and takes it back. The last comparison must have only late differences. */
  rehearse(): Promise<readonly Obstacle[]>;
  /** In place of a rehearsal, while the schemas still differ: what is sure to stop the application. */
  foresee(): Promise<readonly Obstacle[]>;
  /** What the last rehearsal has found for the application, apart from obstacles. */
  fitness(): Promise<Fitness>;
  /** Cheap, and it can be some seconds behind the writes. */
  activity(): Promise<Activity>;
  /** Exact. It reads all rows, or `only` those of these `copies`. */
  snapshot(only?: readonly string[]): Promise<Snapshot>;
  /** Names this moment of the source. Its time does not grow with the data. */
  mark(): Promise<string>;
  /** What was written at the source since the mark. It needs no mirror. */
  writtenSince(mark: string): Promise<readonly string[]>;
  /** Changes nothing. */
  freezing(): Promise<Freezing>;
  /** Makes the source refuse or accept the application's writes. It can be repeated, and can come during another call. */
  setFrozen(isFrozen: boolean): Promise<void>;
  /** The bytes that these `copies` and `views` have at the source. */
  sizes(names: readonly string[]): Promise<readonly number[]>;
  /** What `keepNote` has stored at the target. */
  note(name: string): Promise<string | undefined>;
  keepNote(note: Note): Promise<void>;
  ledger(): Promise<MirrorLedger>;
  /** Lets the target note each write to the tables of the ledger, until `unguard`. It can be repeated. */
  guard(): Promise<void>;
  guarded(): Promise<Guard>;
  /** Returns a warning if the guard stays. With `isExpected`, it also warns if the target has not answered within `answerMs`. */
  unguard(isExpected: boolean, answerMs?: number): Promise<readonly string[]>;
  /** The mirrored tables that lack statistics, or have got an index since `analyze`. */
  unanalyzed(): Promise<readonly string[]>;
  /** Gathers the statistics of these tables, or of all mirrored ones. Returns warnings. */
  analyze(tables?: readonly string[]): Promise<readonly string[]>;
  /** Replaces the rows of one of the comparison's `copies`. Returns warnings. */
  copy(name: string): Promise<readonly string[]>;
  /** Fills one of the comparison's `views`. */
  refresh(name: string): Promise<void>;
  /**
   * In one transaction, mends the late differences, sets the sequences, and forbids the mirror to write.
   * Returns the number of sequences.
   */
  seal(snapshot: Snapshot): Promise<number>;
  /** Takes the late differences back, and lets the mirror write again. */
  unseal(): Promise<void>;
  /** Notes that the source keeps no more changes, so the seal is final. */
  finish(): Promise<void>;
  /** The foreign keys of the seal that hold only for new rows so far. */
  unvalidated(): Promise<readonly string[]>;
  /** Checks the old rows of one of them, while the application runs. Returns why it fails. */
  validate(key: string): Promise<Obstacle | undefined>;
  /** What an application would miss at the target now. `delete` warns of it. */
  shortfalls(): Promise<readonly string[]>;
  close(): Promise<void>;
}

export interface MirroredTable extends SourceTable {
  /** The rows of old partitions that the mirror keeps, although the source has removed them. */
  readonly kept: readonly RowSet[];
}

export interface Fitness {
  /** The application's roles, as which the target was checked. */
  readonly roles: readonly string[];
  /** What the switch gives these roles. */
  readonly gifts: readonly Pick<Difference, "object" | "statement">[];
  readonly warnings: readonly string[];
}

export interface Note {
  readonly name: string;
  readonly text: string;
}

/** What the target knows about the mirror. It omits the tables with `rowNumberName`, which get no proof. */
export interface MirrorLedger {
  /** Changes with each change that the mirror writes. */
  readonly position: string;
  /** For each table, a text that changes with each new copy and each gap. */
  readonly copies: Snapshot;
  /** For each table, a text that changes with each migration of its columns. */
  readonly shapes: Snapshot;
}

/** What the guard has seen. A proof stores it, so later versions must read this form. */
export interface Guard {
  /** The rows that the mirror has written. */
  readonly changedRows: number;
  /** By their names at the source. */
  readonly tables: Readonly<Record<string, GuardedTable>>;
}

export interface GuardedTable {
  /** For the table and each partition, a text that changes if someone touches its triggers. Empty without them. */
  readonly triggers: Snapshot;
  /** Changes with each statement of another writer, each rewrite, and each new or removed partition. */
  readonly writes: string;
  /** True if an open transaction of another writer has the table. */
  readonly isHeld: boolean;
}

export interface Freezing {
  readonly isFrozen: boolean;
  /** The statement that opens a frozen source. */
  readonly undo: string;
  /** Why the source cannot be frozen. */
  readonly obstacles: readonly Obstacle[];
  readonly warnings: readonly string[];
}

export interface Seal {
  readonly snapshot: Snapshot;
  /** False while the source still keeps the changes that have come since. */
  readonly isFinal: boolean;
}

export interface Comparison {
  /** In the order in which their statements must run. */
  readonly differences: readonly Difference[];
  /** What an operator must mend first. */
  readonly obstacles: readonly Obstacle[];
  /** The same, but the differences can be mended before. */
  readonly lateObstacles?: readonly Obstacle[];
  /** The data that the pipeline does not bring. */
  readonly omissions: readonly Obstacle[];
  /** The data that the mirror cannot follow, and that the switch copies. */
  readonly copies: readonly string[];
  /** The materialized views, in the order in which they can be filled. */
  readonly views: readonly string[];
  readonly warnings: readonly string[];
}

export interface Difference {
  readonly object: string;
  readonly state: "missing" | "different" | "extra";
  readonly statement: string;
  /** True if it would disturb the mirror, so only `seal` mends it. */
  readonly isLate: boolean;
}

export interface Obstacle {
  readonly object: string;
  readonly reason: string;
  /** For the target. */
  readonly statement?: string;
  /** The other pipelines that `reason` speaks of. The refusal of the cutover carries them. */
  readonly related?: readonly RelatedNames[];
}

export interface Activity {
  /** A count of writes for each table and sequence. */
  readonly counts: Snapshot;
  /** Describes each open transaction that has written. */
  readonly writers: readonly string[];
  /** The users whose programs are connected, apart from the router. */
  readonly users: readonly string[];
}
