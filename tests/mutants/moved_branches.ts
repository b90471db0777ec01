/** Bugs that lose or repeat the records of a moved branch. */
import type { Mutant } from "./mutant.ts";

const flow = "lib/records/flow/pipelines";

function inFlow(name: string, file: string, from: string, to: string): Mutant {
  const job = "lib/records/flow/moved_branches";
  return { name: `moved branches: ${name}`, job, edits: [{ file, from, to }] };
}

export const movedBranchMutants: readonly Mutant[] = [
  {
    ...inFlow(
      "records start again in their own pipeline alone",
      `${flow}/record_restart.ts`,
      "if (heirs) bequeath(",
      "if (heirs && false) bequeath(",
    ),
    job: "lib/records/flow/drawn_graphs",
    filter: "move routes",
  },
  inFlow(
    "records start again before the command has ended",
    `${flow}/pipelines.ts`,
    "this.#openCommands + this.#restartHolds > 0",
    "this.#restartHolds > 0",
  ),
  inFlow(
    "a record that waits in two readers enters twice",
    `${flow}/record_restart.ts`,
    "!heir.repeats.knows(slot)",
    "slot > 0",
  ),
  inFlow(
    "an inherited record enters twice if it waits here too",
    `${flow}/pipeline_run.ts`,
    "this.#takeHeld(eachBranch(each), this.#inherited);",
    "",
  ),
  inFlow(
    "the repeats of another reader are not counted",
    `${flow}/restart_repeats.ts`,
    "got.has(targetName(stage))",
    "false",
  ),
  inFlow(
    "a swap of targets is no change of routes",
    "lib/records/pipeline/route_changes.ts",
    "calledAfter.has(from) || calledBefore.has(to)",
    "false",
  ),
  inFlow(
    "a new target is a change of routes",
    "lib/records/pipeline/route_changes.ts",
    "calledAfter.has(from) || calledBefore.has(to)",
    "true",
  ),
  inFlow(
    "a branch that moves on loses its backlog",
    `${flow}/successions.ts`,
    "earlier?.heirIds.isDisjointFrom(own.heirIds) === false",
    "false",
  ),
  inFlow(
    "a record for one pipeline enters another",
    `${flow}/record_restart.ts`,
    "isForAllReaders(context, slot));",
    "slot > 0);",
  ),
  {
    name: "moved branches: a sidecar acks records for a pipeline that it lacks",
    job: "integration/moved_branches",
    filter: "another sidecar",
    edits: [{
      file: "lib/sidecar/source_places.ts",
      from: "flow.holdRestarts()",
      to: "() => {}",
    }],
  },
];
