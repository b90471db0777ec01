/** Bugs that blame a good record, set the wrong one aside, or advise a run that doubles rows. */
import type { Mutant } from "./mutant.ts";

const job = "lib/router/dead_letters/set_aside_here";
const stages = "lib/core/flow/stages";

export const setAsideMutants: readonly Mutant[] = [{
  name: "set aside: a request hits whichever record is held",
  job,
  edits: [{
    file: "lib/router/dead_letters/set_aside_here.ts",
    from: "held.find(({ name }) => name === recordName)",
    to: "held[0]",
  }, {
    file: "lib/router/dead_letters/set_aside_here.ts",
    from: "counters.namesSetAside?.includes(recordName)",
    to: "false",
  }],
}, {
  name: "set aside: a record is acked although its dead letter was refused",
  job,
  edits: [{
    file: `${stages}/aside_request.ts`,
    from: "this.#outcome.reject(error);",
    to: "this.#outcome.reject(error); this.#settle(letter);",
  }],
}, {
  name: "set aside: an outage is reported as the fault of a record",
  job,
  edits: [{
    file: `${stages}/stage_run.ts`,
    from: "!this.#service?.trouble || failure.isLost",
    to: "true",
  }],
}, {
  name: "set aside: a replay blocks the lane again",
  job,
  edits: [{
    file: `${stages}/record_retries.ts`,
    from: "run.context.replays.has(batch.slots[position]!)",
    to: "false",
  }],
}, {
  name: "set aside: once says that a new run doubles no row of a plain table",
  job: "integration/once/once_blocked",
  edits: [{
    file: "lib/cli/commands/once/blocked_advice.ts",
    from: "facts.appends === false",
    to: "true",
  }],
}];
