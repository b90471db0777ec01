/** Bugs in the references, schemas, traces, test cases and ports that a team needs to roll out a pipeline. */
import type { Mutant } from "./mutant.ts";

export const rolloutMutants: readonly Mutant[] = [{
  name: "rollouts: a condition keeps a reference as text",
  edits: [{
    file: "lib/pipelines/plan/plan.ts",
    from: "...this.#written ? referenceFaults(this.config) : [],",
    to: "",
  }],
  job: "lib/pipelines/plan/checks/reference_checks",
}, {
  name: "rollouts: a stored config is resolved",
  edits: [{
    file: "lib/core/topology/config_references.ts",
    from: "if (!resolvesConfig) return undefined;",
    to: "",
  }],
  job: "lib/pipelines/plan/checks/reference_checks",
}, {
  name: "rollouts: a dead letter shows a value of a config",
  edits: [{
    file: "lib/core/flow/stages/service_config.ts",
    from: "this.#hide = secretHider(hidden);",
    to: "",
  }],
  job: "integration/access/references",
  filter: "gets the values of its config",
}, {
  name: "rollouts: a sidecar gets a config with references",
  edits: [{
    file: "lib/pipelines/plan/pod_stages.ts",
    from: " || stage.resolvesConfig ? emptied",
    to: " ? emptied",
  }],
  job: "lib/pipelines/plan/pod_stages",
}, {
  name: "rollouts: a source checks no JSON Schema",
  edits: [{
    file: "lib/connectors/shared/formats/json_schema/messages.ts",
    from: "validate(bytes.subarray(at, end));",
    to: "",
  }],
  job: "lib/connectors/shared/formats/json_schema",
}, {
  name: "rollouts: trace calls an unused number settled",
  edits: [{
    file: "lib/core/flow/admission/record_places.ts",
    from: "!window?.seen.has(low, high)",
    to: "!window",
  }],
  job: "integration/hosting/source_ports",
  filter: "trace",
}, {
  name: "rollouts: a case passes without the outputs of a transform",
  edits: [{
    file: "lib/cli/commands/test/case_run.ts",
    from: "if (!standIn) noteUnstated(record);",
    to: "",
  }],
  job: "integration/pipelines/cases",
  filter: "of any kind",
}, {
  name: "rollouts: hash() changes its values",
  edits: [{
    file: "lib/core/topology/expressions/expression_hash.ts",
    from: "let hash = 0;",
    to: "let hash = 1;",
  }],
  job: "lib/core/topology/expressions/expression_hash",
}, {
  name: "rollouts: an edit closes the port",
  edits: [{
    file: "lib/router/hosting/stages/hosted_stages.ts",
    from: "for (const source of sources) this.#keepSource(pipelineId, source);",
    to: "",
  }],
  job: "integration/hosting/source_ports",
  filter: "a webhook",
}, {
  name: "rollouts: apply returns before the port is open",
  edits: [{
    file: "lib/router/hosting/stages/hosted_lifecycle.ts",
    from: "...await closedPorts",
    to: "",
  }],
  job: "integration/hosting/source_ports",
  filter: "a webhook",
}];
