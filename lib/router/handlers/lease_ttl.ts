/** Computes the duration of a lease from the heartbeat interval of its holder. */
import type { Duration } from "../../../proto/messages/google.ts";
import { invalidArgument } from "../../base/errors.ts";
import {
  leaseTtlMsMax,
  leaseTtlMsMin,
  leaseTtlPerHeartbeat,
} from "../../core/cluster/limits.ts";
import { serviceHeartbeatMs } from "../limits.ts";
import { msOf } from "../../base/wire_time.ts";

/** The lease survives the loss of two heartbeats in a row. */
export function leaseTtlOf(interval: Duration | undefined): number {
  const ms = msOf(interval) || serviceHeartbeatMs;
  const ttlMs = Math.ceil(ms * leaseTtlPerHeartbeat);
  if (ms > 0 && ttlMs <= leaseTtlMsMax) return Math.max(ttlMs, leaseTtlMsMin);
  throw invalidArgument(
    "heartbeat_interval",
    `must be from 0 to ${leaseTtlMsMax / leaseTtlPerHeartbeat} ms`,
    ms,
  );
}
