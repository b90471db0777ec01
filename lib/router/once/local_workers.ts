/** The Workers of a router without ports. */
import { ConnectorWorkers } from "../hosting/stages/connector_workers.ts";
import { startThread } from "../hosting/worker/thread.ts";

/** The young generation of a Worker's heap for `once`, whose few Workers are always busy. It saves CPU time. Twice as much would cost 35 MiB. */
const busyWorkerYoungMib = 12;

/** They may dial all that the user may. They start at once, because a run has no callers to answer. */
export function localWorkers(): ConnectorWorkers {
  return new ConnectorWorkers(
    { workerHosts: undefined },
    busyWorkerYoungMib,
    startThread,
  );
}
