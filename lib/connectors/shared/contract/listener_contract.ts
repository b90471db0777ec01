/** The contract of sources that listen on a port. */
import type { MessageInit } from "../../../../proto/codec.ts";
import type { Record } from "../../../../proto/messages/common.ts";
import type { Backlog } from "./backlog.ts";

/** A source that receives records on a port. It runs on every router. */
export interface Listener<Port = unknown> {
  /** Lets requests that keep coming collect, which delays their answers. */
  readonly collects?: boolean;
  /** Binds the port and resolves. The port stays open until `close`. With `open`, it answers on that port instead. */
  listen(deliver: Deliver, backlog: Backlog, open?: Port): void | Promise<void>;
  /** The stage is edited. Returns the open port for the next listener. `close` then leaves it open. */
  handOver(): Port;
  /** The file of a secret has changed. Takes the credentials and the certificate of `options`. Throws if it keeps any old ones. */
  renew?(options: unknown): void | Promise<void>;
  /** The router stops soon. Asks the senders to leave their open connections, and refuses nothing. It is called repeatedly. */
  dismissSenders?(): void;
  /** Closes the port, and waits for the answers to open requests. */
  close(): void | Promise<void>;
}

/**
 * Copies records for the pipeline before it returns, so the caller can free their bytes.
 * Resolves when all are settled, with the reasons for records that
 * can never be accepted. Rejects with `Unavailable` or `ResourceExhausted` if the sender must send
 * them again. Of `id`, only `idempotencyKey` counts.
 *
 * `isJsonLines` promises that each payload is JSON without a line end. A sink then writes it as a line without a check.
 */
export type Deliver = (
  records: readonly MessageInit<Record>[],
  request?: KeyedRequest,
  isJsonLines?: boolean,
) => Promise<readonly string[]>;

/** A request whose retry the source can recognise. The records of a retry are not delivered again. */
export interface KeyedRequest {
  /** Equal only for requests with the same idempotency keys and the same content. */
  readonly identity: string;
  /** Calls `listener` when the sender leaves. It may also be called after the answer. */
  readonly onLeft: (listener: () => void) => void;
}

/** Why a source refuses a request. These words are labels of a metric. */
export const refusalReasons = [
  "token",
  "signature",
  "signature_age",
  "origin",
  "path",
  "method",
  "body",
  "too_large",
  "timeout",
  "busy",
] as const;

export type RefusalReason = typeof refusalReasons[number];

/** What a source has done with its requests since its last report. */
export interface RequestReport {
  hasAccepted: boolean;
  /** A digest of the name of the program that has sent the first accepted request. */
  program?: string | undefined;
  readonly refused: { [reason in RefusalReason]?: number };
  /** Refused requests after the last accepted one, which a real sender may have made. */
  missed?: MissedRequests | undefined;
}

export interface MissedRequests {
  readonly reason: RefusalReason;
  /** How many of them looked like the requests of a sender that knows the source. */
  readonly familiar: number;
  /** Set if a stranger could have guessed their form: as in `RequestReport`, for the last one. */
  readonly program?: string | undefined;
}
