/** Split records of `otlp` on their way to the Collector. */
import { assertEquals } from "@std/assert";
import {
  type Signal,
  signals,
} from "../../../lib/connectors/otlp/definition.ts";
import { requests } from "../../../lib/connectors/otlp/messages.ts";
import { decode } from "../../../lib/connectors/otlp/transcoding.ts";
import { otlpSamples } from "../../fixtures/formats/otlp_samples.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  Collector,
  collectorMissing,
} from "../../fixtures/servers/collector.ts";
import { listening } from "./listening.ts";
import { logs, through } from "./split_router.ts";

testOrSkip(
  collectorMissing,
  "otlp sends split records through a function to the Collector, and every other field stays",
  async () => {
    const arrived: unknown[] = [];
    await using target = await listening({ protocol: "http" }, ([record]) => {
      const signal = record!.recordType!.slice("otlp.".length) as Signal;
      arrived.push(decode(requests[signal], record!.payload!));
      return Promise.resolve([]);
    });
    await using collector = new Collector([{ endpoint: target.url }]);
    await collector.start();
    await using router = await through(
      `export default ({ json, ...record }) => {
        if (json.severity_text === "DEBUG") return null;
        const attributes = { ...json.attributes };
        delete attributes.card;
        return { ...record, json: { ...json, attributes } };
      };`,
      collector.urls["http/protobuf"],
    );
    await router.begin();
    for (const signal of signals) {
      await router.post(signal, otlpSamples[signal]);
      assertEquals(arrived.splice(0), [otlpSamples[signal]]);
    }
    const whole = { key: "total", value: { doubleValue: 5 } };
    const card = { key: "card", value: { stringValue: "4242" } };
    const paid = {
      observedTimeUnixNano: "1000000",
      traceId: "01".repeat(16),
      spanId: "02".repeat(8),
      body: { bytesValue: "AP8=" },
    };
    await router.post(
      "logs",
      logs({ severityText: "DEBUG" }, { ...paid, attributes: [card, whole] }),
    );
    assertEquals(arrived, [logs({ ...paid, attributes: [whole] })]);
    assertEquals(await router.letters(), []);
  },
);
