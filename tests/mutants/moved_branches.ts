/** Bugs that lose or repeat the records of a moved branch. */
import type { Mutant } from "./mutant.ts";

const flow = "lib/core/flow/pipelines";

function inFlow(name: string, file: string, from: string, to: string): Mutant {
  const job = "lib/core/flow/moved_branches";
  return { name: `moved branches: ${name}`, job, edits: [{ file, from, to }] };
}

/** For the situations of tests/lib/core/flow/waiting_records_test.ts. */
function inEdit(name: string, file: string, from: string, to: string): Mutant {
  const edits = [{ file: `lib/core/${file}.ts`, from, to }];
  const job = "lib/core/flow/waiting_records";
  return { name: `waiting records: ${name}`, job, edits };
}

export const movedBranchMutants: readonly Mutant[] = [
  inEdit(
    "each edit starts them again",
    "topology/joint_edit",
    "if (this.#isAltered(waiting)) return true;",
    "if (waiting) return true;",
  ),
  inEdit(
    "a new mask does not see them",
    "topology/joint_edit",
    "if (this.#isAltered(waiting)) return true;",
    "if (this.presentOf(waiting)) return false;",
  ),
  inEdit(
    "an added sink misses them",
    "topology/joint_edit",
    "return isOpened &&",
    "return false &&",
  ),
  inEdit(
    "a later record overtakes a restarted record",
    "flow/pipelines/record_restart",
    "this.#passed.add(station)",
    "void station",
  ),
  inEdit(
    "a part counts for the whole record",
    "flow/stages/batch_outcomes",
    "end - start > 1 ||",
    "",
  ),
  inEdit(
    "one path of a diamond counts for both",
    "flow/dues/edit_dues",
    "? mark : onlyPath",
    "? onlyPath : onlyPath",
  ),
  inEdit(
    "a dead letter is tried again",
    "flow/stages/dead_letter_queue",
    "context.tracker.receiptWriter.note(giver, [slot], mark);",
    "",
  ),
  inEdit(
    "dedupe forgets them",
    "flow/stages/dedupe_run",
    "heir.#inFlight.add(first);",
    "first.owner = this.#owner;",
  ),
  inEdit(
    "a second edit opens the edges of the first",
    "flow/pipelines/record_restart",
    "closed: before?.closed",
    "closed: undefined",
  ),
  inEdit(
    "newer ones overtake a moved branch",
    "flow/pipelines/record_moves",
    "heirId === pipelineId",
    "heirId === undefined",
  ),
  {
    name:
      "waiting records: a router keeps those of a call that a sidecar has given up",
    job: "integration/pipelines/edited_pipelines",
    filter: "consumers pull",
    edits: [{
      file: "lib/core/flow/admission/receiver.ts",
      from: "fence.close();",
      to: "",
    }],
  },
  {
    name:
      "waiting records: a consumer's ack is lost if its record starts again",
    job: "integration/pipelines/edited_pipelines",
    filter: "without its ack",
    edits: [{
      file: "lib/core/pull/stage_outlet.ts",
      from: "signal.reason === recordsMove",
      to: "false",
    }],
  },
  {
    ...inFlow(
      "records start again in their own pipeline alone",
      `${flow}/record_restart.ts`,
      "if (batch.order < next.firstOrder)",
      "if (false)",
    ),
    job: "lib/core/flow/drawn_graphs",
    filter: "move routes",
  },
  {
    ...inFlow(
      "a record enters a version that has it from the source",
      `${flow}/record_restart.ts`,
      "if (batch.order < next.firstOrder)",
      "if (true)",
    ),
    job: "lib/core/flow/drawn_graphs",
    filter: "move routes",
  },
  inFlow(
    "records start again before the command has ended",
    `${flow}/record_moves.ts`,
    "this.openCommands + this.holds > 0",
    "this.holds > 0",
  ),
  inFlow(
    "a swap of targets counts as two new addresses",
    "lib/core/topology/joint_edit.ts",
    "sinks.filter(this.#isSwitched, this)",
    "sinks.slice(0, 0)",
  ),
  inFlow(
    "a branch that moves on loses its backlog",
    `${flow}/successions.ts`,
    "[id, ...earlier?.keys() ?? []]",
    "[id]",
  ),
  inFlow(
    "a record for one pipeline enters another",
    `${flow}/record_restart.ts`,
    "if (isForAll && ",
    "if (",
  ),
  {
    name: "moved branches: a sidecar acks records for a pipeline that it lacks",
    job: "integration/pipelines/moved_branches",
    filter: "another sidecar",
    edits: [{
      file: "lib/sidecar/source_places.ts",
      from: "flow.holdRestarts()",
      to: "() => {}",
    }],
  },
];
