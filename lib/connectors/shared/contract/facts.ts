/**
 * What a connector says about one stage, by its options alone. `lib/pipelines/plan/` decides from these facts, and
 * names no connector. Texts become parts of messages.
 */
import type { MessageInit } from "../../../../proto/codec.ts";
import type { BatchPolicy } from "../../../../proto/messages/router.ts";
import type { ReadOptions } from "../formats/format.ts";
import type { Row } from "../formats/row_list.ts";
import type { ReadAt } from "../formats/whole_file.ts";
import type { DataLocation, ReadLocation } from "./data_location.ts";
import type { Input } from "./input.ts";

export interface Facts extends SourceFacts, SinkFacts {
  /** The operator must have allowed all of these. The router checks that with resolved secrets. */
  readonly uses?: Uses;
  /** Set if its data is in files of the router's machine. The stage then runs where they are. */
  readonly files?: LocalFiles;
  /**
   * Names what the connector creates on its server: `replication slot "orders"`. Only then are the
   * driver's `update`, `kept`, `exists`, `holds` and `remove` called.
   */
  readonly creates?: string;
  /** Says what harm that does when no stage uses it, and how to remove it. */
  readonly ifUnused?: string;
  /** True for a buffer in the data directory. A cluster cannot use it, and it goes with the edit that removes it. */
  readonly isInDataDir?: boolean;
  /** Names a pool whose size the options set. Its stages run in one Worker, so the size holds for the router. */
  readonly pool?: string | undefined;
  /** With `schemaFields`: the name of its default subjects, without `-key` and `-value`. */
  readonly subjectStart?: string;
  /** For a source of several topics: the metadata with that name. All records of an event have the same. */
  readonly subjectMetadata?: string;
}

/** What holds for all sinks that the records of a source reach. */
export interface SinksBehind {
  readonly areMirrors: boolean;
  /** True if each is a mirror with `hasTransactions`. */
  readonly areSqlMirrors: boolean;
  /** True if no stage on the way can change the rows. */
  readonly isDirect: boolean;
  /** True if any of them is a mirror with `hasTransactions`. */
  readonly needCommits: boolean;
  /** True if a function, a service or a condition can look at the rows. */
  readonly needWholeRows?: boolean;
  /** The ids of the mirrors that have a stage before them which can change the rows. */
  readonly indirectMirrors?: readonly string[];
  /** True if the source should send blocks. */
  readonly takeBlocks?: boolean;
  /** True if each stage right behind the source `writesText`. */
  readonly writeText?: boolean;
  /** True if one is a stored sink whose `aggregate` lacks `id`. It would count a row that is read again. */
  readonly countKeys?: boolean;
  /** Set under `once`, if the source goes on from a cursor. */
  readonly appending?: AppendingSink | undefined;
  /** True if each has `updatesRows`. */
  readonly updateRows?: boolean;
  /** How many of them write SQL tables, which can tell a null of JSON from NULL. */
  readonly sqlTables?: "all" | "some" | undefined;
  /** True if a sink of the pipeline has `replace`. */
  readonly replaceRows?: boolean;
  /** An advised reset adds this to the id of the source, so that it does not reset a buffer. */
  readonly resetSuffix?: string;
}

/** A sink that would keep a row twice if its source read it again. */
export interface AppendingSink {
  readonly name: string;
  /** True if its earlier rows are gone, as after another program has collected its file. */
  readonly isEmpty: boolean;
}

/**
 * The sources whose records reach a sink. Senders are webhooks and services, which can each send other fields.
 * With "changes", all are databases, and one or more send their changes.
 */
export type Feeders = "changes" | "databases" | "senders" | "others";

/** The names that go into the idempotency keys at a sink. */
export interface KeyOrigins {
  readonly sources: readonly string[];
  /** The way to the sink. It counts only for a split record, and for one without a key of its own. */
  readonly edges: readonly string[];
}

export interface LocalFiles {
  /** The folder that has all of its files. It has no pattern and no placeholder. */
  readonly folder: string;
  /** If this path exists, the router has files of the stage. A driver with `hasFiles` knows better. */
  readonly path: string;
}

/** The hosts and files that a connector uses. */
export interface Uses {
  /** Each `host:port` that it dials or listens on. */
  readonly hosts?: readonly string[];
  /** Files and folders that it reads or writes on the router's machine. */
  readonly paths?: readonly string[];
}

interface SourceFacts {
  readonly reads?: ReadLocation;
  /** What it reads of a database. A query that sends each changed row again reads changes. */
  readonly readsDatabase?: "rows" | "changes";
  /** Set if it goes on from a cursor. */
  readonly input?: Input | undefined;
  /** The address on which it receives records. */
  readonly listens?: string;
  /** Its payloads, if the options show them. With `data` they can be JSON or text. */
  readonly gives?: "data" | "text" | Protocol | undefined;
  /** Set if equal content gets equal idempotency keys. With `content`, that holds across its stages. */
  readonly keysFrom?: "content" | "stage and content";
  /** A text that goes into each key that it makes of content. Stages with different texts share no key. */
  readonly keySalt?: string | undefined;
  /** True if none of its records has a key. */
  readonly lacksKeys?: boolean;
  /** True if it can send rows as blocks. It asks `wantsBlocks`. */
  readonly sendsBlocks?: boolean;
  /** True if its sinks keep the batches that they have for records. Other batches could choose other types. */
  readonly keepsBatches?: boolean;
  /** True if its records have what a mirror needs. The option for that is `existing_rows`. */
  readonly feedsMirror?: boolean;
  /** True if its updates can lack large values, unless its sinks `needWholeRows`. */
  readonly omitsValues?: boolean;
  /** Why it cannot read its records again, and the way out. `ctl offsets reset` is then refused. */
  readonly cannotGoBack?: string | undefined;
  /** True if its server can lose the records up to a stored cursor at once, so that an earlier cursor is of no use. */
  readonly forgetsSettled?: boolean;
  /** Why it cannot read `until` now. `conveyor once` is then refused. */
  readonly endless?: string | undefined;
  /** How a run without state reads only a part of its data: `has "start: end"`. `replace` is then refused. */
  readonly readsPart?: string | undefined;
  /** Set if it announces the type of its rows even if it has none. With `tables`, it reads a snapshot. */
  readonly describes?: "result" | "tables" | undefined;
  /** True if a `RunTimer` starts its runs. */
  readonly isScheduled?: boolean;
  /** True if a healthy run can stay open without records. The source fails by its own timeout if it hangs. */
  readonly hasOpenRuns?: boolean;
  /** True if it sends a row again when that row, or a row near it, has changed. */
  readonly sendsRowsAgain?: boolean;
  /** True if its cursor is no part of its key, so that it follows the updates of rows. */
  readonly sendsUpdates?: boolean;
  /** True if a second read from a cursor can give the newer record of a key in place of the first one. */
  readonly readsLatest?: boolean;
  /** True if its server keeps unread data without a limit. Its one partition is then also measured while it is disabled. */
  readonly holdsLog?: boolean;
  /** True if it misses what its server gets before its first read. The driver's `kept` is then called. */
  readonly startsAtFirstRead?: boolean;
  /** True if each record has the metadata `file` and `line`. */
  readonly readsFiles?: boolean;
  /** Set if it can read CSV or a sheet, and `types` has no rule for all columns. */
  readonly untypedCells?: {
    /** True if the options show that format. */
    readonly areCertain: boolean;
    /** True if `types` names some columns. */
    readonly haveRules: boolean;
    /** True if one of these rules is `auto`, which is also meant for JSON. */
    readonly haveAuto: boolean;
  };
  /** True if it reads standard input. Two such sources would each get a part. */
  readonly readsStandardInput?: boolean;
  /** The option that makes the source remove the files that it has read. */
  readonly removesFilesBy?: string | undefined;
  /** Set if it reads files in a way that `lib/connectors/shared/formats/` lacks. `run` and `push` then read alike. */
  readonly loadRowReader?: (() => Promise<OwnRowReader>) | undefined;
}

/** Payloads that are no JSON, and what to do if a sink needs JSON. */
interface Protocol {
  readonly protocol: string;
  readonly wayOut: string;
}

export type OwnRowReader = (
  path: string,
  options: ReadOptions,
  readAt: ReadAt,
) => AsyncGenerator<readonly Row[]>;

interface SinkFacts {
  readonly writes?: DataLocation | undefined;
  /** The table or the files that it writes. If that `isReplaced`, only `once` may run the stage. */
  readonly table?: {
    readonly database: string;
    readonly name: string;
    readonly isReplaced: boolean;
    /** Set unless it is an SQL table: `folder`. */
    readonly kind?: string;
    /** True if `require_empty`, and not `replace`, has it written at the end of the run. */
    readonly isNew?: boolean;
  };
  /** Set with `aggregate`. `forgets` is true if its ledger has a bound. */
  readonly totals?: Readonly<
    & Record<"hasId" | "hasWindow" | "forgets", boolean>
    /** The record parts that identify an event or a group. */
    & { keyParts: readonly string[] }
  >;
  readonly needsJson?: boolean;
  /** True if its mirror writes several tables in one transaction of SQL. */
  readonly hasTransactions?: boolean;
  /** The only connector that may feed its mirror, and the options that are the reason. */
  readonly needsSource?: { readonly name: string; readonly options: string };
  /** True if it writes all metadata, though no option names it. */
  readonly writesMetadata?: boolean;
  /** Names the only payloads that it takes. */
  readonly needsProtocol?: string;
  /** The batches of a stage that sets none. */
  readonly batch?: MessageInit<BatchPolicy>;
  /** Set if it gains from blocks. A policy replaces `batch` if the sink's source sends them. */
  readonly takesBlocks?: boolean | MessageInit<BatchPolicy>;
  /** True if it stores fields in columns that have types, as a table and Parquet do. */
  readonly hasTypedColumns?: boolean;
  /** True if its columns have no types, so that the borders of its batches change no value. */
  readonly writesText?: boolean;
  /** Names the place in which its records must have different idempotency keys: `the index "orders"`. */
  readonly keyScope?: string | undefined;
  /** True if its target keeps the first record with a key, and false if it takes the last. Undefined if only the target knows. */
  readonly dropsRepeats?: boolean;
  /** True for a sink that does not know the errors of its server. The stage then reads their words. */
  readonly callsAnyApi?: boolean;
  /** What harm an old record can do there. The text follows the name of the stage. */
  readonly overwrites?: string | undefined;
  /**
   * The target key: the record parts that identify a row, such as `json.id`. Empty if a late write does no harm,
   * because the target appends or refuses it. Undefined if that is unknown, or only the server can say it.
   */
  readonly replacesBy?: readonly string[] | undefined;
  /** True if the sink writes its records to standard output. */
  readonly prints?: boolean;
  /** True if its target replaces records, but the options name no key for that. */
  readonly needsKey?: boolean;
  /** True for a table that takes each record as a new row. */
  readonly onlyInserts?: boolean;
  /** True for a table in which a record replaces the row with its key. */
  readonly updatesRows?: boolean;
  /** True if its target gets a repeated record a second time. */
  readonly appends?: boolean;
  /** True with `require_empty: false`. A run then does not ask the driver's `hasData`. */
  readonly mayHaveData?: boolean;
  /**
   * True if it has work besides its writes, which a crash can leave unfinished. Each router then opens
   * it without waiting for a record.
   */
  readonly worksBetweenWrites?: boolean;
  /**
   * Set if its requests do not wait for each other, so that `status` can advise more of them at once. With
   * "record", it has the option `concurrency`.
   */
  readonly requestsPer?: "record" | "batch";
}
