/** Faults that open a router, a sidecar or a service to other machines. */
import type { Mutant } from "./mutant.ts";

export const addressMutants: readonly Mutant[] = [{
  name: "addresses: a router without tokens takes every interface",
  job: "lib/core/net/access/exposure",
  edits: [{
    file: "lib/core/net/access/exposure.ts",
    from: 'servesOthers ? "0.0.0.0" : "127.0.0.1"',
    to: '"0.0.0.0"',
  }],
}, {
  name:
    "addresses: a router without tokens advertises itself to other machines",
  job: "lib/core/net/access/exposure",
  edits: [{
    file: "lib/router/listen_addresses.ts",
    from: "...advertised(ownUrl),",
    to: "",
  }],
}, {
  name: "addresses: a sidecar's own token counts as protection",
  job: "lib/cli/settings/sidecar_settings",
  edits: [{
    file: "lib/core/net/access/exposure.ts",
    from: "access?.tokens ??",
    to: "access?.tokens ?? access?.nodeToken ??",
  }],
}, {
  name: "addresses: /metrics is open although tokens are required",
  job: "lib/core/net/access/exposure",
  edits: [{
    file: "lib/core/net/access/access.ts",
    from: "this.isRequired || undefined",
    to: "undefined",
  }],
}, {
  name: "addresses: the HTTP port has no TLS",
  job: "integration/access/closed_routers",
  filter: "the HTTP port",
  edits: [{
    file: "lib/core/net/access/guard.ts",
    from: '"httpAddr", sockets, tls,',
    to: '"httpAddr", sockets,',
  }],
}, {
  name: "addresses: a stranger gets the dashboard's page",
  job: "integration/access/closed_routers",
  filter: "the HTTP port",
  edits: [{
    file: "lib/router/dashboard/dashboard.ts",
    from: "session.name === undefined && !session.mayRead",
    to: "false",
  }],
}, {
  name: "addresses: a service of the kit takes every interface",
  job: "lib/sdk/default_address",
  edits: [{
    file: "lib/sdk/default_address.ts",
    from: 'checksCallers ? "0.0.0.0" : "127.0.0.1"',
    to: '"0.0.0.0"',
  }],
}, {
  name: "addresses: the certificate of a sidecar passes for a router's",
  job: "lib/cli/commands/access/folders",
  edits: [{
    file: "lib/core/net/tls/server_names.ts",
    from: "router: [routerName]",
    to: "router: [sidecarName, routerName]",
  }],
}, {
  name: "addresses: any authority can vouch for the name conveyor",
  job: "lib/core/net/tls/server_names",
  edits: [{
    file: "lib/core/net/tls/server_names.ts",
    from: "if (certificate.issuer?.CN !== authorityName) return fault;",
    to: "",
  }],
}, {
  name: "addresses: the command sends the operator's token in plain text",
  job: "lib/cli/commands/access/folders",
  edits: [{
    file: "lib/cli/operator_folder.ts",
    from: "if (!isEncrypted && !this.#isNamed) return undefined;",
    to: "",
  }],
}, {
  name: "addresses: a pipeline can read the authority's key",
  job: "lib/cli/settings/access_dir",
  edits: [{
    file: "lib/cli/settings/connector_settings.ts",
    from: "paths.push(...secretsIn(accessDir));",
    to: ";",
  }],
}, {
  name:
    "addresses: a monitor gives its token to a server that it cannot verify",
  job: "deploy/chart",
  filter: "The monitors verify",
  edits: [{
    file: "docs/deploy/chart/templates/_access.tpl",
    from: "toJson ($given | default $config)",
    to: 'toJson (dict "insecureSkipVerify" true)',
  }],
}, {
  name: "addresses: --service sends a stage's token to another address",
  job: "integration/addresses/service_flag",
  filter: "its token stays behind",
  edits: [{
    file: "lib/cli/commands/pipeline_file/service_urls.ts",
    from: 'token: "",',
    to: 'token: address?.token ?? "",',
  }],
}, {
  name: "addresses: run reports success although it lacks a stage",
  job: "integration/addresses/service_flag",
  filter: "has skipped a stage",
  edits: [{
    file: "lib/cli/commands/records/run.ts",
    from: "requireAllStages(trial.lacking);",
    to: "",
  }],
}];
