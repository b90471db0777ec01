/** Bugs in the lanes that follow replicas, and in sources with an address. */
import type { Mutant } from "./mutant.ts";

const lanes = "lib/core/flow/stages/lanes";

export const replicaMutants: readonly Mutant[] = [{
  name: "sidecars get the pods from before a snapshot",
  job: "lib/router/service_views",
  edits: [{
    file: "lib/core/cluster/state/state.ts",
    from: "this.#pods = new PodLists(tables);",
    to: "",
  }],
}, {
  name: "stages are placed at a sidecar that has left",
  job: "lib/router/service_views",
  edits: [{
    file: "lib/core/cluster/state/sidecars.ts",
    from: "sidecarId);\n      this.#hosts.delete(serviceName);",
    to: "sidecarId);",
  }],
}, {
  name: "a passed call hides that its sink has restarted",
  job: "lib/sidecar/passed_calls",
  edits: [{
    file: "lib/router/replicas/passed_call.ts",
    from: "connection !== lastConnection",
    to: "false",
  }],
}, {
  name: "a backlog stays in its own pod while other pods are idle",
  job: "integration/replicas/pod_replicas",
  filter: "another pod helps",
  edits: [{
    file: "lib/core/flow/stages/dispatcher.ts",
    from: "mayOverflow(this.#stage.settings)",
    to: "false",
  }],
}, {
  name: "the keys of a dead pod wait for routers that are away",
  job: "integration/replicas/pod_replicas",
  filter: "keys of a dead replica",
  edits: [{
    file: "lib/sidecar/routing_table.ts",
    from: "giveUpAfter(leaseMs)",
    to: "giveUpAfter(Infinity)",
  }],
}, {
  name: "a passed call reaches an address outside of the pod",
  job: "lib/sidecar/passed_calls",
  edits: [{
    file: "lib/sidecar/passed_calls.ts",
    from: "!isOwn || ",
    to: "",
  }],
}, {
  name: "a passed call is cut by the stop of its sidecar",
  job: "integration/replicas/pod_replicas",
  filter: "shares records among pods",
  edits: [{
    file: "lib/sidecar/passed_calls.ts",
    from: "this.#open > 0 && ",
    to: "false && ",
  }],
}, {
  name: "a stage that waits for room is named as the limit of its pipeline",
  job: "lib/core/flow/limit/limiting_stages",
  edits: [{
    file: "lib/core/flow/limit/limiting_stages.ts",
    from: "full.length > 0 || ",
    to: "",
  }],
}, {
  name: "lanes forward records without a key out of turn",
  job: lanes,
  edits: [{
    file: "lib/core/flow/stages/lane.ts",
    from: "this.working--;",
    to: "this.working--; run.batch.forwardFinished(this.#forward);",
  }],
}, {
  name: "a lane forwards a batch that it took ahead before the earlier batches",
  job: lanes,
  filter: "batches in flight give the order",
  edits: [{
    file: "lib/core/flow/stages/lane.ts",
    from: "this.#window.push(",
    to: "this.#window.splice(1, 0, ",
  }],
}, {
  name:
    "a service that does not state any_order gets several batches at a time",
  job: "integration/replicas/stated_limits",
  filter: "states any_order",
  edits: [{
    file: "lib/core/replicas/replica.ts",
    from: "this.#stated.anyOrder && ",
    to: "",
  }],
}, {
  name: "a lane takes over the buckets of a lane that is in a call",
  job: lanes,
  edits: [{
    file: `${lanes}.ts`,
    from: "if (owners[bucket] === own) ",
    to: "",
  }],
}, {
  name: "a lane fills the queue that another stage needs too",
  job: lanes,
  filter: "leave room",
  edits: [{
    file: "lib/core/flow/stages/queue_room.ts",
    from: "this.#roomBehind / 2",
    to: "this.#roomBehind",
  }],
}, {
  name: "a lane hands over the keys of an open batch",
  job: lanes,
  filter: "while replicas come",
  edits: [{
    file: "lib/core/flow/stages/lanes.ts",
    from: " && lane.open === 0",
    to: "",
  }],
}, {
  name: "one slow period leaves small calls behind",
  job: lanes,
  filter: "joins its lanes again",
  edits: [{
    file: "lib/core/flow/stages/dispatcher.ts",
    from: "this.lanes.began(lane);",
    to: "",
  }],
}, {
  name: "once takes a reset of a proxy for the end of a source",
  job: "integration/addresses/addresses",
  filter: "is no end",
  edits: [{
    file: "lib/router/once/address_to_end.ts",
    from: "!attempt.wasReset && ",
    to: "",
  }],
}, {
  name: "once takes a slow query for the end of a source",
  job: "integration/addresses/addresses",
  filter: "is no end",
  edits: [{
    file: "lib/router/once/address_to_end.ts",
    from: "Math.max(waitMs, silentStreamMsMin)",
    to: "silentStreamMsMin",
  }],
}, {
  name: "once gives a source that repeats records only a moment",
  job: "integration/addresses/addresses",
  filter: "keeps its stream open",
  edits: [{
    file: "lib/router/once/address_to_end.ts",
    from: "if (this.#attempt?.settled) return cut.abort();",
    to: "cut.abort();",
  }],
}, {
  name: "a sink that has not answered GetCapacity gets no keys",
  job: "integration/addresses/addresses",
  filter: "too busy",
  edits: [{
    file: "lib/core/flow/calls/sink_call.ts",
    from: "exactlyOnce || mayNeedKeys",
    to: "exactlyOnce",
  }],
}, {
  name: "once ends at the first end of a source's stream",
  job: "integration/addresses/addresses",
  filter: "to its end",
  edits: [{
    file: "lib/router/once/address_to_end.ts",
    from: "if (failure || attempt.settled > 0) {",
    to: "if (failure) {",
  }],
}, {
  name: "a bound of a condition filters its record",
  job: "integration/addresses/addresses",
  filter: "bound of a condition",
  edits: [{
    file: "lib/core/topology/expressions/condition.ts",
    from: "test(expressionRecord) ?? false",
    to: "test(expressionRecord) === true",
  }],
}, {
  name: "a pull merges the records of two sources",
  job: "integration/addresses/addresses",
  filter: "two ids",
  edits: [{
    file: "lib/router/hosting/addresses/source_channel.ts",
    from: "if (sourceIds[i] === (this.#own ??= sourceIds[i]!)) continue;",
    to: "if (this.#own ??= sourceIds[i]!) continue;",
  }],
}, {
  name: "a proxy that refuses health checks stops all calls",
  job: "lib/router/hosting/addresses/replica_health",
  filter: "doubtful",
  edits: [{
    file: "lib/router/hosting/addresses/replica_health.ts",
    from: " && !checksWork",
    to: " && false",
  }],
}, {
  name: "a stage leaves the pod with its state after one failed call",
  job: "integration/replicas/kept_pod",
  filter: "busy call",
  edits: [{
    file: "lib/core/flow/stages/kept_replica.ts",
    from: "this.#id = id;",
    to: "void id;",
  }],
}];
