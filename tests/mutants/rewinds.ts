/** Bugs of `keep` and `offsets reset --only`. */
import type { Mutant } from "./mutant.ts";

const onDisk = { job: "integration/buffer/keep", filter: "keeps settled" };
const rewinds = "lib/sdk/cursors/rewind.ts";

export const rewindMutants: readonly Mutant[] = [{
  name: "rewind is not stored with its cursor",
  ...onDisk,
  edits: [{
    file: "lib/sdk/cursors/cursor_store.ts",
    from: "epoch, ...rewind && { rewind } }",
    to: "epoch, ...rewind && { rewind: { ...rewind, until: cursor } } }",
  }],
}, {
  name: "rewind forgets the sinks of an earlier reset",
  job: "lib/sdk/cursors/rewind",
  edits: [{ file: rewinds, from: "[...legs, leg]", to: "[leg]" }],
}, {
  name: "rewind skips unread records",
  job: "lib/sdk/cursors/rewind",
  edits: [{
    file: rewinds,
    from: "earlier(leg.sinks ? cursor : until, leg.from)",
    to: "leg.from",
  }],
}, {
  name: "rewind's dead letter is replayed to all sinks",
  ...onDisk,
  edits: [{
    file: "lib/core/flow/stages/dead_letter_queue.ts",
    from: "...onlySinks && { onlySinks },",
    to: "",
  }],
}, {
  name: "rewind's record is dropped by a dedupe stage",
  ...onDisk,
  edits: [{
    file: "lib/core/flow/stages/dedupe_run.ts",
    from: "this.#remember(digest, lasting, 0)",
    to: "this.#remember(digest, identity, 0)",
  }],
}, {
  name: "rewind passes the repeat of a webhook at a dedupe stage",
  ...onDisk,
  edits: [{
    file: "lib/core/flow/stages/dedupe_run.ts",
    from: "return this.lasting !== undefined &&",
    to: "return this.lasting === undefined &&",
  }],
}, {
  name: "rewind's dedupe stage drops what had passed a blocked record",
  job: "integration/dedupe/dedupe",
  filter: "has passed a blocked record",
  edits: [{
    file: "lib/router/handlers/checkpoint/source_rewinds.ts",
    from: "ends?.cursors.get(each)",
    to: "undefined",
  }],
}, {
  name: "rewind loses its rest to a new buffer",
  job: "integration/sources/reset_only",
  edits: [{
    file: "lib/pipelines/plan/edits/stage_effects.ts",
    from: "same && addsBuffer &&",
    to: "same && !same &&",
  }],
}];
