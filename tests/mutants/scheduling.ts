/** Bugs in the scheduling of a stage's calls. */
import type { Mutant } from "./mutant.ts";

type Bug = [
  name: string,
  filter: string,
  file: string,
  from: string,
  to: string,
];

const bugs: readonly Bug[] = [
  [
    "blames a record for a quota",
    "A rare token",
    "scheduling/symptom",
    'isBusy ? "busy" : undefined',
    "undefined",
  ],
  [
    "tests a costly record before its quota has filled",
    "no costly record",
    "stages/turned_away",
    " && !mayFill",
    "",
  ],
  [
    "keeps the test of a replica open for ever",
    "gets its share again",
    "scheduling/replica_model",
    "if (this.#test === call) this.#test = undefined;",
    "",
  ],
  [
    "wastes a quota of tokens on large calls",
    "wastes little",
    "scheduling/quota/quota",
    "this.#smallCalls.refused(this.#refused);",
    "",
  ],
  [
    "opens a call for each of its lanes",
    "Drawn replicas",
    "stages/dispatcher",
    "if (lanes.compete) this.#service.spread(lanes.calls);",
    "",
  ],
];

const callMutants: readonly Mutant[] = bugs.map((
  [name, filter, file, from, to],
) => ({
  name: `scheduling ${name}`,
  job: "lib/core/flow/slow_services",
  filter,
  edits: [{ file: `lib/core/flow/${file}.ts`, from, to }],
}));

export const schedulingMutants: readonly Mutant[] = [...callMutants, {
  name: "scheduling ends a linger while a slow neighbour holds the records",
  job: "lib/core/flow/waiting_source",
  filter: "no batch smaller",
  edits: [{
    file: "lib/core/flow/pipelines/lingers.ts",
    from: "else if (onlyLingers(awaited)) this",
    to: "else this",
  }],
}];
