/** Bugs that show only if a proxy stands before a service. */
import type { Mutant } from "./mutant.ts";

const replica = "lib/core/replicas/replica.ts";

export const proxyMutants: readonly Mutant[] = [{
  name: "behind a proxy: a missing route cancels the stated limits",
  job: "lib/core/replicas/replica",
  filter: "asks for the limits again",
  edits: [{
    file: replica,
    from: "if (this.#isUnsure || this.#lacksRoute)",
    to: "if (this.#isUnsure)",
  }],
}, {
  name: "behind a proxy: a 404 to the question takes the keys away",
  job: "lib/core/replicas/replica",
  filter: "keeps the keys",
  edits: [{ file: replica, from: " || isMissingRoute(error)", to: "" }],
}, {
  name: "behind a proxy: the proxy's statement outlives the missing route",
  job: "lib/core/replicas/replica",
  filter: "keeps the keys",
  edits: [{
    file: replica,
    from: "if (!exactlyOnce) this.#stated = limits;",
    to: "",
  }],
}, {
  name: "PENDING counts as an ack",
  job: "lib/core/flow/pending",
  edits: [{
    file: "lib/core/flow/calls/sink_call.ts",
    from: "view.status === WriteStatus.Pending",
    to: "false",
  }],
}, {
  name: "on_unavailable ends the records of a sink that answers PENDING",
  job: "lib/core/flow/pending",
  edits: [{
    file: "lib/core/flow/failure.ts",
    from: "  isSetupFault: true,\n",
    to: "",
  }],
}, {
  name: "behind a proxy: Linkerd's answer counts as that of the service",
  job: "lib/sidecar/passed_calls",
  filter: "each answer of a proxy",
  edits: [{
    file: "lib/core/net/runtime/status.ts",
    from: "metadata.get(proxyErrorHeader).length > 0",
    to: "false",
  }],
}, {
  name: "behind a proxy: the words of a peer show that a call was not sent",
  job: "lib/sidecar/passed_calls",
  filter: "each answer of a proxy",
  edits: [{
    file: "lib/core/net/runtime/status.ts",
    from: 'metadata.get("content-type").length === 0',
    to: "true",
  }],
}, {
  name: "behind a proxy: an error page is no outage",
  job: "lib/sidecar/passed_calls",
  filter: "each answer of a proxy",
  edits: [{
    file: "lib/base/blame.ts",
    from: 'noAnswer === "proxy" && stated === "either"',
    to: "false",
  }],
}, {
  name: "behind a proxy: an outage repeats a mail",
  job: "lib/core/flow/acks/fence",
  filter: "surely replaces",
  edits: [{
    file: "lib/core/flow/stages/fenced_call.ts",
    from: 'cause === "gateway" && surelyReplaces(stage)',
    to: 'cause === "gateway"',
  }],
}, {
  name: "behind a proxy: a 503 counts as a refusal",
  job: "integration/pull/unknown_outcomes",
  edits: [{
    file: "lib/base/gateway.ts",
    from: "  503,\n",
    to: "",
  }],
}, {
  name: "behind a proxy: a sink takes Linkerd's 400 for a bad record",
  job: "integration/functions/writes",
  filter: "while Linkerd",
  edits: [{
    file: "lib/connectors/shared/http/http_client.ts",
    from: "proxyError !== null && !isOfGateway",
    to: "false",
  }],
}, {
  name: "behind a proxy: a function gets Linkerd's 404",
  job: "integration/functions/writes",
  filter: "while Linkerd",
  edits: [{
    file: "lib/functions/network_bundle.ts",
    from: "proxyError !== null",
    to: "false",
  }],
}, {
  name: "behind a proxy: an outage repeats the POST of a function",
  job: "integration/functions/writes",
  filter: "can still apply",
  edits: [{
    file: "lib/functions/network_bundle.ts",
    from: "this.#hasPosted || this.hasSockets",
    to: "false",
  }],
}, {
  name: "behind a proxy: a missing route makes dead letters",
  job: "lib/core/flow/proxy_answers",
  filter: "has no route",
  edits: [{
    file: "lib/base/blame.ts",
    from: 'noAnswer === "proxy" && code === Code.Unimplemented',
    to: "false",
  }],
}, {
  name: "behind a proxy: an outage gets the advice to raise a quota",
  job: "lib/core/flow/proxy_answers",
  filter: "higher quota",
  edits: [{
    file: "lib/core/flow/stages/stage_service.ts",
    from: "this.isUnreached = missedService(error);",
    to: "",
  }],
}, {
  name: "behind a proxy: a quiet source fails when its connection is closed",
  job: "lib/core/pull/proxied_pull",
  filter: "closed connection",
  edits: [{
    file: "lib/core/pull/pull_attempt.ts",
    from: "!isReset(error)",
    to: '!isReset(error) || error.reason !== "proxy"',
  }],
}, {
  name: "behind a proxy: a missing route ends the watermarks",
  job: "lib/core/pull/proxied_pull",
  filter: "watermarks",
  edits: [{
    file: "lib/core/pull/pull_watermarks.ts",
    from: " && !isMissingRoute(thrown)",
    to: "",
  }],
}, {
  name: "behind a proxy: a missing route ends the acks",
  job: "lib/core/pull/pull_acks",
  filter: "no route",
  edits: [{
    file: "lib/core/pull/pull_acks.ts",
    from: " || this.#hasAccepted",
    to: "",
  }],
}];
