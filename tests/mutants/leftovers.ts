/** Bugs that keep finished work in memory. */
import type { Mutant } from "./mutant.ts";

export const leftoverMutants: readonly Mutant[] = [{
  name: "long work keeps each wait for it that has timed out",
  job: "lib/base/pause",
  edits: [{ file: "lib/base/pause.ts", from: "waiters.delete(end);", to: "" }],
}, {
  name: "a long-lived signal keeps each signal that was joined with it",
  job: "lib/base/joined_signal",
  edits: [{
    file: "lib/base/joined_signal.ts",
    from: "joins.delete(this);",
    to: "",
  }],
}, {
  name: "a router keeps each chunk of the snapshot that it receives",
  job: "lib/router/handlers/raft_handler",
  filter: "keeps no frame",
  edits: [{
    file: "lib/router/handlers/snapshot_intake.ts",
    from: "abortable(reading.next(), stopped.signal)",
    to: "Promise.race([admission.ended, reading.next()])",
  }],
}];
