/** The metrics of the pulls in one process. */
import { type Metric, single } from "../monitoring/sample.ts";

/** The current metrics. */
export function* pullMetrics(
  pulls: readonly { readonly trouble: unknown }[],
): Generator<Metric, void, void> {
  yield single(
    "conveyor_pulls",
    "gauge",
    "Sources and partitions of sources that this process pulls from.",
    pulls.length,
  );
  yield single(
    "conveyor_pulls_failing",
    "gauge",
    "Pulls that fail at the moment.",
    pulls.filter(({ trouble }) => trouble !== undefined).length,
  );
}

export function* leaseMetrics(
  losses: number,
  takeovers: number,
): Generator<Metric, void, void> {
  yield single(
    "conveyor_leases_lost_total",
    "counter",
    "Leases of this router that ended because it could not renew them.",
    losses,
  );
  yield single(
    "conveyor_partitions_taken_over_total",
    "counter",
    "Partitions that this router took from a router that had lost its lease, as in a crash.",
    takeovers,
  );
}
