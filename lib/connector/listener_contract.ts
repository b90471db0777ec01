/** The contract of sources that listen on a port. */
import type { MessageInit } from "../../proto/codec.ts";
import type { Record } from "../../proto/messages/common.ts";
import type { Backlog } from "./backlog.ts";

/** A source that receives records on a port. It runs on every router. */
export interface Listener {
  /** Binds the port and resolves. The port stays open until `close`. */
  listen(deliver: Deliver, backlog: Backlog): void | Promise<void>;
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
 */
export type Deliver = (
  records: readonly MessageInit<Record>[],
) => Promise<readonly string[]>;
