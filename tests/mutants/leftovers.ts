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
  job: "lib/router/handlers/cluster/raft_handler",
  filter: "keeps no frame",
  edits: [{
    file: "lib/router/handlers/cluster/snapshot_intake.ts",
    from: "abortable(reading.next(), stopped.signal)",
    to: "Promise.race([admission.ended, reading.next()])",
  }],
}, {
  name: "the cache of a lookup keeps the whole block of each answer",
  job: "lib/core/flow/calls/lookup_cache",
  edits: [{
    file: "lib/core/flow/calls/lookup_cache.ts",
    from: "new Uint8Array(answer)",
    to: "answer",
  }],
}, {
  name: "the cache of a lookup keeps bytes for each hit",
  job: "integration/leftovers/bytes",
  args: ["lookup"],
  edits: [{
    file: "lib/core/flow/calls/lookup_cache.ts",
    from: "  #bytes = 0;",
    to: "  #bytes = 0; oldest = this.#entries.keys();",
  }, {
    file: "lib/core/flow/calls/lookup_cache.ts",
    from: "return entry.answer;",
    to:
      "this.#entries.delete(key); this.#entries.set(key, entry); return entry.answer;",
  }],
}];
