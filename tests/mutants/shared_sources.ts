/** Bugs that let a reader of a shared source miss records without a word. */
import type { Mutant } from "./mutant.ts";

export const sharedSourceMutants: readonly Mutant[] = [{
  name: "shared sources: apply makes no joint call",
  job: "integration/sources/shared_sources",
  filter: "apply creates",
  edits: [{
    file: "lib/pipelines/apply/joint_calls.ts",
    from: "jointGroups(changes, find)",
    to: "jointGroups(changes.slice(0, 1), find)",
  }],
}, {
  name: "shared sources: a deletion makes no joint call",
  job: "integration/sources/shared_sources",
  filter: "take several ids",
  edits: [{
    file: "lib/pipelines/apply/joint_client.ts",
    from: "jointGroups(changes, find).length === 0",
    to: "true",
  }],
}, {
  name: "shared sources: the way out of a large edit leaves a reader running",
  job: "integration/sources/shared_sources",
  filter: "its way out loses nothing",
  edits: [{
    file: "lib/router/handlers/admin/edits/joint_entry.ts",
    from: "withRunningFellows(state, edited)",
    to: "edited",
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
  job: "lib/core/pull/pull_attempt",
  filter: "while the readers change",
  edits: [{
    file: "lib/core/pull/pull_attempt.ts",
    from: "while (this.#lacksRoom) await this.#nextChange(signal);\n      if",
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
  name: "shared sources: a late batch passes a sidecar's empty dedupe stage",
  job: "lib/sidecar/source_places",
  filter: "admits no batch",
  edits: [{
    file: "lib/sidecar/source_places.ts",
    from: "isLeaving || ",
    to: "",
  }],
}, {
  name: "shared sources: a source moves before its assignment can come",
  job: "lib/sidecar/source_places",
  filter: "before the first assignments",
  edits: [{
    file: "lib/sidecar/source_places.ts",
    from: "if (!mayBeEarly) return needs;",
    to: "if (needs) return needs;",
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
  name: "shared sources: a reader pauses alone",
  job: "integration/sources/paused_readers",
  filter: "each way to pause",
  edits: [{
    file: "lib/pipelines/plan/paused_readers.ts",
    from: "pauseConflict(before, after, pausing) ??",
    to: "",
  }],
}, {
  name: "shared sources: a reader resumes alone",
  job: "integration/sources/paused_readers",
  filter: "each way to start",
  edits: [{
    file: "lib/pipelines/plan/paused_readers.ts",
    from: "startConflict(before, after, enabled);",
    to: "undefined;",
  }],
}, {
  name: "shared sources: a reader leaves without a gap",
  job: "integration/sources/paused_readers",
  filter: "leaves at once",
  edits: [{
    file: "lib/router/handlers/admin/edits/shared_readers.ts",
    from: "await this.#gaps.keep(name, 0, gap);",
    to: "",
  }],
}, {
  name: "shared sources: a refusal names a foreign reader",
  job: "lib/router/handlers/admin/edits/reader_refusal",
  edits: [{
    file: "lib/core/net/access/shown_sentences.ts",
    from: "reach?.has(name, kind) ?? true",
    to: "true",
  }],
}, {
  name: "shared sources: a restore lets a source read on",
  job: "integration/sources/paused_readers",
  filter: "restore",
  edits: [{
    file: "lib/router/handlers/cluster/restore_stop.ts",
    from: "pipeline.enabled && keepsPosition(state, pipeline)",
    to: "false",
  }],
}];
