/** The entry of a Worker in which a router runs connectors. */
import { parentPort, workerData } from "node:worker_threads";
import { messageOf } from "../../../base/errors.ts";
import { timeoutMsMax } from "../../../base/limits.ts";
import { systemScheduler } from "../../../base/scheduler.ts";
import { DriverHost } from "./driver_host.ts";
import { Link, type LinkPort } from "./link.ts";
import { loadDefinition } from "./load_driver.ts";
import { SharedPort } from "./shared_port.ts";
import type { CrashCalls, WorkerCalls } from "./worker_calls.ts";

// The thread would end without a listener.
parentPort!.on("message", () => {});
// While one long timer runs, the timeouts of calls share a timer of the runtime.
systemScheduler.after(timeoutMsMax, () => {});
serve(workerData);

function serve(port: LinkPort): void {
  const link = new Link<WorkerCalls, CrashCalls>(port, {
    serveStages: (port) =>
      void new SharedPort(port, (stage) => new DriverHost(stage)),
    preload: ({ folder, role }) =>
      void loadDefinition(folder).then((each) => each[role]!.load()).catch(
        () => {},
      ),
    ping: () => true,
  });
  // The runtime would print the error, and it can contain a secret.
  const crashed = (event: Event, error: unknown): void => {
    event.preventDefault();
    link.notify("crashed", messageOf(error));
  };
  addEventListener("error", (event) => crashed(event, event.error));
  addEventListener("unhandledrejection", (e) => crashed(e, e.reason));
}
