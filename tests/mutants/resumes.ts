/** Bugs that make `once` repeat work or numbers after a stop. */
import type { Mutant } from "./mutant.ts";

export const resumeMutants: readonly Mutant[] = [{
  name: "stopped once works on through its queue",
  job: "integration/once_resume",
  edits: [{
    file: "lib/once/once_run.ts",
    from: "flow.holdStages(id, held);",
    to: "",
  }],
}, {
  name: "stopped once has stored no offset of a service",
  job: "integration/once_resume",
  edits: [{
    file: "lib/once/address_to_end.ts",
    from: "inTime(onceCommitMs, done)",
    to: "done",
  }],
}, {
  name: "stopped once trusts the numbers of its data directory",
  job: "lib/connector/cursor/read_numbers",
  edits: [{
    file: "lib/connector/cursor/cursor_read.ts",
    from: ": latest === undefined",
    to: ": true",
  }],
}, {
  name: "stopped once has let a lane fall far behind",
  job: "lib/records/flow/stages/lane_turns",
  edits: [{
    file: "lib/records/flow/stages/dispatcher.ts",
    from: "all.length > 1 && this.#areCallsScarce(nowMs)",
    to: "false",
  }],
}];
