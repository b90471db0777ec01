/** The entry of the Worker in which a router runs one connector. */
import process from "node:process";
import { messageOf } from "../../base/errors.ts";
import { DriverHost } from "./driver_host.ts";
import { Link, type LinkPort } from "./link.ts";
import type { RouterCalls, WorkerCalls } from "./worker_calls.ts";

// Libraries take passwords and hosts from the environment. A connector gets only its options.
process.env = {};

const link: Link<WorkerCalls, RouterCalls> = new Link<WorkerCalls, RouterCalls>(
  self as unknown as LinkPort,
  new DriverHost({ call: (...call) => link.call(...call) }),
);

/** The runtime would print the error, and it can contain a secret. */
function crashed(event: Event, error: unknown): void {
  event.preventDefault();
  void link.call("crashed", messageOf(error));
}

self.addEventListener("error", (event) => crashed(event, event.error));
self.addEventListener(
  "unhandledrejection",
  (event) => crashed(event, event.reason),
);
