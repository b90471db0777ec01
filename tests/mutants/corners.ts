/** Bugs that usual inputs hide: the smallest size, memory that is kept, two limits at once, a rare promise, an order. */
import type { Mutant } from "./mutant.ts";

export const cornerMutants: readonly Mutant[] = [{
  name: "corner: a log of one entry skips the check of its last block",
  job: "lib/core/cluster/store/recovery_log",
  edits: [{
    file: "lib/core/cluster/store/recovery_log.ts",
    from: "end >= firstIndex",
    to: "end > firstIndex",
  }],
}, {
  name: "corner: an empty log is refused",
  job: "lib/core/cluster/store/recovery_log",
  edits: [{
    file: "lib/core/cluster/store/recovery_log.ts",
    from: "lastIndex < firstIndex - 1",
    to: "lastIndex < firstIndex",
  }],
}, {
  name: "corner: on the wire, headers wait for a message",
  job: "integration/net/stream_headers",
  filter: "is silent",
  edits: [{
    file: "lib/core/net/rpc/stream_headers.ts",
    from: "this.#nextTurn = setImmediate(() => this.#send());",
    to: "",
  }],
}, {
  name: "corner: on the wire, a refusal has headers",
  job: "integration/net/stream_headers",
  filter: "refuses without",
  edits: [{
    file: "lib/core/net/rpc/stream_headers.ts",
    from: "this.#nextTurn = setImmediate(() => this.#send());",
    to: "this.#send();",
  }],
}, {
  name: "corner: on the wire, a passed refusal has headers",
  job: "integration/net/stream_headers",
  filter: "refuses without",
  edits: [{
    file: "lib/sidecar/router_pass.ts",
    from: "call.holdHeaders?.()",
    to: "undefined",
  }],
}, {
  name: "corner: on the wire, a panic looks like an outage",
  job: "lib/sidecar/passed_calls",
  filter: "with CANCEL",
  edits: [{
    file: "lib/core/flow/stages/error_policy.ts",
    from: 'if (isDroppedByServer(error)) return "other";',
    to: "",
  }],
}, {
  name: "corner: on the wire, a passed reset loses its code",
  job: "lib/sidecar/passed_calls",
  filter: "with CANCEL",
  edits: [{
    file: "lib/router/replicas/passed_call.ts",
    from: "      resetCode,\n      metadata,\n",
    to: "      metadata,\n",
  }],
}, {
  name: "corner: a released body keeps its room",
  job: "lib/connectors/shared/http/request_bodies",
  filter: "both limits",
  edits: [{
    file: "lib/connectors/shared/http/request_bodies.ts",
    from: "this.backlog.add(-body.length);",
    to: "",
  }],
}, {
  name: "corner: a body above both limits gets 429",
  job: "lib/connectors/shared/http/request_bodies",
  filter: "both limits",
  edits: [{
    file: "lib/connectors/shared/http/request_bodies.ts",
    from: "!isSmall && length",
    to: "!isSmall || length",
  }],
}, {
  name: "corner: the default gen_random_uuid() is not copied",
  job: "lib/connectors/postgres/default_sql",
  edits: [{
    file: "lib/connectors/postgres/default_sql.ts",
    from: 'sql === "gen_random_uuid()"',
    to: "false",
  }],
}, {
  name: "corner: a default of midnight becomes the current time",
  job: "lib/connectors/postgres/default_sql",
  edits: [{
    file: "lib/connectors/postgres/default_sql.ts",
    from: '"CURRENT_DATE" && isDate',
    to: '"CURRENT_DATE"',
  }],
}, {
  name: "corner: disabled pipelines come before idle ones",
  job: "lib/router/dashboard/pipeline_views",
  filter: "critical pipelines first",
  edits: [{
    file: "lib/router/dashboard/pipeline_views.ts",
    from: '"idle",\n  "disabled",\n]',
    to: '"disabled", "idle"]',
  }],
}, {
  name: "a lookup in MySQL misses a time with an offset",
  job: "contract/connectors/mysql",
  args: ["lookup spellings"],
  edits: [{
    file: "lib/connectors/mysql/lookup.ts",
    from: "inUtc(text)",
    to: "text",
  }],
}, {
  name: "drawn graphs: an edit repeats the healthy branches",
  job: "lib/core/flow/drawn_graphs",
  edits: [{
    file: "lib/core/flow/stages/batch_outcomes.ts",
    from: "run.context.tracker.receiptWriter.confirm(giver, batch, done);",
    to: "",
  }],
}, {
  name: "drawn graphs: a replay waits behind full dead letters",
  job: "lib/core/flow/drawn_graphs",
  edits: [{
    file: "lib/core/flow/stages/dead_letter_queue.ts",
    from: "this.#failures > 0 && this.#stage.run.replays > 0",
    to: "false",
  }],
}, {
  name: "drawn graphs: two paths give one key to a shared sink",
  job: "lib/core/flow/drawn_graphs",
  edits: [{
    file: "lib/core/flow/calls/sink_call.ts",
    from: "extendsKeys || sharesKey(parent)",
    to: "sharesKey(parent)",
  }],
}, {
  name: "drawn graphs: only two readers of a source get its records",
  job: "lib/core/flow/drawn_graphs",
  edits: [{
    file: "lib/core/flow/pipelines/pipelines.ts",
    from: "[...new Set(ids)].flatMap((id) => {",
    to: "[...new Set(ids)].slice(0, 2).flatMap((id) => {",
  }],
}, {
  name: "drawn graphs: a deleted reader acks its records",
  job: "lib/core/flow/drawn_graphs",
  edits: [{
    file: "lib/core/flow/pipelines/pipeline_run.ts",
    from: "(slot) => this.abandon(slot)",
    to: "(slot) => this.settle(Uint32Array.of(slot))",
  }],
}, {
  name: "drawn graphs: on_error: block makes dead letters",
  job: "lib/core/flow/drawn_graphs",
  edits: [{
    file: "lib/core/flow/stages/error_policy.ts",
    from: 'onError === "block"',
    to: "false",
  }],
}, {
  name: "drawn graphs: a new version overtakes the old one",
  job: "lib/core/flow/drawn_graphs",
  edits: [{
    file: "lib/core/flow/pipelines/pipeline_versions.ts",
    from: "this.#runs.push(this.#active);",
    to: "this.#runs.push(this.#active); this.#active.open();",
  }],
}, {
  name: "drawn graphs: a batch enters in the middle of a command",
  job: "lib/core/flow/drawn_graphs",
  edits: [{
    file: "lib/core/flow/admission/waiting_batches.ts",
    from: "this.#host.holds.holdsAny(ids.sourceIds, count)",
    to: "false",
  }],
}];
