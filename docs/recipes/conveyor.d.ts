// Types for the editor. They need no installed package.

export interface FunctionRecord {
  /** The payload as JSON. Integers beyond 2^53 are `bigint`. */
  // deno-lint-ignore no-explicit-any
  json: any;
  /** The payload as text. */
  text: string;
  /** The payload itself. */
  bytes: Uint8Array;
  key: Uint8Array;
  recordType: string;
  metadata: { [name: string]: string };
  eventTime?: { seconds: bigint; nanos: number } | undefined;
  id?:
    | { sourceId: string; partition: number; sequenceNumber: bigint }
    | undefined;
}

/** A changed `json`, `text` or `bytes` becomes the payload. */
export interface ReturnedRecord
  extends Partial<Omit<FunctionRecord, "key" | "eventTime">> {
  key?: Uint8Array | string;
  eventTime?: FunctionRecord["eventTime"] | Date;
}

export interface TransformContext {
  /** The `config` of the stage. */
  readonly config: { readonly [name: string]: string };
  /** The values of the function's `secrets`, if it has any. */
  readonly secrets?: { readonly [name: string]: string };
  /** Aborts when the router no longer waits for the result. */
  readonly signal: AbortSignal;
}

/** A list splits the record, and null drops it. */
export type TransformOutput = ReturnedRecord | readonly ReturnedRecord[] | null;

export type RecordFunction = (
  record: FunctionRecord,
  context: TransformContext,
) => TransformOutput | Promise<TransformOutput>;
