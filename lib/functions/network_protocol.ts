/**
 * What the router and the Worker of a function with `hosts` or `every` agree on. The frames are those of
 * sandbox/protocol.ts, with a NetworkSetup as the setup. A request is a ProcessBatchRequest, or a
 * PageRequest for a source. Each reply is a body, a Note as JSON, and the length of that JSON in four bytes.
 * A reply with a `state` is a question during a call, and the next request is its CallOrder as JSON.
 */
import type { LateCause } from "../base/gateway.ts";
import type { Proxies } from "../base/proxies.ts";
import type {
  Effect,
  FetchStandIn,
  NetworkSettings,
} from "../core/topology/types.ts";
import type { RetryPolicy } from "../base/retry.ts";

export interface NetworkSetup extends NetworkSettings {
  readonly isSource: boolean;
  /** For errors, because the Worker cannot read its variables. */
  readonly proxies?: Proxies;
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

export interface CallState {
  /** True if results have waited long enough to go on. */
  readonly hasResults?: boolean;
  /** True if a place is free, and the call has no record for it. */
  readonly hasRoom?: boolean;
}

export interface CallOrder {
  readonly kind:
    | "go on"
    /** Answers at once. The running records keep their places. */
    | "answer"
    /** Starts no further record, and answers when none runs. */
    | "finish"
    /** Finishes when the records that run now have ended. */
    | "finish soon";
  /** If set, a record that meets an outage may run again within the call. */
  readonly retry?: Required<RetryPolicy>;
}

export type Steering = (state: CallState) => CallOrder;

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
  } | undefined;
  readonly state?: CallState;
  /** True if records still run. They make progress only during a call, which can be empty. */
  readonly isOpen?: boolean;
  /** Of all requests so far. */
  readonly effect?: Effect;
  /** Defined if a server can still apply a write of this call. */
  readonly lateCause?: LateCause | undefined;
  /** The cursor of a page, as JSON. Absent if the cursor stays. */
  readonly cursor?: string | undefined;
  /** True if the poll has no further page. */
  readonly isDone?: boolean;
}

export interface Reply {
  readonly body: Uint8Array;
  readonly note: Note;
}
