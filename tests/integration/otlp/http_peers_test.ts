/** `otlp` over HTTP, with compression and with `split`, against the Collector and the Python SDK. */
import { assertEquals, assertMatch } from "@std/assert";
import {
  otlpSink,
  type Signal,
  signals,
} from "../../../lib/connectors/otlp/definition.ts";
import { requests } from "../../../lib/connectors/otlp/messages.ts";
import { driver } from "../../../lib/connectors/otlp/sink.ts";
import { decode } from "../../../lib/connectors/otlp/transcoding.ts";
import {
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { otlpSamples } from "../../fixtures/formats/otlp_samples.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { pageExample } from "../recipes/page_example.ts";
import {
  Collector,
  collectorMissing,
} from "../../fixtures/servers/collector.ts";
import { pythonMissing } from "../../fixtures/servers/python_server.ts";
import { json, protocols, recordOf } from "./http_requests.ts";
import { listening } from "./listening.ts";
import { sdkExport } from "./peers.ts";

const compressions = [undefined, "gzip", "zstd"] as const;

testOrSkip(
  collectorMissing,
  "otlp and the Collector exchange every field in each encoding and compression",
  async () => {
    const arrived: unknown[] = [];
    await using source = await listening({ protocol: "http" }, ([record]) => {
      const signal = record!.recordType!.slice("otlp.".length) as Signal;
      arrived.push(decode(requests[signal], record!.payload!));
      return Promise.resolve([]);
    });
    await using collector = new Collector([
      { endpoint: source.url, encoding: "json", compression: "zstd" },
      { endpoint: source.url, encoding: "proto", compression: "gzip" },
    ]);
    await collector.start();
    for (const protocol of protocols) {
      const url = collector.urls[protocol === "grpc" ? "grpc" : protocols[1]];
      for (const compression of compressions) {
        const options = optionsOf(otlpSink, { url, protocol, compression });
        assertEquals(await driver.check!(options, stageOf()), []);
        await using sink = await openSink(driver, options);
        for (const signal of signals) {
          assertEquals(await sink.write([recordOf(signal)]), ["ok"]);
          const sample = otlpSamples[signal];
          assertEquals(arrived.splice(0), [sample, sample]);
        }
      }
    }
  },
);

testOrSkip(
  pythonMissing,
  "otlp splits the SDK's requests of each protocol in the documented pipeline",
  async () => {
    await using router = await HostedRouter.start();
    const [grpc, http] = freePorts(2);
    await router.apply(pageExample("otlp", { 4317: grpc!, 4318: http! }));
    for (const port of [grpc!, http!]) {
      await until(() =>
        Deno.connect({ hostname: "127.0.0.1", port })
          .then((connection) => (connection.close(), true), () => false)
      );
    }
    await sdkExport(
      `proto_grpc=${grpc}`,
      `proto_http=${http}`,
      `json_http=${http}`,
    );
    const lines = () =>
      Deno.readTextFileSync(`${router.folder}/telemetry.jsonl`).trim()
        .split("\n");
    const written = lines();
    assertEquals(written.length, 3 * 6);
    const items = written.map((line) => JSON.parse(line));
    const each = [
      "span pay",
      "log paid",
      "sum orders 9007199254740993",
      "gauge queue 0.5",
      "histogram delay 2",
      "exponential_histogram size 1",
    ];
    assertEquals(
      items.map(({ service, type, name, body, count }, at) =>
        `${service}: ` +
        (type
          ? `${type} ${name} ${
            count ?? /"value":([\d.]+)/.exec(written[at]!)![1]
          }`
          : body
          ? `log ${body}`
          : `span ${name}`)
      ),
      ["proto_grpc", "proto_http", "json_http"].flatMap((service) =>
        each.map((item) => `${service}: ${item}`)
      ),
    );
    for (let at = 0; at < items.length; at += 6) {
      const [span, log] = items.slice(at);
      assertMatch(span.trace_id + span.span_id, /^[\da-f]{48}$/);
      assertEquals(
        [log.trace_id, log.span_id, log.time, span.scope.name],
        [span.trace_id, span.span_id, "2026-01-01T00:00:00.123456789Z", "cart"],
      );
      assertMatch(
        written[at + 1]!,
        /"id":9007199254740993,"raw":{"bytes_value":"AP8="}/,
      );
    }

    // The request is larger than the source's budget of records in flight.
    const logRecords = Array(25_000).fill({});
    const answer = await fetch(`http://127.0.0.1:${http}/v1/logs`, {
      method: "POST",
      headers: json,
      body: JSON.stringify({ resourceLogs: [{ scopeLogs: [{ logRecords }] }] }),
    });
    assertEquals([answer.status, await answer.text()], [200, "{}"]);
    assertEquals(lines().length, 3 * 6 + 25_000);
  },
);
