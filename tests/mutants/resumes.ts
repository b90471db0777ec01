/** Bugs that make `once` repeat work or numbers after a stop. */
import type { Mutant } from "./mutant.ts";

export const resumeMutants: readonly Mutant[] = [{
  name: "stopped once works on through its queue",
  job: "integration/once/once_resume",
  edits: [{
    file: "lib/router/once/once_run.ts",
    from: "flow.stageHolds.holdStages(id, held);",
    to: "",
  }],
}, {
  name: "stopped once has stored no offset of a service",
  job: "integration/once/once_resume",
  edits: [{
    file: "lib/router/once/address_to_end.ts",
    from: "inTime(onceCommitMs, done)",
    to: "done",
  }],
}, {
  name: "stopped once trusts the numbers of its data directory",
  job: "lib/sdk/cursors/read_numbers",
  edits: [{
    file: "lib/sdk/cursors/cursor_read.ts",
    from: ": isFirst",
    to: ": true",
  }],
}, {
  name: "stopped once has let a lane fall far behind",
  job: "lib/core/flow/stages/lane_turns",
  edits: [{
    file: "lib/core/flow/stages/dispatcher.ts",
    from: "all.length > 1 && this.#areCallsScarce(nowMs)",
    to: "false",
  }],
}];
