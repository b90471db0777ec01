/** Bugs in how drivers and the kit tell a bad record from another failure. */
import type { Mutant } from "./mutant.ts";

export const refusalMutants: readonly Mutant[] = [{
  name: "refusals: postgres retries a trigger's own code",
  job: "integration/sql/refusals",
  filter: "postgres blames a row",
  edits: [{
    file: "lib/connectors/postgres/value_errors.ts",
    from: "isRaised(error) && !serverClasses.test(code)",
    to: "false",
  }],
}, {
  name: "refusals: postgres blames rows for a used-up sequence",
  job: "integration/sql/refusals",
  filter: "postgres blames a row",
  edits: [{
    file: "lib/connectors/postgres/value_errors.ts",
    from: "code === exhaustedSequence || ",
    to: "",
  }],
}, {
  name: "refusals: postgres blames rows for a wraparound",
  job: "lib/connectors/postgres/value_errors",
  edits: [{
    file: "lib/connectors/postgres/value_errors.ts",
    from: " || capacityFiles.test(file)",
    to: "",
  }],
}, {
  name: "refusals: mysql blames rows for a broken trigger",
  job: "integration/sql/refusals",
  filter: "by the number",
  edits: [{
    file: "lib/connectors/mysql/faults.ts",
    from: "2[023]|4[45]",
    to: "2[0-3]|4[45]",
  }],
}, {
  name: "refusals: mysql retries a trigger's own state",
  job: "integration/sql/refusals",
  filter: "by the number",
  edits: [{
    file: "lib/connectors/mysql/faults.ts",
    from: "!serverStates.test(sqlState)",
    to: "false",
  }],
}, {
  name: "refusals: sqlite blames rows for a broken trigger",
  job: "integration/sql/refusals",
  filter: "totals are kept",
  edits: [{
    file: "lib/connectors/sqlite/database.ts",
    from: "    this.prepared(sql);\n    return rowRefusal",
    to: "    return rowRefusal",
  }],
}, {
  name: "refusals: clickhouse retries an empty text",
  job: "integration/sql/refusals",
  filter: "clickhouse",
  edits: [{
    file: "lib/connectors/clickhouse/server.ts",
    from: "isEmptyText || ",
    to: "",
  }],
}, {
  name: "refusals: elasticsearch blames documents for a missing routing",
  job: "integration/elasticsearch/mock_server",
  filter: "missing routing",
  edits: [{
    file: "lib/connectors/elasticsearch/bulk_answer.ts",
    from: "routing_missing|",
    to: "",
  }],
}, {
  name: "refusals: redis retries a record that can never fit",
  job: "integration/redis/redis",
  filter: "above a limit",
  edits: [{
    file: "lib/connectors/redis/sink.ts",
    from: "if (exceeded) {",
    to: "if (exceeded && false) {",
  }],
}, {
  name: "refusals: records are blamed for a target that does not fit",
  job: "integration/hosting/local_placeholders",
  filter: "does not fit",
  edits: [{
    file: "lib/connectors/shared/placeholders/target_writer.ts",
    from: "error instanceof WrongTarget",
    to: "error instanceof Error",
  }],
}, {
  name: "refusals: the kit retries an invalid output",
  job: "integration/sdk/bad_outputs",
  filter: "a transform of the kit refuses one record",
  edits: [{
    file: "lib/sdk/serve_transform.ts",
    from: "invalidOutput(error, output)",
    to: "error",
  }],
}, {
  name: "refusals: the kit retries a payload that is no JSON",
  job: "integration/sdk/bad_outputs",
  filter: "a transform of the kit refuses one record",
  edits: [{
    file: "lib/base/thrown_errors.ts",
    from: "{ permanent: true });",
    to: "{});",
  }],
}, {
  name: "refusals: the kit retries the DataLoss of a batch",
  job: "integration/sdk/bad_outputs",
  filter: "a writeBatch refuses one record",
  edits: [{
    file: "lib/sdk/call_errors.ts",
    from: "acceptsNotTried && blamesRecord(error)",
    to: "!(error instanceof ConveyorError) && blamesRecord(error)",
  }],
}, {
  name: "refusals: check-service passes a service that retries a bad record",
  job: "lib/cli/commands/services/check_service",
  filter: "planted mistake",
  edits: [{
    file: "lib/cli/commands/services/answer_verdicts.ts",
    from: "return result.isBad",
    to: "return true",
  }],
}, {
  name: "refusals: a wrong option blames a record",
  job: "integration/clients/wrong_options",
  edits: [{
    file: "lib/base/thrown_errors.ts",
    from: "if (isOfProgram(thrown)) return undefined;",
    to: "",
  }],
}];
