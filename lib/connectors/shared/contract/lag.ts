/** The lag of a source: what its server has beyond the records that the pipeline has settled. */

export type LagUnit =
  | "records"
  | "messages"
  | "entries"
  | "batches"
  | "rows"
  | "bytes"
  | "transactions";

/** For each partition to measure, the cursor of its last settled record. It can be foreign, as in a read. */
export type Cursors = ReadonlyMap<number, string | undefined>;

/** A driver's part. The host makes one call at a time, also while the reads are held back or fail. */
export interface LagMeter {
  readonly unit: LagUnit;
  /** True if the server can have a backlog although the read is idle. Otherwise an idle source is not asked. */
  readonly doubtsIdle?: boolean;
  measure(cursors: Cursors, signal: AbortSignal): Promise<Distance>;
}

export interface Distance {
  readonly amount: number;
  /** Grows by each unit that the server gets. The host finds the age of the lag with it. */
  readonly end: number;
  /** The age of the oldest part of the amount, if the server knows it. A buffer does. */
  readonly ageMs?: number;
  readonly buffer?: Fill | undefined;
}

/** What a buffer holds, as in the message `BufferFill`. */
export interface Fill {
  readonly bytes: number;
  readonly waitingBytes: number;
  readonly capacityBytes: number;
  readonly oldestMs: number | undefined;
}

export interface Lag {
  readonly amount: number;
  /** Empty for a source that has ended and has no meter. */
  readonly unit: LagUnit | "";
  /** Why the source reads nothing more. */
  readonly ended?: string;
  /** Time since a buffer stored the oldest part of the amount, or else since a measurement first saw it. */
  readonly ageMs: number;
  readonly buffer?: Fill;
}
