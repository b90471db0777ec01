/** The option `collect`, with which a busy source trades latency for CPU time. */
import { type Field, flag, optional } from "../contract/option.ts";

/** For a source that reads a log. */
export const collectMessages: Field<boolean> = optional(
  flag,
  "Lets messages that keep coming collect for a moment. `false` costs CPU time.",
  { default: true },
);

/** For a source with a port. */
export const collectRequests: Field<boolean> = optional(
  flag,
  "Lets requests that keep coming collect for 30 to 200 ms, unless their senders wait for each answer.",
  { default: true },
);
