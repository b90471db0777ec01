/** Bugs that repeat records, or stop healthy sinks, at a pause, an edit or a clean stop. */
import type { Mutant } from "./mutant.ts";

const job = "integration/pipelines/waiting_records";
const atPause = { job, filter: "a pause" };
const atEdit = { job, filter: "records wait for one sink" };
const atStop = { job: "integration/pipelines/clean_stops", filter: "beside" };

export const pullMutants: readonly Mutant[] = [{
  name: "pulls: a pause ends the read",
  ...atPause,
  edits: [{
    file: "lib/core/pull/running_pulls.ts",
    from: "pull.isPaused && !isPort(pull)",
    to: "false",
  }],
}, {
  name: "pulls: an edit waits for the records in flight",
  ...atEdit,
  edits: [{
    file: "lib/router/hosting/stages/hosted_stages.ts",
    from: "source.awaitsAcks && canReadOn(source.stage, edited)",
    to: "false",
  }],
}, {
  name: "pulls: an edited buffer deletes the records in flight",
  ...atEdit,
  edits: [{
    file: "lib/connectors/disk/source.ts",
    from: "if (!start.isAhead) ",
    to: "",
  }],
}, {
  name: "pulls: a reset for one sink waits for the others",
  ...atEdit,
  edits: [{
    file: "lib/core/pull/local_attempt.ts",
    from: "this.hasRecords && this.#read?.rewind",
    to: "false",
  }],
}, {
  name: "pulls: no problem names a source that waits",
  ...atEdit,
  edits: [{
    file: "lib/router/problems/waiting_sources.ts",
    from: "isShownWithCause: true",
    to: "isShownWithCause: false",
  }],
}, {
  name: "pulls: a clean stop forgets what has passed a waiting record",
  ...atStop,
  edits: [{
    file: "lib/router/running_router.ts",
    from: "pulls.storeTrails(),",
    to: "",
  }],
}, {
  name: "pulls: a clean stop cuts off the open calls",
  ...atStop,
  filter: "open call",
  edits: [{
    file: "lib/router/running_router.ts",
    from: "inTime(callsMs, flow.halt())",
    to: "callsMs",
  }],
}, {
  name: "pulls: a read skips other records at the same places",
  ...atStop,
  edits: [{
    file: "lib/core/flow/acks/read_trail.ts",
    from: "print !== left.prints[from + at]",
    to: "left.prints[from + at] === undefined",
  }],
}, {
  name: "pulls: a read skips records after a reset",
  ...atStop,
  edits: [{
    file: "lib/core/pull/stored_trail.ts",
    from: "`${reset} ${rewindId} ${read}`",
    to: "`${rewindId} ${read}`",
  }],
}, {
  name: "pulls: a rewind for one sink settles a record for the others",
  job: "lib/core/flow/acks/read_trail",
  edits: [{
    file: "lib/core/flow/acks/trail_rounds.ts",
    from: "ids === undefined) return passage",
    to: "ids === undefined || passage!.size > 4) return passage",
  }],
}, {
  name: "pulls: a sink skips the records that its reset has not reached",
  job: "lib/core/flow/acks/read_trail",
  edits: [{
    file: "lib/core/flow/acks/trail_rounds.ts",
    from: ".map((it) => withoutSinks(it, ids, goals))",
    to: "",
  }],
}, {
  name: "pulls: a sink skips records after a reset of a stopped read",
  job: "integration/pipelines/clean_rewinds",
  edits: [{
    file: "lib/core/pull/stored_trail.ts",
    from: "return this.#takeRewinds(mark, id);",
    to: "return;",
  }],
}, {
  name: "pulls: a failed source waits for a sink that is down",
  job: "integration/pipelines/failed_sources",
  edits: [{
    file: "lib/core/pull/local_attempt.ts",
    from: '? "retry"',
    to: '? "wait"',
  }],
}, {
  name: "pulls: a receipt counts for a sink of another pipeline",
  ...atStop,
  edits: [{
    file: "lib/core/flow/dues/passage.ts",
    from: "${place.pipeline.id} ",
    to: "",
  }],
}, {
  name: "pulls: a new pipeline skips what a deleted one has passed",
  ...atStop,
  edits: [{
    file: "lib/router/hosting/stages/start_cursors.ts",
    from: "${pipeline?.createdAtMs} ",
    to: "",
  }, {
    file: "lib/core/pull/stored_trail.ts",
    from: "data.length > 0 &&",
    to: "false &&",
  }],
}, {
  name: "pulls: a planned move forgets what a sink has",
  job: "integration/pipelines/clean_moves",
  edits: [{
    file: "lib/core/pull/ownership.ts",
    from: "await pull.storeTrail()",
    to: "void pull",
  }],
}, {
  name: "pulls: a pause gives up a cursor whose save has timed out",
  job: "integration/pipelines/last_cursors",
  filter: "a pause",
  edits: [{
    file: "lib/sdk/cursors/cursor_read.ts",
    from: "while (this.#isStalled && !signal.aborted) {",
    to: "while (false) {",
  }],
}, {
  name: "pulls: the end of a read overtakes its last acks",
  job: "integration/pipelines/last_acks",
  filter: "a clean restart",
  edits: [{
    file: "lib/router/hosting/stages/source_acks.ts",
    from: "this.#flush();",
    to: "if (this.#cancelHold) this.#flush();",
  }],
}];
