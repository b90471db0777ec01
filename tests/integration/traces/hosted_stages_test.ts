/**
 * Goal: the spans of routers and sidecars reach a real OTLP receiver as one trace for each record.
 * Method: the OpenTelemetry Collector, over HTTP and gRPC.
 */
import { assert, assertEquals } from "@std/assert";
import { AdminClient, SourceClient } from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { line, numbers } from "../../fixtures/routers/router_setup.ts";
import { registered } from "../../fixtures/services/registered.ts";
import { PickyPods } from "../../fixtures/sidecars/picky_pods.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  Collector,
  collectorMissing,
  type ReceivedSpan,
} from "../../fixtures/servers/collector.ts";

const traceId = "ab".repeat(16);
const sourceSpan = "12".repeat(8);
const metadata = {
  traceparent: `00-${traceId}-${sourceSpan}-01`,
  tracestate: "shop=1",
};

/** A span and all below it, without failed calls. */
function treeOf(span: ReceivedSpan, all: readonly ReceivedSpan[]): string[] {
  const { name, attributes, traceId, spanId } = span;
  const outcome = attributes["conveyor.outcome"];
  if (outcome === "failed" || outcome === "not_tried") return [];
  const below = all.filter((each) =>
    each.traceId === traceId && each.parentSpanId === spanId
  );
  return [
    `${name} at ${attributes["service.instance.id"]}: ${outcome}`,
    ...below.flatMap((each) => treeOf(each, all)).map((text) => `  ${text}`),
  ];
}

for (const protocol of ["http/protobuf", "grpc"] as const) {
  testOrSkip(
    collectorMissing,
    `a router works without its receiver, and exports spans by ${protocol} until it stops`,
    async () => {
      await using collector = new Collector();
      await using cluster = await RouterCluster.start(1, {
        env: {
          OTEL_EXPORTER_OTLP_ENDPOINT: collector.urls[protocol],
          OTEL_EXPORTER_OTLP_PROTOCOL: protocol,
        },
      });
      const router = cluster.nodes[0]!;
      const startNs = Date.now() * 1e6;
      let seen: unknown;
      {
        await using _sink = await serveSink(
          (record) => void (seen = { ...record.metadata }),
          registered(router.url, "store"),
        );
        await using admin = await AdminClient.connect(router.url);
        await admin.createPipeline(line("store"));
        await using source = await SourceClient.connect(router.url, "numbers");
        let next = 1;
        await source.push(numbers(1, next++));
        await router.process.line("Export of spans failed");
        await collector.start();
        await until(async () => {
          await source.push(numbers(1, next++));
          return (await admin.metrics()).conveyor_spans_exported_total! > 0;
        });
        await source.push([{ ...numbers(1, next)[0]!, metadata }]);
      }
      assertEquals([await router.stop(), seen], [0, metadata]);
      const find = () =>
        collector.spans.find((each) => each.parentSpanId === sourceSpan);
      await until(() => find() !== undefined);
      const root = find()!;
      assertEquals(treeOf(root, collector.spans), [
        "route numbers at 1: settled",
        "  sink store at 1: done",
      ]);
      assertEquals(
        [root.traceId, root.traceState, root.attributes["service.name"]],
        [traceId, "shop=1", "conveyor-router"],
      );
      const [from, to] = [+root.startTimeUnixNano, +root.endTimeUnixNano];
      assert(startNs < from && from < to && to < Date.now() * 1e6);
    },
  );
}

testOrSkip(
  collectorMissing,
  "a trace includes the call to another pod, and shows a dead letter",
  async () => {
    await using collector = new Collector();
    await collector.start();
    Deno.env.set(
      "OTEL_EXPORTER_OTLP_ENDPOINT",
      collector.urls["http/protobuf"],
    );
    try {
      await using pods = await PickyPods.start();
      await pods.pod("pod-b", "store");
      await pods.push((await pods.pod("pod-a", "picky")).url);
    } finally {
      Deno.env.delete("OTEL_EXPORTER_OTLP_ENDPOINT");
    }
    const { spans } = collector;
    await until(() =>
      spans.filter(({ name }) => name === "route numbers").length >= 3
    );
    const rootOf = (number: string) =>
      spans.find(({ parentSpanId, attributes }) =>
        !parentSpanId && attributes["conveyor.sequence_number"] === number
      )!;
    assertEquals(treeOf(rootOf("3"), spans), [
      "route numbers at pod-a: settled",
      "  transform picky at pod-a: done",
      "  sink store at pod-a: done",
    ]);
    assertEquals(treeOf(rootOf("2"), spans), [
      "route numbers at pod-a: dead_letter",
    ]);
    assertEquals(rootOf("2").status, { code: 2, message: "picky takes no 2" });
  },
);
