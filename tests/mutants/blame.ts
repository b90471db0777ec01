/** Bugs in the rule of who is at fault. */
import type { Mutant } from "./mutant.ts";

const policy = "lib/core/flow/stages/error_policy.ts";
const retries = "lib/core/flow/stages/record_retries.ts";

export const blameMutants: readonly Mutant[] = [{
  name: "blame: an outage makes dead letters by default",
  job: "lib/core/flow/who_is_at_fault",
  filter: "In any outage",
  edits: [{ file: policy, from: 'cause === "no outage"', to: "true" }],
}, {
  name: "blame: a retry repeats confirmed records",
  job: "lib/core/flow/who_is_at_fault",
  filter: "tried no record",
  edits: [{
    file: retries,
    from: "batch.statuses[at] !== RecordStatus.Done && ",
    to: "",
  }],
}, {
  name: "blame: a stage before a mirror makes a dead letter",
  job: "lib/core/flow/stops",
  edits: [{ file: policy, from: "(stage.stopsAtFailure)", to: "(false)" }],
}, {
  name: "blame: a miss of a lookup stops its lane",
  job: "lib/core/flow/lookups",
  filter: "dead letters of misses",
  edits: [{ file: retries, from: "isMiss || ", to: "" }],
}, {
  name: "blame: the words of a quota set no pace",
  job: "lib/core/flow/who_is_at_fault",
  filter: "The words of a quota",
  edits: [{ file: retries, from: "return waits &&", to: "return false &&" }],
}, {
  name: "blame: a new file may have on_error: test",
  job: "lib/pipelines/plan/on_error",
  edits: [{
    file: "lib/core/topology/stage_settings.ts",
    from: "faults.addIfNew(path, rule, policy);",
    to: "",
  }],
}, {
  name: "blame: get shows a stored on_error: test",
  job: "stored/0e33c0539_data",
  filter: "a backup",
  edits: [{
    file: "lib/pipelines/plan/current_form.ts",
    from: ".map(withoutTest)",
    to: "",
  }],
}, {
  name: "blame: a pulled sink takes an on_error that it cannot follow",
  job: "lib/pipelines/plan/checks/pull_checks",
  edits: [{
    file: "lib/pipelines/plan/checks/pull_checks.ts",
    from: "stage.onError === ErrorPolicy.DeadLetter",
    to: "false",
  }],
}];
