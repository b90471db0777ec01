/** Bugs that let the cluster forget what only one router has. */
import type { Mutant } from "./mutant.ts";

const job = "lib/router/members/kept";
const counts = "lib/router/dead_letters/letter_counts.ts";

export const keptMutants: readonly Mutant[] = [{
  name: "a router trusts a report of dead letters that a later one may replace",
  job,
  edits: [{
    file: counts,
    from: "this.#announced = this.#announced.intersection(ids);",
    to: "",
  }],
}, {
  name: "a dead letter is acked before the cluster knows of it",
  job: "lib/core/dead_letters/kv_dead_letters",
  filter: "afterKeep",
  edits: [{
    file: "lib/core/dead_letters/kv_dead_letters.ts",
    from: "await this.cluster?.afterKeep(",
    to: "void (",
  }],
}, {
  name: "the first failed part of a replay overwrites its dead letter at once",
  job: "integration/dead_letters/replay_parts",
  edits: [{
    file: "lib/core/dead_letters/kv_dead_letters.ts",
    from: "await this.cluster?.afterKeep(",
    to:
      'await this.replace(letters[0]!.replayOf ?? ""); await this.cluster?.afterKeep(',
  }],
}, {
  name: "the files of a removed router leave no gap",
  job,
  edits: [{
    file: counts,
    from: "await this.#parts.written.reportRemoved(this.#parts.gaps);",
    to: "",
  }],
}, {
  name: "a stage keeps the name of a router that was replaced",
  job,
  edits: [{
    file: "lib/pipelines/plan/placement.ts",
    from: "!removed && address === gone?.address",
    to: "false",
  }],
}, {
  name: "an older copy of the dead letters leaves no gap",
  job,
  edits: [{
    file: counts,
    from: "letters.firstStamp <= before.stamp",
    to: "false",
  }],
}];
