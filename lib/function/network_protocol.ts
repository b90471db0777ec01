/**
 * What the router and the Worker of a function with `hosts` or `every` agree on. The frames are those of
 * sandbox/protocol.ts, with a NetworkSetup before the code. A request is a ProcessBatchRequest, or a
 * PageRequest for a source. Each reply is a body, a Note as JSON, and the length of that JSON in four bytes.
 */
import type {
  Effect,
  FetchStandIn,
  NetworkSettings,
} from "../records/pipeline/types.ts";

export interface NetworkSetup extends NetworkSettings {
  readonly isSource: boolean;
  readonly standIns?: readonly FetchStandIn[] | undefined;
}

/** Asks for the next page of a poll. With `start`, a new poll begins. */
export interface PageRequest {
  readonly start?: {
    /** JSON. Empty before the first cursor. */
    readonly cursor: string;
    readonly config: Readonly<Record<string, string>>;
  };
}

/** The body is a FunctionAnswer, or the RecordBatch of a page. */
export interface Note {
  /** Why there is no body. */
  readonly failure?: {
    readonly message: string;
    /** False if the function of a source is at fault. */
    readonly isOutage: boolean;
    readonly retryDelayMs: number;
    /** True if only a new process can succeed. */
    readonly isStuck: boolean;
    /** Set if the record may be at fault. See ServerFailure. */
    readonly servesOthers?: boolean | undefined;
  };
  /** Of all requests so far. */
  readonly effect?: Effect;
  /** True if a server can still apply a write of this call. */
  readonly isLost?: boolean;
  /** The cursor of a page, as JSON. Absent if the cursor stays. */
  readonly cursor?: string | undefined;
  /** True if the poll has no further page. */
  readonly isDone?: boolean;
}

export interface Reply {
  readonly body: Uint8Array;
  readonly note: Note;
}
