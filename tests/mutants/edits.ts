/** Bugs that let an edit skip or repeat data in silence, or let a rename lose its state. */
import type { Mutant } from "./mutant.ts";

function inPlan(
  name: string,
  module: string,
  from: string,
  to: string,
): Mutant {
  const job = `lib/pipelines/plan/edits/${module}`;
  return { name, job, edits: [{ file: `${job}.ts`, from, to }] };
}

function inFlow(
  name: string,
  module: string,
  from: string,
  to: string,
): Mutant {
  const edits = [{ file: `lib/core/flow/${module}.ts`, from, to }];
  return { name, job: "lib/core/flow/freed_records", edits };
}

export const editMutants: readonly Mutant[] = [
  inFlow(
    "freeing a record keeps the old rule for its batch",
    "stages/batch_run",
    "if (this.#areRetriesOld) this.#renewRetries();",
    "",
  ),
  inFlow(
    "freeing a record lets dedupe drop the copy of a dead letter",
    "stages/dedupe_run",
    "stage.run.pipeline.stages[other.index]",
    "pipeline.stages[other.index]",
  ),
  inFlow(
    "freeing room by a replay waits for that room",
    "stages/dead_letter_queue",
    "this.#stage.run.replays > 0",
    "false",
  ),
  {
    name: "freeing room lets a sidecar store its dead letters twice",
    job: "lib/sidecar/cluster_letters",
    edits: [{
      file: "lib/sidecar/cluster_letters.ts",
      from: "return letters.indexOf(letter);",
      to: "throw error;",
    }],
  },
  inPlan("an edit ignores was", "renames", "claim(formerId);", ""),
  inPlan(
    "an edit that is a rollback follows the present ids",
    "renames",
    "past.restored?.stages ?? []",
    "[]",
  ),
  inPlan(
    "an edit runs a renamed pipeline twice",
    "edit",
    "if (same || former) return undefined;",
    "if (id) return undefined;",
  ),
  inPlan(
    "an edit gives a source a new id without was",
    "source_effects",
    "[wasFault(old.stage, heir.stage, plan, handoverHarm(heir))]",
    "[]",
  ),
  inPlan(
    "an edit gives a pipeline a new id without was",
    "effects",
    'return [{ fault: { field: "was", description } }];',
    "return [];",
  ),
  inPlan(
    "an edit hides that buffered updates lack large values",
    "effects",
    "facts.omitsValues &&",
    "false &&",
  ),
  {
    name: "an edit is stored before its gap",
    job: "lib/router/handlers/edit_gaps",
    edits: [{
      file: "lib/core/cluster/state/apply.ts",
      from: "command.gaps.flatMap",
      to: "command.gaps.slice(0, 0).flatMap",
    }],
  },
  {
    name: "an edit takes a slot for empty",
    job: "integration/postgres/renames",
    edits: [{
      file: "lib/connectors/postgres/changes/unread.ts",
      from: "if (!found) return",
      to: "if (!found?.active) return",
    }],
  },
  {
    name: "serve disables a pipeline that was applied by hand",
    job: "lib/cli/commands/serve/served_ids",
    edits: [{
      file: "lib/cli/commands/serve/served_ids.ts",
      from: "followsFile(history.of(stored.pipelineId))",
      to: "history",
    }],
  },
  {
    name: "a router with old files enables a removed pipeline",
    job: "lib/cli/commands/serve/served_ids",
    edits: [{
      file: "lib/cli/commands/serve/served_ids.ts",
      from: "if (!this.#ids.has(id)) return false;",
      to: "if (id) return false;",
    }],
  },
];
