/** Bugs that show a secret to the wrong caller, or send it in plain text. */
import type { Mutant } from "./mutant.ts";

const job = "integration/access/hidden_secrets";
const logins = "integration/sql/public_logins";

export const secretMutants: readonly Mutant[] = [{
  name: "secrets: a viewer reads a password",
  job,
  edits: [{
    file: "lib/router/handlers/admin/shown_secrets.ts",
    from: 'role === "viewer" || reach',
    to: "reach",
  }],
}, {
  name: "secrets: copy prints an option that is marked as secret",
  job: "lib/cli/commands/copy/hidden_secrets",
  edits: [{
    file: "lib/cli/commands/copy/hidden_secrets.ts",
    from: "return field?.secret",
    to: 'return name === "password"',
  }],
}, {
  name: "secrets: copy prints a setting of a PostgreSQL session",
  job: "lib/cli/commands/copy/hidden_secrets",
  edits: [{
    file: "lib/connectors/postgres/login/parameters.ts",
    from: 'name !== "search_path"',
    to: "false",
  }],
}, {
  name: "secrets: copy prints the settings of ClickHouse",
  job: "lib/cli/commands/copy/hidden_secrets",
  edits: [{
    file: "lib/connectors/clickhouse/definition.ts",
    from: "settings: secret(",
    to: "settings: (",
  }],
}, {
  name: "secrets: copy prints the extensions of Kafka's login",
  job: "lib/cli/commands/copy/hidden_secrets",
  edits: [{
    file: "lib/connectors/kafka/definition.ts",
    from: "oauth_extensions: secret(",
    to: "oauth_extensions: (",
  }],
}, {
  name: "secrets: a viewer reads the query of a download",
  job: "lib/connectors/secret_marks",
  edits: [{
    file: "lib/pipelines/plan/hidden_secrets.ts",
    from: "...addresses, ",
    to: "",
  }],
}, {
  name: "secrets: the dashboard shows a password to a viewer",
  job,
  edits: [{
    file: "lib/router/dashboard/pipeline_text.ts",
    from: "mayOperate && only",
    to: "only",
  }],
}, {
  name: "secrets: the status has a written key that a server quotes",
  job,
  edits: [{
    file: "lib/router/hosting/stages/remote_driver.ts",
    from: "#writtenKeys = writtenKeys(stage)",
    to: "#writtenKeys = []",
  }],
}, {
  name: "secrets: a dead letter has a written key that a server quotes",
  job,
  edits: [{
    file: "lib/router/hosting/worker/driver_host.ts",
    from: ", ...writtenKeys]",
    to: "]",
  }],
}, {
  name: "secrets: a refusal names the mirror of another pipeline",
  job: "lib/connectors/shared/mirror/claim_words",
  edits: [{
    file: "lib/connectors/shared/mirror/claim_words.ts",
    from: "return pipeline === pipelineOf(own)",
    to: "return true",
  }],
}, {
  name: "secrets: another user of the machine reads a password",
  job,
  edits: [{
    file: "lib/router/owner/owner_gate.ts",
    from: "this.#hidden(method, answer, call)",
    to: "answer",
  }],
}, {
  name: "secrets: all users may read a backup",
  job,
  edits: [{ file: "lib/pipelines/files/files.ts", from: "0o600", to: "0o644" }],
}, {
  name: "secrets: PostgreSQL at a public address is not verified",
  job: logins,
  edits: [{
    file: "lib/connectors/postgres/login/greeting.ts",
    from: "plan.isModeOpen &&",
    to: "false &&",
  }],
}, {
  name: "secrets: MySQL at a public address is not verified",
  job: logins,
  edits: [{
    file: "lib/connectors/mysql/connection.ts",
    from: "isPublic ? plan.publicMode : plan.mode",
    to: "plan.mode",
  }],
}, {
  name: "a Deno that accepts forged certificates dials with TLS",
  job: "integration/access/forged_certificates",
  filter: "no command",
  edits: [{
    file: "lib/base/certificate_check.ts",
    from: '"2.9.8");',
    to: '"2.9.4");',
  }],
}];
