/** The option `collect`, with which a busy source trades latency for CPU time. */
import { type Field, flag, optional } from "../option.ts";

/** For a source that reads a log. `since` is the level at which its connector got the option. */
export function collectMessages(since: number): Field<boolean> {
  return optional(
    flag,
    "Lets messages that keep coming collect for a moment. `false` costs CPU time.",
    { default: true, since },
  );
}

/** For a source with a port. */
export const collectRequests: Field<boolean> = optional(
  flag,
  "Lets requests that keep coming collect for 30 to 200 ms. That saves CPU time, but slows senders that wait for each answer.",
  { default: false, since: 10 },
);
