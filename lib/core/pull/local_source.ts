/** A source inside of the router. It is not registered, and every router has its own replica. */
import type { ConveyorError } from "../../base/errors.ts";
import type { Rewound } from "../flow/acks/inbound_batch.ts";

export interface LocalSource {
  readonly sourceId: string;
  /** Differs from the key of a source that replaces this one. */
  readonly key: string;
  /** Names the source in the log. */
  readonly url: string;
  /**
   * The number of partitions that the routers share. With "local", each router pulls its own
   * replica, as the partition with the number of its node.
   */
  readonly partitions: number | "local";
  /** Why the partitions are not known now. */
  readonly trouble: ConveyorError | undefined;
  /** The bytes in flight that keep the pipeline busy. An update of the pipeline can change them. */
  readonly usefulBytes: number;
  /** The records in flight that a stage with large batches needs. They widen the window. */
  readonly usefulRecords?: number;
  /** True if a read can begin at a cursor that is not stored yet. */
  readonly readsAhead?: boolean;
  /** The largest record that a source with a port accepts. */
  readonly messageBytesMax: number;
  /**
   * Reads a partition until `signal` aborts. Over all partitions, the source sends its next records only
   * after `admit` has resolved. Only small batches of different partitions come together.
   */
  read(
    request: ReadRequest,
    admit: (batch: SentBatch) => Promise<void>,
    signal: AbortSignal,
  ): Promise<LocalRead>;
  /** False if a failed pull must not be logged now, because thousands of partitions can fail together. */
  mayLog(): boolean;
  /** Keeps the source open until a pull has ended. */
  keepFor(pull: OpenPull): void;
}

export interface OpenPull {
  readonly ended: Promise<void>;
  readonly hasRecords: boolean;
}

export interface ReadRequest {
  readonly sourceId: string;
  readonly partition: number;
  /** Above all sequence numbers that the router knows. */
  readonly position: bigint;
  /** The limits of a batch. A larger record comes alone. */
  readonly batchRecords: number;
  /** A message with a block may have this many times the records and the bytes of a batch. @default 1 */
  readonly blockScale?: number;
  readonly batchBytes: number;
  /** A source with a port refuses a larger record. */
  readonly recordBytesMax: number;
  /** The largest record that the flow can hold, if only to make it a dead letter. */
  readonly heldBytesMax: number;
  /** With "now", the read ends when it has sent what the source has. */
  readonly until?: "now" | undefined;
  /** A cursor before the stored one. The read begins there, stores no cursor, and may end at the stored one. */
  readonly from?: string | undefined;
  /** If set, a read reports an error while its records do not settle. Then it waits for them, or tries again behind them. */
  readonly afterError?: "wait" | "retry" | undefined;
}

export interface SentBatch {
  /** A serialized RecordBatch with consecutive numbers, at the start of a buffer of its own. */
  readonly bytes: Uint8Array;
  readonly count: number;
  /** Set if `bytes` is the message of a block: about the bytes of its records. */
  readonly blockBytes?: number;
  readonly rewound?: Rewound | undefined;
  /** As in a RecordBuffer. */
  readonly isJsonLines?: boolean;
  /** True for the empty batch that follows all records of a read with `until`. */
  readonly isEnd?: boolean;
  /** Set in an empty batch if the read waits, as in a RecordBatch. */
  readonly awaitedAcks?: number;
  /** Set in an empty batch if the source has failed, and the read stays open for its records in flight. */
  readonly failure?: Pick<ConveyorError, "code" | "message">;
  /** True if batches of other partitions follow at once. */
  readonly hasNext?: boolean;
}

/** The settled records of a batch. */
export interface SettledRanges {
  /** The number of the first record in the batch. */
  readonly first: bigint;
  /** For each range, the index of its first record and the index after its last one. */
  readonly borders: readonly number[];
}

export interface LocalRead {
  /** Resolves after the last batch. Rejects with OutOfRange if a buffer has a record that is too large. */
  readonly ended: Promise<void>;
  settle(ranges: SettledRanges): void;
  /** Carries out the stored requests to rewind, behind the records in flight. */
  rewind?(): void;
  /** Ends the acks, and waits until the cursor is stored or `signal` aborts. Never rejects. */
  close(signal: AbortSignal): Promise<void>;
}
