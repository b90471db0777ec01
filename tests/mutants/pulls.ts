/** Bugs that repeat records, or stop healthy sinks, at a pause, an edit or a clean stop. */
import type { Mutant } from "./mutant.ts";

const job = "integration/pipelines/waiting_records";
const atPause = { job, filter: "a pause" };
const atEdit = { job, filter: "records wait for one sink" };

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
}];
