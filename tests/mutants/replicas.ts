/** Bugs in the lanes that follow replicas, and in sources with an address. */
import type { Mutant } from "./mutant.ts";

const lanes = "lib/records/flow/stages/lanes";

export const replicaMutants: readonly Mutant[] = [{
  name: "lanes forward records without a key out of turn",
  job: lanes,
  edits: [{
    file: `${lanes}.ts`,
    from: "{ queue, turns: new Turns() }",
    to: "{ queue }",
  }],
}, {
  name: "a lane takes over the buckets of a lane that is in a call",
  job: lanes,
  edits: [{
    file: `${lanes}.ts`,
    from: "if (owners[bucket] === own) ",
    to: "",
  }],
}, {
  name: "once ends at the first end of a source's stream",
  job: "integration/addresses",
  filter: "to its end",
  edits: [{
    file: "lib/router/local/address_to_end.ts",
    from: "} else if (attempt.settled === 0) {",
    to: "} else {",
  }],
}, {
  name: "a pull merges the records of two sources",
  job: "integration/addresses",
  filter: "two ids",
  edits: [{
    file: "lib/router/addresses/source_channel.ts",
    from: "if (sourceIds[i] === (this.#own ??= sourceIds[i]!)) continue;",
    to: "if (this.#own ??= sourceIds[i]!) continue;",
  }],
}];
