/** The files that skip records, remember them, or reset what is remembered, with the tests that should notice a change. */

export interface Subject {
  readonly files: readonly string[];
  /** The paths of each run of the tests, the quickest first. */
  readonly tests: readonly (readonly string[])[];
}

const sources = (folder: string, names: string) =>
  names.split(" ").map((name) => `${folder}/${name}.ts`);
const tests = (folder: string, names: string) =>
  names.split(" ").map((name) => `tests/${folder}/${name}_test.ts`);
const oneByOne = (paths: string[]) => paths.map((it) => [it]);

const flow = "lib/core/flow";

export const subjects: readonly Subject[] = [{
  files: [
    ...sources(
      `${flow}/dues`,
      "dues edit_dues passage passage_now passage_order",
    ),
    ...sources(`${flow}/dues`, "passage_dues proofs resent_keys standings"),
    ...sources(`${flow}/pipelines`, "due_records forwarding record_dues"),
    ...sources(
      `${flow}/acks`,
      "read_trail receipt_writer receipts trail_rounds",
    ),
    ...sources(`${flow}/admission`, "replay_receipts"),
    ...sources("lib/core/pull", "passed_form stored_trail"),
  ],
  tests: [
    [
      `tests/${flow}/dues`,
      `tests/${flow}/pipelines`,
      ...tests(`${flow}/acks`, "read_trail receipt_writer receipts"),
      ...tests(flow, "waiting_records moved_branches replay_receipts routing"),
      ...tests("lib/core/pull", "passed_form stored_trail"),
    ],
    tests(flow, "drawn_graphs letters stage_tap"),
    ...oneByOne(tests("integration/pipelines", "clean_rewinds")),
  ],
}, {
  files: [
    ...sources(`${flow}/admission`, "retries retry_scope"),
    ...sources("lib/base", "left_keys retry_digest"),
    ...sources("lib/router/hosting/worker", "request_retries"),
    ...sources("clients", "push_retries"),
  ],
  tests: [
    [
      ...tests("lib/base", "left_keys retry_digest"),
      ...tests(flow, "caller_retries admission/retries admission/retry_scope"),
      ...tests("lib/connectors/shared/buffer", "unpacker"),
      ...tests("lib/router/hosting/worker", "request_retries"),
      ...tests("clients", "push_retries"),
    ],
    tests("integration/producers", "retries resends"),
  ],
}, {
  files: [
    ...sources("lib/connectors/shared/buffer", "recent_keys unpacker"),
    ...sources(`${flow}/calls`, "write_mark"),
  ],
  tests: [
    ["tests/lib/connectors/shared/buffer", ...tests(flow, "calls/write_mark")],
    tests("integration/buffer", "drivers resets late_writes unreadable_input"),
  ],
}, {
  files: [
    ...sources("lib/core/dedupe", "key_eras"),
    ...sources(`${flow}/stages`, "dedupe_run key_owners key_sight"),
    ...sources("lib/router/handlers/checkpoint", "reset_keys"),
    ...sources("lib/router/hosting/stages", "stored_eras"),
  ],
  tests: [
    [
      ...tests("lib/core/dedupe", "key_eras"),
      ...tests(flow, "dedupe_rewinds"),
      ...tests(flow, "dedupe dedupe_claims waiting_records dues/passage_now"),
      ...tests(`${flow}/stages`, "key_owners key_sight"),
      ...tests("lib/router", "handlers/checkpoint/reset_keys"),
      ...tests("lib/router", "hosting/stages/stored_eras"),
    ],
    tests("integration/dedupe", "resets"),
  ],
}];
