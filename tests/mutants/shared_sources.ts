/** Bugs that let a reader of a shared source miss records without a word. */
import type { Mutant } from "./mutant.ts";

export const sharedSourceMutants: readonly Mutant[] = [{
  name: "shared sources: apply makes no joint call",
  job: "integration/shared_sources",
  filter: "apply creates",
  edits: [{
    file: "lib/apply/joint_calls.ts",
    from: "jointGroups(changes, find)",
    to: "jointGroups(changes.slice(0, 1), find)",
  }],
}, {
  name: "shared sources: several ids make no joint call",
  job: "integration/shared_sources",
  filter: "take several ids",
  edits: [{
    file: "lib/apply/joint_client.ts",
    from: "jointGroups(changes, find).length === 0",
    to: "true",
  }],
}, {
  name: "shared sources: the way out of a large edit leaves a reader running",
  job: "integration/shared_sources",
  filter: "its way out loses nothing",
  edits: [{
    file: "lib/plan/paused_readers.ts",
    from: "commandWords(withFellows(state, readers))",
    to: "commandWords(readers)",
  }],
}, {
  name: "shared sources: a record enters between the events of a command",
  job: "lib/router/pipeline_supervisor",
  filter: "between the events",
  edits: [{
    file: "lib/router/pipeline_supervisor.ts",
    from: "this.#scheduler.soon(this.#pipelines.holdSources());",
    to: "",
  }],
}, {
  name: "shared sources: a record enters between the slices of a state",
  job: "lib/router/pipeline_supervisor",
  filter: "between the slices",
  edits: [{
    file: "lib/router/pipeline_supervisor.ts",
    from: "const release = this.#pipelines.holdSources();",
    to: "const release = () => {};",
  }],
}, {
  name: "shared sources: a pulled batch does not wait",
  job: "lib/records/pull/pull_attempt",
  filter: "while the readers change",
  edits: [{
    file: "lib/records/pull/pull_attempt.ts",
    from:
      "while (!this.#session.mayRead) await this.#nextChange(signal);\n      if",
    to: "if",
  }],
}, {
  name: "shared sources: a sidecar takes an answer in several steps",
  job: "lib/sidecar/cluster_assignments",
  filter: "between the readers",
  edits: [{
    file: "lib/sidecar/assigned_pipelines.ts",
    from: "this.#parts.flow.holdSources()",
    to: "() => {}",
  }],
}, {
  name: "shared sources: a sidecar in doubt lets records in",
  job: "lib/sidecar/source_places",
  filter: "holds a source whose pipelines",
  edits: [{
    file: "lib/sidecar/source_places.ts",
    from: "this.#parts.flow.holdSources(source.sourceId)",
    to: "() => {}",
  }],
}, {
  name: "shared sources: a lone pause gives no warning",
  job: "integration/shared_sources",
  filter: "each way to pause",
  edits: [{
    file: "lib/router/edits/reader_warnings.ts",
    from: "...pauseWarnings(state, paused),",
    to: "",
  }],
}];
