/** The Workers of a router without ports. */
import { busyWorkerYoungMib } from "../hosting/worker/limits.ts";
import { ConnectorWorkers } from "../hosting/stages/connector_workers.ts";

/** They may dial all that the user may. */
export function localWorkers(): ConnectorWorkers {
  return new ConnectorWorkers({ workerHosts: undefined }, busyWorkerYoungMib);
}
