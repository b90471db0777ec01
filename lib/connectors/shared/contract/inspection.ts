/**
 * What `verify` asks the connectors of a mirror. An inspector has its own connections, and changes no
 * row. The router makes one call at a time, and decides what the answers mean.
 */
import type { BatchView } from "../../../core/records/batch_view.ts";
import type { SourceTable } from "../../../core/records/table_change.ts";

export type Inspector = BacklogInspector | SourceInspector | MirrorInspector;

/** Reads the cursor that the cluster has stored for the first partition of the stage. */
export type StoredCursor = () => Promise<string | undefined>;

/** The text of each column of a key, as the source reads it. */
export type RowKey = readonly string[];

/** Tells when the pipeline has settled what a source or a buffer had at one moment. */
export interface BacklogInspector {
  /** Names this moment. With `writers`, the transactions that may have committed must also end. */
  mark(wanted: { readonly writers: boolean }): Promise<string>;
  /** Undefined once the pipeline has passed the mark, and no copy is due. */
  backlog(mark: string): Promise<Backlog | undefined>;
  close(): Promise<void>;
}

export interface Backlog {
  /** Follows the words "waits for". */
  readonly waitsFor: string;
  /** Changes while the wait gets shorter. */
  readonly progress: string;
  /** True if the wait is for acks. One batch can have many migrations, and gets its ack after the last. */
  readonly needsAcks?: true;
}

export interface SourceInspector
  extends BacklogInspector, Partial<DigestInspector> {
  tables(): Promise<readonly InspectedTable[]>;
  /** Why matching tables are not mirrored, by their names. */
  leftOut(): Promise<Readonly<Record<string, string>>>;
  /** All else that the source has and no mirror gets, with a line for each kind. */
  notMirrored(): Promise<readonly string[]>;
  /** The next rows of at least the first of the tables, in the order of the source. */
  scan(from: readonly PageStart[]): Promise<readonly (SourceRows & PageEnd)[]>;
  /** Answers at least the first of the keys, each with one record. An absent row is a delete. */
  lookUp(wanted: TableKeys): Promise<SourceRows>;
  /** The indexes of the keys that have no row, and of those that the key's types cannot hold. */
  lacks(wanted: TableKeys): Promise<LackedKeys>;
}

export interface MirrorInspector extends Partial<DigestInspector> {
  /** Compares the target with the result of these inserts and deletes, which have one table. */
  compare(batch: BatchView): Promise<readonly Difference[]>;
  /** The next keys of a table, in any order. A missing table has none. */
  keys(from: PageStart): Promise<KeyPage>;
  /** For each table its first keys, or undefined if `compare` finds a difference. */
  keysIfEqual(tables: readonly TableRows[]): Promise<(KeyPage | undefined)[]>;
  close(): Promise<void>;
}

/** A source and a mirror of one connector give equal digests only for rows in which `compare` finds no difference. */
export interface DigestInspector {
  /** Digests the next rows of a table, in an order that writes do not change. */
  digests(request: DigestRequest): Promise<DigestAnswer>;
}

export interface DigestRequest extends PageStart {
  readonly rows: number;
  /** Asks for those rows of the page that are in these buckets, in place of the sums. */
  readonly buckets?: readonly number[] | undefined;
}

/** "late" follows a timeout, so a smaller page may pass. Undefined if the table has no digests. */
export type DigestAnswer = DigestPage | "late" | undefined;

export interface DigestPage extends PageEnd {
  /** The key of a row decides its bucket. The sum of the rows' digests is a decimal integer. */
  readonly sums:
    readonly (readonly [bucket: number, count: number, sum: string])[];
  /** Each is the JSON of an array of texts: the digest, and then the `RowKey`. */
  readonly rows: readonly string[];
}

export interface TableRows {
  readonly table: SourceTable;
  /** As for `compare`, but serialized. Undefined without rows. */
  readonly batch: Uint8Array | undefined;
}

export interface InspectedTable extends SourceTable {
  /** Zero if it is unknown. */
  readonly rowsEstimated: number;
}

export interface PageStart {
  readonly table: SourceTable;
  /** The `next` of the previous page. */
  readonly after?: string | undefined;
}

export interface PageEnd {
  /** Undefined on the last page. */
  readonly next?: string | undefined;
}

export interface KeyPage extends PageEnd {
  readonly keys: readonly RowKey[];
  /** For each key, the other texts that the source may have for it. */
  readonly spellings?: readonly (readonly RowKey[])[];
  /** Describes each row that has no key of the table, as JSON. */
  readonly strays: readonly string[];
}

export interface TableKeys {
  readonly table: SourceTable;
  readonly keys: readonly RowKey[];
}

export interface SourceRows {
  /** A serialized RecordBatch, as a copy would send it. */
  readonly batch: Uint8Array;
  /** For each record, a number that changes with each write of its row. Zero if the row is absent. */
  readonly versions: Uint32Array;
}

export interface LackedKeys {
  readonly absent: readonly number[];
  readonly impossible: readonly number[];
}

export interface Difference {
  /** Of the record in its batch. */
  readonly index: number;
  readonly kind: "missing" | "extra" | "different";
  /** The columns that differ. */
  readonly columns: readonly string[];
  /** Changes with each write of the target's row. Empty if the row is missing. */
  readonly version: string;
}
