/** Bugs that let a stuck pipeline stop another, or take memory without bound. */
import type { Mutant } from "./mutant.ts";

export const neighbourMutants: readonly Mutant[] = [{
  name: "neighbours: a source has no floor",
  job: "lib/core/flow/neighbours",
  filter: "floor of several",
  edits: [{
    file: "lib/base/memory_bounds.ts",
    from: "floorShare = 1 / 128",
    to: "floorShare = 0",
  }],
}, {
  name:
    "neighbours: a source whose stream was ended no longer counts as starved",
  job: "lib/core/flow/neighbours",
  filter: "stays starved",
  edits: [{
    file: "lib/core/flow/admission/source_session.ts",
    from: "if (waiting && this.isCrowdedOut) {",
    to: "if (waiting && this.closed) {",
  }],
}, {
  name: "neighbours: outputs may take any room",
  job: "lib/core/flow/neighbours",
  filter: "stay within",
  edits: [{
    file: "lib/core/flow/stages/queue_room.ts",
    from: "if (!this.lacksOutputRoom) return true;",
    to: "if (account) return true;",
  }],
}, {
  name: "neighbours: a call is not cut to the room",
  job: "lib/core/flow/neighbours",
  filter: "begin together",
  edits: [{
    file: "lib/core/flow/stages/queue_room.ts",
    from: "? this.#stage.outputs.recordsMax(account, this.#working.length)",
    to: "? Infinity",
  }],
}, {
  name: "neighbours: open calls take no room",
  job: "lib/core/flow/neighbours",
  filter: "begin together",
  edits: [{
    file: "lib/core/flow/stages/batch_outcomes.ts",
    from: "outputs.expectedOf(positions.length)",
    to: "outputs.expectedOf(0)",
  }],
}, {
  name: "neighbours: batches leave no room for outputs",
  job: "lib/core/flow/neighbours",
  filter: "still makes outputs",
  edits: [{
    file: "lib/core/flow/acks/budget.ts",
    from: "outputShare = 0.5",
    to: "outputShare = 0",
  }],
}, {
  name: "neighbours: an idle source waits for its largest batch",
  job: "lib/core/flow/neighbours",
  filter: "of the past",
  edits: [{
    file: "lib/core/flow/admission/next_batch.ts",
    from: "!this.#isKnown && account.isIdle && budget.mayReadAhead",
    to: "false",
  }],
}, {
  name: "neighbours: a starved source looks idle",
  job: "lib/core/flow/neighbours",
  filter: "names the holders",
  edits: [{
    file: "lib/core/flow/admission/crowding.ts",
    from: "it.isCrowdedOut)",
    to: "it.closed)",
  }],
}, {
  name: "neighbours: the reserve runs out without a warning",
  job: "lib/core/flow/neighbours",
  filter: "reported as short",
  edits: [{
    file: "lib/core/flow/acks/budget.ts",
    from: "shortReserveShare = 0.35",
    to: "shortReserveShare = 2",
  }],
}, {
  name: "neighbours: all replays count as one source",
  job: "lib/core/flow/neighbours",
  filter: "replays",
  edits: [{
    file: "lib/core/flow/admission/replayer.ts",
    from: "const account = this.#accounts.get(run) ??",
    to:
      "run = this.#pipelines as never;\nconst account = this.#accounts.get(run) ??",
  }],
}, {
  name: "neighbours: a queue ignores the memory limit",
  job: "lib/core/flow/neighbours",
  filter: "a queue takes",
  edits: [{
    file: "lib/core/flow/flow_options.ts",
    from: "stageQueueShare = 0.25",
    to: "stageQueueShare = 64",
  }],
}, {
  name: "neighbours: an idle port has no reserve",
  job: "lib/connectors/shared/contract/backlog",
  filter: "reserve",
  edits: [{
    file: "lib/connectors/shared/contract/backlog.ts",
    from: "held === 0 && bytes <= (free + reserve) * loneBatchShare",
    to: "false",
  }],
}, {
  name: "neighbours: waiting calls have no floor",
  job: "lib/router/waiting_room",
  filter: "floor",
  edits: [{
    file: "lib/router/handlers/source/events/waiting_room.ts",
    from: "own >= free && own + bytes > floor",
    to: "own >= free",
  }],
}, {
  name: "neighbours: nested loops get no warning",
  job: "lib/core/topology/loop_warnings",
  filter: "advises",
  edits: [{
    file: "lib/core/topology/loop_warnings.ts",
    from: "loops > 1",
    to: "loops > 2",
  }],
}, {
  name: "neighbours: each test of a dead sink brings more outputs",
  job: "lib/core/flow/neighbours",
  filter: "an hour",
  edits: [{
    file: "lib/core/flow/stages/queue_room.ts",
    from: " || target.#stage.unfinished > 1",
    to: "",
  }],
}, {
  name: "neighbours: the batch of a transform's outage is not cut",
  job: "lib/core/flow/neighbours",
  filter: "comes back",
  edits: [{
    file: "lib/core/flow/stages/next_call.ts",
    from: "recordsMax, fitting)",
    to: "recordsMax, Math.max(fitting, 1e6))",
  }],
}, {
  name: "neighbours: small batches cannot wait beside stuck ones",
  job: "lib/core/flow/neighbours",
  filter: "may still wait",
  edits: [{
    file: "lib/core/flow/admission/waiting_batches.ts",
    from: "waitingSourceShare = 1 / 8",
    to: "waitingSourceShare = 0",
  }],
}, {
  name: "neighbours: the advice for a pause names the reader of another team",
  job: "integration/access/teams_marker",
  edits: [{
    file: "lib/router/problems/shown_problems.ts",
    from: "shownRelated(related, reach)",
    to: "related",
  }],
}, {
  name: "neighbours: a router starts all its Workers in one turn",
  job: "lib/router/hosting/worker/spaced_starts",
  edits: [{
    file: "lib/router/hosting/stages/connector_workers.ts",
    from: "= spacedStarts(startThread),",
    to: "= (void spacedStarts, startThread),",
  }],
}];
