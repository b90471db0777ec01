/** What a connector gives to the acceptance suite: its server, and ways to fill and read it. */
import type { MessageInit } from "../../../proto/codec.ts";
import type { Record } from "../../../proto/messages/common.ts";
import type { changeSituations } from "./change_situations.ts";
import type { createSituations } from "./create_situations.ts";
import type { faultSituations } from "./fault_situations.ts";
import type { fileSituations } from "./file_situations.ts";
import type { lookupSituations } from "./lookup_situations.ts";
import type { mirrorSituations } from "./mirror_situations.ts";
import type { Copies, MirrorSource } from "./mirror_subject.ts";
import type { sinkSituations } from "./sink_situations.ts";
import type { sourceSituations } from "./source_situations.ts";
import type { tableSituations } from "./table_situations.ts";
import type { Trial } from "./trial.ts";

export interface Subject<Server> {
  /** The connector's name in a pipeline file. */
  readonly connector: string;
  /** Names a further subject of the connector. A variant need not have all roles. */
  readonly variant?: string;
  /** The reason why the server cannot run on this machine. */
  readonly missing?: string | undefined;
  /** Starts the one server that all situations share. */
  readonly start?: () => Promise<Server & AsyncDisposable>;
  readonly source?: {
    readonly exempt?: Exemptions<typeof sourceSituations>;
    open(trial: Trial, server: Server, plan: Plan): Origin | Promise<Origin>;
  };
  /** For a source that reads files or objects. */
  readonly files?: Part<Server, Folder, typeof fileSituations>;
  readonly sink?: Part<Server, Target, typeof sinkSituations>;
  /** For a sink that puts fields into columns. */
  readonly table?: Part<Server, TableTarget, typeof tableSituations>;
  /** For a sink with `create: true`. */
  readonly created?: Part<Server, CreatedTarget, typeof createSituations>;
  /** For a sink whose server runs the user's code. */
  readonly faults?: Part<Server, FaultyTarget, typeof faultSituations>;
  /** For a sink with `mirror: true`. Its situations run behind each source in `from`. */
  readonly mirror?:
    & Part<Server, Copies, typeof mirrorSituations & typeof changeSituations>
    & { readonly from: readonly MirrorSource[] };
  readonly lookup?: Part<Server, Database, typeof lookupSituations>;
}

/** Gives each situation of one file a new place. */
export interface Part<Server, Opened, Situations = unknown> {
  readonly exempt?: Exemptions<Situations>;
  open(trial: Trial, server: Server): Opened | Promise<Opened>;
}

/** The situations that cannot apply, each with its reason. */
export type Exemptions<Situations> = {
  readonly [name in keyof Situations]?: string;
};

/** What a situation will put into an origin. */
export interface Plan {
  readonly rows: number;
  /** All rows go to one of these partitions, files or tables. @default 1 */
  readonly partitions?: number;
}

/** A new topic, table or folder with the name `trial.name`. */
export interface Place {
  /** The options of the connector in the pipeline file. */
  readonly options: object;
  readonly outage?: Outage;
  /** A password, and the further options that use it if `options` does not. */
  readonly login?: { readonly password: string; readonly options?: object };
}

/** A server, or a proxy in front of a server that restarts slowly. */
export interface Outage {
  kill(): void | Promise<void>;
  restart(): void | Promise<void>;
}

/** The place that a source reads. */
export interface Origin extends Place {
  /** Adds rows. A sender to a port repeats each request until it is acknowledged. */
  put(rows: readonly string[]): Promise<unknown>;
  /** Replaces `put` if that needs a running pipeline. */
  putWithoutRouter?(rows: readonly string[]): Promise<unknown>;
  /**
   * Adds rows that the server then loses unread. The pipeline is disabled, and has a stored cursor.
   * Afterwards `put` must work again.
   */
  readonly lose?: (rows: readonly string[]) => Promise<unknown>;
  readonly lag?: {
    readonly unit: string;
    /** Asks the server how much it has, in this unit. */
    readonly figure: () => Promise<number>;
    /** True if the figure leaves out what the pipeline has settled. */
    readonly knowsSettled?: boolean;
    /** The words for the cursor after all of these rows. */
    readonly resumes: (rows: number) => RegExp | Promise<RegExp>;
  };
  /** The rows in a payload. @default the payload is one row */
  readonly rowsIn?: (payload: Uint8Array) => readonly string[];
  /** The line and the error of a third row that is cut. @default line 3 of a file with JSON lines */
  readonly unreadable?: { readonly line: number; readonly reason: RegExp };
  /** True if the source can be reset to the time of a `put`. */
  readonly knowsTimes?: boolean;
  /** True if the source listens on a port. */
  readonly listens?: boolean;
  /** True if the server keeps rows for the source only after its first read. */
  readonly keepsAfterRead?: boolean;
  /** The reason why a repeated record has another idempotency key. */
  readonly newKeys?: string;
}

/** A folder or a prefix. The source keeps reading all files below it. */
export interface Folder extends Place {
  /** Writes a whole file, and the folders of its path. */
  put(path: string, content: string | Uint8Array<ArrayBuffer>): unknown;
}

/** The place that a sink writes. */
export interface Target extends Place {
  /** All rows, in the order in which the target has stored them. */
  read(): readonly string[] | Promise<readonly string[]>;
  /** True if `read` sees a row only some time after its ack, as behind a pipe. */
  readonly lags?: boolean;
  /** The payload for a row. @default the row */
  readonly payloadOf?: (row: string) => Uint8Array;
  /** A record that cannot be stored, and the words of its dead letter. */
  readonly bad?: {
    readonly record: MessageInit<Record>;
    readonly reason: RegExp;
  };
  /** A row at which the server fails, with an error that does not say who is at fault. */
  readonly unexplained?: {
    readonly row: string;
    readonly reason: RegExp;
    /** Further options under which the server fails at that row. */
    readonly options?: object;
  };
  /** Counts the stored tombstones, if the target can tell them from empty values. */
  tombstones?(): Promise<number>;
  /** What the manual promises for a record that comes again. */
  readonly repeats: "dropped" | "kept";
  /** For each row, the key by which a consumer can drop a repeat that was kept. */
  keys?(): readonly string[] | Promise<readonly string[]>;
}

/** A table with an integer `n`, and a `price` with two decimals. Both can be null. */
export interface TableTarget extends Place {
  /** The rows in the order of `n`, such as "1 1.25" and "2 null". */
  read(): Promise<readonly string[]>;
}

/** A database that lacks the table `trial.name`. Its `options` have `create: true`. */
export interface CreatedTarget extends Place {
  /** Runs a statement of standard SQL, and returns its rows as "1|null|text". */
  query(sql: string): Promise<readonly string[]>;
}

/** A target that also knows `endlessRow` and `slowRow`. */
export interface FaultyTarget extends Target {
  /** Lets this number of writes fail with an error that does not say who is at fault. */
  failNext(writes: number): unknown;
  /** Refuses the password of `options`, and accepts it again. */
  readonly lockOut: Outage;
}

/** An empty database that a lookup reads. Its `options` lack the query. */
export interface Database extends Place {
  /** Runs statements of standard SQL. */
  run(statements: string): unknown;
  /** An expression that fails if the column `id` is 2. */
  readonly failing: string;
}

/** Returns a part of a place that a situation cannot do without. */
export function needed<T extends Place, Part extends keyof T & string>(
  place: T,
  part: Part,
): NonNullable<T[Part]> {
  if (place[part]) return place[part];
  throw new Error(`The subject must give "${part}", or a reason in "exempt"`);
}
