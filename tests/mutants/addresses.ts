/** Faults that open a router, a sidecar or a service to other machines. */
import type { Mutant } from "./mutant.ts";

export const addressMutants: readonly Mutant[] = [{
  name: "addresses: a router without tokens takes every interface",
  job: "lib/net/access/exposure",
  edits: [{
    file: "lib/net/access/exposure.ts",
    from: 'servesOthers ? "0.0.0.0" : "127.0.0.1"',
    to: '"0.0.0.0"',
  }],
}, {
  name:
    "addresses: a router without tokens advertises itself to other machines",
  job: "lib/net/access/exposure",
  edits: [{
    file: "lib/router/listen_addresses.ts",
    from: "...advertised(ownUrl),",
    to: "",
  }],
}, {
  name: "addresses: a sidecar's own token counts as protection",
  job: "lib/cli/sidecar_settings",
  edits: [{
    file: "lib/net/access/exposure.ts",
    from: "access?.tokens ??",
    to: "access?.tokens ?? access?.nodeToken ??",
  }],
}, {
  name: "addresses: /metrics is open although tokens are required",
  job: "lib/net/access/exposure",
  edits: [{
    file: "lib/net/access/access.ts",
    from: "this.isRequired || undefined",
    to: "undefined",
  }],
}, {
  name: "addresses: a service of the kit takes every interface",
  job: "lib/kit/default_address",
  edits: [{
    file: "lib/kit/default_address.ts",
    from: 'checksCallers ? "0.0.0.0" : "127.0.0.1"',
    to: '"0.0.0.0"',
  }],
}];
