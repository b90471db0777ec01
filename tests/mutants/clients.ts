/** Bugs with which a call of a client resolves although its data is lost. */
import type { Mutant } from "./mutant.ts";

export const clientMutants: readonly Mutant[] = [{
  name: "client: a rejected push resolves",
  job: "clients/push_error",
  filter: "throws during a pause",
  edits: [{
    file: "clients/push_error.ts",
    from: "if (!outcomes.some(isRejected)) return outcomes;",
    to: "if (outcomes.length > 0) return outcomes;",
  }],
}, {
  name: "client: pushAll reads on after a rejection",
  job: "clients/push_error",
  filter: "stops an endless input",
  edits: [{ file: "clients/push_all.ts", from: "window.stop();", to: "" }],
}, {
  name: "client: pushAll drops the record that it has waited for",
  job: "clients/push_error",
  filter: "while its input waits",
  edits: [{
    file: "clients/batch_reader.ts",
    from: "[this.#openRead, ...others]",
    to: "others",
  }],
}, {
  name: "client: a refused write resolves",
  job: "clients/sink_client",
  filter: "throws unless",
  edits: [{
    file: "clients/write_error.ts",
    from: "if (isWritten) return response;",
    to: "if (isWritten || results) return response;",
  }],
}, {
  name: "client: stray data beside a key arrives empty",
  job: "clients/records",
  filter: "refuses a view",
  edits: [{
    file: "lib/core/records/output_rules.ts",
    from: "fault !== undefined",
    to: "fault !== undefined && !record.key",
  }],
}, {
  name: "client: an undefined json arrives empty",
  job: "clients/records",
  filter: "refuses a view",
  edits: [{
    file: "clients/records.ts",
    from: "!(view in record)",
    to: "Reflect.get(record, view) === undefined",
  }],
}, {
  name: "client: a changed record is sent with its old payload",
  job: "clients/forwarded_records",
  filter: "refuses the changed input",
  edits: [{
    file: "clients/records.ts",
    from: "if (record === given) requireOnePayload(record);",
    to: "",
  }],
}, {
  name: "client: an unknown option is ignored",
  job: "lib/base/unknown_options",
  filter: "clients refuse",
  edits: [{
    file: "lib/base/unknown_options.ts",
    from: "known.includes(name)",
    to: "known.length > 0",
  }],
}, {
  name: "client: after a refusal, later records wait for the acks of the first",
  job: "clients/source_client",
  filter: "sends on after a refusal",
  edits: [{
    file: "clients/push_stream.ts",
    from: "if (isAccepted) this.#refusals = 0;",
    to: "",
  }],
}, {
  name: "client: after two restarts, new records wait behind a blocked one",
  job: "clients/source_client",
  filter: "sends on after restarts",
  edits: [{
    file: "clients/stream_quota.ts",
    from: "if (stream.hasCaughtUp)",
    to: "if (false)",
  }],
}];
