/**
 * The common form of a push stream. Routers and sidecars use different messages with the same
 * meaning.
 */
import type { MessageInit } from "../proto/codec.ts";
import type { RecordId } from "../proto/messages/common.ts";
import type { AckStatus } from "../proto/messages/source.ts";
import type { PushBatch } from "./push_ledger.ts";
import type { Transport } from "../lib/core/net/transport.ts";

/** The ack of one record. */
export interface PushAck {
  readonly recordId?: MessageInit<RecordId> | undefined;
  /** `again`: refused for now, and sent again after a pause. */
  readonly status: AckStatus | "again";
  /** Reason if it was not accepted, else empty. */
  readonly errorMessage: string;
}

/** Credit for records. With `expiresAtMs` 0 it never expires. */
export interface PushCredit {
  readonly credits: bigint;
  readonly expiresAtMs: bigint;
  /** The receiver refuses a larger batch. A sidecar's advance credit does not state it. */
  readonly bufferBytes?: bigint | undefined;
}

/** An answer on the stream. */
export type PushAnswer =
  | {
    readonly kind: "acks";
    readonly batchId: string;
    readonly acks: readonly PushAck[];
  }
  | ({ readonly kind: "credit" } & PushCredit)
  | {
    readonly kind: "pressure";
    /** Pause in ms. Infinity: until the next answer of this kind. */
    readonly pauseMs: number;
    /** Advised number of records per batch, if any. */
    readonly batchRecords: number | undefined;
  }
  | {
    readonly kind: "trouble";
    /** Why accepted records wait; empty if they continue. */
    readonly reason: string;
  }
  | undefined;

/** Pushes of one source over one kind of service. */
export interface PushWire {
  /** Opens a stream that sends `batches`. */
  open(
    transport: Transport,
    batches: AsyncIterable<PushBatch>,
    signal: AbortSignal,
  ): AsyncIterable<PushAnswer>;
  /** Requests credit. Absent if the service always grants it by itself. */
  askForCredit?(
    transport: Transport,
    records: number,
    signal: AbortSignal,
  ): Promise<PushCredit>;
}
