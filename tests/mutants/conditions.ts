/** Bugs that would let a condition send a record the wrong way. */
import type { Mutant } from "./mutant.ts";

export const conditionMutants: readonly Mutant[] = [{
  name: "conditions: a record gets the members of the previous one",
  edits: [{
    file: "lib/records/pipeline/lazy_json.ts",
    from: "this.#reads = 0;",
    to: "",
  }],
  job: "lib/records/pipeline/lazy_json",
}, {
  name: "conditions: a loop takes a missing field for a value",
  edits: [{
    file: "lib/records/pipeline/expression_steps.ts",
    from: "if (value instanceof Error) throw value;",
    to: "",
  }],
  job: "lib/records/pipeline/expression_steps",
}];
