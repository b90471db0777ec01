import { assertEquals } from "@std/assert";
import { SinkClient } from "../../../clients/sink_client.ts";
import { SourceClient } from "../../../clients/source_client.ts";
import { onLine } from "../../../lib/base/log.ts";
import { serveSink } from "../../../lib/kit/serve_sink.ts";
import { resolveRouterOptions } from "../../../lib/router/router_options.ts";
import { resolveSidecarOptions } from "../../../lib/sidecar/sidecar_options.ts";
import { checkedRecords } from "../../../clients/push_checks.ts";

/** Each unknown option that `work` warns of, with the advised name. */
async function advised(work: () => unknown): Promise<string[]> {
  const found: string[] = [];
  const stop = onLine(({ message }) => {
    if (!message.startsWith("Ignoring unknown option")) return;
    found.push(message.match(/(?<=")\w+(?=")/g)!.join(" "));
  });
  try {
    await work();
  } finally {
    stop();
  }
  return found.sort();
}

Deno.test("a router warns once of each unknown option, with the right name", async () => {
  const options = {
    nodeId: 1,
    grpc_addr: "127.0.0.1:0",
    colour: "red",
    unset: undefined,
    settings: {
      DRAIN_TIMEOUT_MS: 1,
      access: { required: false, node_token: "secret" },
      flow: { creditTtlMs: 5, bufferBytes: 1 },
    },
  };
  assertEquals(await advised(() => resolveRouterOptions(options)), [
    "DRAIN_TIMEOUT_MS drainTimeoutMs",
    "bufferBytes bufferBytesMax",
    "colour",
    "grpc_addr grpcAddr",
    "node_token nodeToken",
  ]);
  assertEquals(await advised(() => resolveRouterOptions(options)), []);
});

Deno.test("a sidecar warns of unknown options", async () => {
  const options = {
    sidecarId: "a",
    routers: "http://127.0.0.1:1",
    grpcAddr: "127.0.0.1:0",
    pod_name: "a",
    services: [{ name: "b", type: "source" as const, group: "c" }],
  };
  assertEquals(await advised(() => resolveSidecarOptions(options)), [
    "group groupId",
    "pod_name podName",
  ]);
});

Deno.test("clients warn of unknown options, and not of their own", async () => {
  await using server = await serveSink(() => {}, { address: "127.0.0.1:0" });
  const ofSink = { timeoutMs: 5, bearer_token: "secret" };
  const ofSource = { replays: true, pipelineId: "p", timeout: 5 };
  const found = await advised(async () => {
    await using _sink = await SinkClient.connect(server.url, "a", ofSink);
    await using _source = await SourceClient.connectToSidecar(
      server.url,
      "a",
      ofSource,
    );
  });
  assertEquals(found, ["bearer_token bearerToken", "timeout timeoutMs"]);
});

Deno.test("a push warns of a misspelled field of an id", async () => {
  const id = { partition: 0, idempotency_key: "a" };
  assertEquals(await advised(() => checkedRecords([{ id }], "a")), [
    "idempotency_key idempotencyKey",
  ]);
});
