/** The entry of a Worker in which a router runs connectors. */
import process from "node:process";
import { messageOf } from "../../base/errors.ts";
import { DriverHost } from "./driver_host.ts";
import { Link, type LinkPort } from "./link.ts";
import type { CrashCalls, WorkerCalls } from "./worker_calls.ts";

// Libraries take passwords and hosts from the environment. A connector gets only its options.
process.env = {};

const link = new Link<WorkerCalls, CrashCalls>(self as unknown as LinkPort, {
  addStage: (port) => void new DriverHost(port),
  ping: () => true,
});

/** The runtime would print the error, and it can contain a secret. */
function crashed(event: Event, error: unknown): void {
  event.preventDefault();
  link.notify("crashed", messageOf(error));
}

self.addEventListener("error", (event) => crashed(event, event.error));
self.addEventListener(
  "unhandledrejection",
  (event) => crashed(event, event.reason),
);
