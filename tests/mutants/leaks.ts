/** Bugs that show secrets or excluded data, or that let a stranger in. */
import type { Mutant } from "./mutant.ts";

export const leakMutants: readonly Mutant[] = [{
  name: "copy prints the password of a URL",
  job: "lib/cli/commands/copy/hidden_secrets",
  edits: [{
    file: "lib/cli/commands/copy/hidden_secrets.ts",
    from: "isAddress(value, type)",
    to: "false",
  }],
}, {
  name: "the error of a service shows the token of its stage",
  job: "integration/access/hidden_tokens",
  edits: [{
    file: "lib/base/secret_hider.ts",
    from: "each.message = message;",
    to: "",
  }],
}, {
  name: "a dead letter shows the token of its stage",
  job: "integration/access/hidden_tokens",
  edits: [{
    file: "lib/core/replicas/replica.ts",
    from: "this.hide = parts.hide;",
    to: "",
  }],
}, {
  name: "access keeps the streams of a revoked token open",
  job: "lib/core/net/access/call_gate",
  edits: [{
    file: "lib/core/net/access/guard.ts",
    from: "gate.checkStreams();",
    to: "",
  }],
}, {
  name: "teams: a stream outlasts the rename of its pipeline",
  job: "integration/access/teams_methods",
  filter: "when a rename",
  edits: [{
    file: "lib/core/net/access/call_limit.ts",
    from: "return lost && outOfReach(lost[0]);",
    to: "return undefined;",
  }],
}, {
  name: "teams: the global watermark counts all sources",
  job: "integration/access/teams_methods",
  filter: "count only",
  edits: [{
    file: "lib/core/cluster/state/watermarks.ts",
    from: "counts?.(sourceId) === false",
    to: "false",
  }],
}, {
  name: "teams: a holder counts the dead letters of all teams",
  job: "integration/access/teams_methods",
  filter: "count only",
  edits: [{
    file: "lib/router/dead_letters/cluster_letter_handler.ts",
    from: "counts.of(id, reach)",
    to: "counts.of(id)",
  }],
}, {
  name: "teams: an error has the related names of all teams",
  job: "integration/access/teams_methods",
  filter: "other readers",
  edits: [{
    file: "lib/core/net/access/call_limit.ts",
    from: "shownRelated(error.related, this.#reach)",
    to: "error.related",
  }],
}, {
  name: "teams: the trouble of a pulled source lacks its related names",
  job: "integration/addresses/taken_addresses",
  filter: "in its pulls",
  edits: [{
    file: "lib/core/pull/pull_troubles.ts",
    from: ", ...related && { related }",
    to: "",
  }],
}, {
  name: "teams: a producer learns of another team's reader",
  job: "integration/access/teams_pods",
  filter: "get no name",
  edits: [{
    file: "lib/router/handlers/source/data_plane_handler.ts",
    from: "init, call)",
    to: "init)",
  }],
}, {
  name: "teams: a refused sidecar hides why it has stopped",
  job: "integration/access/teams_pods",
  filter: "exits with 77",
  edits: [{
    file: "lib/sidecar/sidecar.ts",
    from: "if (this.#dismissal) throw this.#dismissal;",
    to: "",
  }],
}, {
  name: "teams: a limited token reads what a stored text says about others",
  job: "lib/core/net/access/shown_sentences",
  edits: [{
    file: "lib/core/net/access/shown_sentences.ts",
    from: "namesOthers ? withheldSentence : text",
    to: "text",
  }],
}, {
  name: "teams: a sidecar may call the pod of another team",
  job: "lib/router/pod_directory",
  edits: [{
    file: "lib/router/replicas/pod_directory.ts",
    from: " && reach.has(sidecarId)",
    to: "",
  }],
}, {
  name: "teams: a sidecar learns the sources of other pods",
  job: "lib/router/handlers/sidecar/pod_stages",
  edits: [{
    file: "lib/router/handlers/sidecar/pod_stages.ts",
    from: " && it.localEndpoint",
    to: "",
  }],
}, {
  name: "a limited source can push the records of another team",
  job: "integration/access/teams_methods",
  filter: "refused whole",
  edits: [{
    file: "lib/core/flow/admission/source_session.ts",
    from: "this.#listener.requireSources?.(view.ids);",
    to: "",
  }],
}, {
  name: "a limited token can join the group of another team",
  job: "integration/access/teams_methods",
  filter: "each limited role",
  edits: [{
    file: "lib/core/net/access/method_names.ts",
    from: "JoinGroup: byMember,",
    to: "JoinGroup: byService,",
  }],
}, {
  name: "the dashboard sends the node token to a team's pod",
  job: "integration/access/teams_pods",
  filter: "records its headers",
  edits: [{
    file: "lib/router/dashboard/processes.ts",
    from: "this.#call(sidecarCallee(this.#parts, sidecar), getActivity, {})",
    to: "this.#call(sidecar.endpoint, getActivity, {})",
  }],
}, {
  name: "a router sends its node token to a team's pod",
  job: "integration/access/teams_pods",
  filter: "records its headers",
  edits: [{
    file: "lib/router/status/pending_records.ts",
    from: "this.#ask(sidecar, limits)",
    to: "this.#ask(sidecar.endpoint, limits)",
  }],
}, {
  name:
    "a team's pod ignores the pipeline of another team that reads its source",
  job: "integration/access/teams_pods",
  filter: "never gets that pipeline",
  edits: [{
    file: "lib/sidecar/assigned_pipelines.ts",
    from: "...this.routerSources,",
    to: "",
  }],
}, {
  name: "the dashboard sends a limited login the frame of another login",
  job: "lib/router/dashboard/live_streams",
  filter: "same limits",
  edits: [{
    file: "lib/router/dashboard/live_streams.ts",
    from: '${reach?.patterns ?? ""} ',
    to: "",
  }],
}, {
  name: "the dashboard lists the dead letters of other teams",
  job: "integration/access/teams_dashboard",
  filter: "only its team",
  edits: [{
    file: "lib/router/dashboard/letter_selection.ts",
    from: "{ signal, reach }",
    to: "{ signal, reach: undefined }",
  }],
}, {
  name: "access lets a viewer read the record that a stage is stuck on",
  job: "lib/core/net/access/method_roles",
  filter: "keeps records",
  edits: [{
    file: "lib/core/net/access/method_roles.ts",
    from: "GetStageErrors: nodes",
    to: "GetStageErrors: viewers",
  }],
}, {
  name: "the dashboard shows a stuck record to a viewer",
  job: "integration/dashboard/dashboard",
  filter: "operators only",
  edits: [{
    file: "lib/router/dashboard/dashboard.ts",
    from: "requireOperator(session);\n    const { traffic }",
    to: "requireViewer(session);\n    const { traffic }",
  }],
}, {
  name: "access lets a viewer read records",
  job: "lib/core/net/access/method_roles",
  filter: "keeps records",
  edits: [{
    file: "lib/core/net/access/method_roles.ts",
    from: "{ Tail: nodes",
    to: "{ Tail: viewers",
  }],
}, {
  name: "sink shows a secret in the reason of a dead letter",
  job: "integration/hosting/quoted_secrets",
  filter: "quoted secrets stay out",
  edits: [{
    file: "lib/router/hosting/worker/write_results.ts",
    from: "hide(messageOf(error))",
    to: "messageOf(error)",
  }],
}, {
  name: "connector shows a secret in the fields of a log line",
  job: "integration/hosting/quoted_secrets",
  filter: "warning of a connector",
  edits: [{
    file: "lib/router/hosting/stages/remote_driver.ts",
    from: "(it) => hide(`${it}`)",
    to: "(it) => `${it}`",
  }],
}, {
  // Undoes a fix of c1182c24.
  name: "postgres does not verify the server of a URL with ssl=true",
  job: "lib/connectors/postgres/login/parameters",
  edits: [{
    file: "lib/connectors/postgres/login/parameters.ts",
    from: '["requiressl=1",',
    to: '["ssl=true", "sslmode=require"], ["requiressl=1",',
  }],
}, {
  name: "http accepts the replay of an old webhook",
  job: "lib/connectors/http/signatures",
  edits: [{
    file: "lib/connectors/http/signatures.ts",
    from: "Math.abs(age) * 1_000",
    to: "-age * 1_000",
  }],
}, {
  name: "mirror sends an excluded column after a rename",
  job: "lib/connectors/shared/mirror/backfill/exclusions",
  edits: [{
    file: "lib/connectors/shared/mirror/backfill/exclusions.ts",
    from: "column.number === number || column.name === name",
    to: "column.name === name",
  }],
}, {
  name: "mirror sends an excluded column under the name of a new parent",
  job: "integration/mirror/source_migrations",
  edits: [{
    file: "lib/connectors/postgres/backfill/catalog.ts",
    from: "[...tree.slice(1), ...ancestors]",
    to: "[...tree.slice(0, 0), ...ancestors]",
  }],
}, {
  name: "mirror sends the changes of an excluded partition that came and went",
  job: "integration/mirror/source_migrations",
  edits: [{
    file: "lib/connectors/postgres/backfill/stream_tables.ts",
    from: "catalog.withhold(table);",
    to: "",
  }],
}, {
  name: "mysql sends an excluded column after an exchange of partitions",
  job: "lib/connectors/mysql/backfill/admission",
  edits: [{
    file: "lib/connectors/mysql/backfill/copy_state.ts",
    from: "withoutPeers(state.exclusions, ids)",
    to: "withoutPeers(state.exclusions, ids.slice(0, 0))",
  }],
}, {
  // Undoes a fix of 1d9fa99b.
  name: "mysql sends the shadow table of an excluded table",
  job: "lib/connectors/mysql/changes/selection",
  edits: [{
    file: "lib/connectors/mysql/changes/selection.ts",
    from: "!excludes(schema, shadowName.exec(name)?.[1] ?? name) &&",
    to: "",
  }],
}, {
  name: "leaks: a team lists the checkpoints of another team",
  job: "integration/access/checkpoints",
  edits: [{
    file: "lib/router/handlers/checkpoint/service_checkpoints.ts",
    from: 'reach?.has(serviceId, "checkpoint") ?? true',
    to: "true",
  }],
}, {
  name: "leaks: a source overwrites the cursor of a connector",
  job: "integration/access/checkpoints",
  edits: [{
    file: "lib/router/handlers/checkpoint/service_checkpoints.ts",
    from: "if (taken) {",
    to: "if (taken && !taken.source) {",
  }],
}, {
  name: "leaks: a deleted cursor frees its sequence numbers",
  job: "integration/access/checkpoints",
  edits: [{
    file: "lib/router/handlers/checkpoint/left_cursors.ts",
    from: "await passReservedNumbers(replicated, source);",
    to: "",
  }],
}, {
  name: "leaks: a team sees the blocked record of another team",
  job: "integration/dead_letters/set_aside",
  filter: "through any router",
  edits: [{
    file: "lib/router/dead_letters/blocked_record.ts",
    from: 'reach?.has(id, "storedPipeline") ?? true',
    to: "true",
  }],
}, {
  name: "leaks: a dry run shows a viewer the grants of the router",
  job: "integration/access/grant_flags",
  edits: [{
    file: "lib/router/handlers/admin/history_handler.ts",
    from: "return mayApply ?",
    to: "return grants ?",
  }],
}];
