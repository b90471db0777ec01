/** Bugs that would let a condition send a record the wrong way. */
import type { Mutant } from "./mutant.ts";

export const conditionMutants: readonly Mutant[] = [{
  name: "conditions: a record gets the members of the previous one",
  edits: [{
    file: "lib/core/topology/expressions/lazy_json.ts",
    from: "this.#reads = 0;",
    to: "",
  }],
  job: "lib/core/topology/expressions/lazy_json",
}, {
  name: "conditions: a loop takes a missing field for a value",
  edits: [{
    file: "lib/core/topology/expressions/expression_steps.ts",
    from: "if (value instanceof Error) throw value;",
    to: "",
  }],
  job: "lib/core/topology/expressions/expression_steps",
}, {
  name: "conditions: a failure holds under not",
  edits: [{
    file: "lib/core/topology/expressions/condition.ts",
    from: "? !result : result",
    to: "? !result : true",
  }],
  job: "lib/core/topology/expressions/condition",
}, {
  name: "conditions: a later rule takes a record on which a rule fails",
  edits: [{
    file: "lib/core/topology/route.ts",
    from: "while (holds === false &&",
    to: "while (holds !== true &&",
  }],
  job: "lib/core/topology/route",
}, {
  name: "conditions: a missing field hides a failure",
  edits: [{
    file: "lib/core/topology/expressions/expression_steps.ts",
    from: " || a === missing && b !== !decisive",
    to: "",
  }],
  job: "lib/core/topology/expressions/expression",
}, {
  name: "conditions: a missing field hides a failure in a loop",
  edits: [{
    file: "lib/core/topology/expressions/expression_steps.ts",
    from: "return failure ?? error;",
    to: "return error;",
  }],
  job: "lib/core/topology/expressions/expression",
}, {
  name: "conditions: a payload that is not JSON is filtered",
  edits: [{
    file: "lib/core/topology/expressions/expression_steps.ts",
    from: "? notJson : missing",
    to: "? missing : missing",
  }],
  job: "lib/core/topology/expressions/expression",
}, {
  name: "conditions: a text that spells the number is filtered",
  edits: [{
    file: "lib/core/topology/expressions/text_mismatch.ts",
    from: 'return error || node.op === "!=";',
    to: 'return node.op === "!=";',
  }],
  job: "lib/core/topology/expressions/text_mismatch",
}, {
  name: "conditions: a replay repeats the record at the other edges",
  edits: [{
    file: "lib/core/dead_letters/letter_replay.ts",
    from: "to: sentTo }",
    to: "to: [] }",
  }],
  job: "integration/dead_letters/failed_conditions",
  filter: "no other edge or pipeline",
}, {
  name: "conditions: a sidecar forgets which edges have the record",
  edits: [{
    file: "lib/sidecar/cluster_letters.ts",
    from: "sentTo: [...sentTo],",
    to: "",
  }],
  job: "integration/dead_letters/failed_conditions",
  filter: "no other edge or pipeline",
}, {
  name: "conditions: a missing field ends a filter",
  job: "lib/core/topology/expressions/expression",
  edits: [{
    file: "lib/core/topology/expressions/expression_steps.ts",
    from: "if (value === missing) value = ifMissing;",
    to: "",
  }],
}, {
  name: "conditions: two times compare as texts",
  job: "lib/core/topology/expressions/text_mismatch",
  edits: [{
    file: "lib/core/topology/expressions/text_mismatch.ts",
    from: "if (hasOneForm) return byTexts;",
    to: "if (a) return byTexts;",
  }],
}];
