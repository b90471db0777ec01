/** Faults that let records reach a service in plain text, or let the wrong party in. */
import type { Mutant } from "./mutant.ts";

const job = "integration/access/service_folder";

export const serviceTlsMutants: readonly Mutant[] = [{
  name: "service tls: a router takes a registration in plain text",
  job,
  filter: "refuses a service",
  edits: [{
    file: "lib/router/public_services.ts",
    from: "leases, activity, plaintextRule)",
    to: "leases, activity)",
  }],
}, {
  name: "service tls: a stored registration gets records in plain text",
  job,
  filter: "stored registration",
  edits: [{
    file: "lib/core/net/channel_pool.ts",
    from: "if (fault) return",
    to: "if (false) return",
  }],
}, {
  name: "service tls: a stored sidecar gets a token in plain text",
  job,
  filter: "stored sidecar",
  edits: [{
    file: "lib/core/net/channel_pool.ts",
    from: "rule?.(url, server)",
    to: "this.#callsServices && rule?.(url, server)",
  }],
}, {
  name: "service tls: the chart's services can call each other",
  job: "deploy/chart_tokens",
  filter: "checks only the authority",
  edits: [{
    file: "docs/deploy/chart/templates/_access.tpl",
    from: "3650 $second",
    to: "3650 $authority",
  }],
}, {
  name: "service tls: the kit admits each certificate of the authority",
  job,
  filter: "admits only",
  edits: [{
    file: "lib/sdk/service_folder.ts",
    from: "callerNames.includes(name)",
    to: "true",
  }],
}, {
  name: "service tls: a call for a router takes the connection to a service",
  job,
  filter: "passes for no router",
  edits: [{
    file: "lib/core/net/channel_pool.ts",
    from: "this.#connections[server]",
    to: "this.#connections.router",
  }],
}];
