/** `otlp` between the Python SDK and a server in Python. */
import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { otlpSink } from "../../../lib/connectors/otlp/definition.ts";
import { driver as sinkDriver } from "../../../lib/connectors/otlp/sink.ts";
import type { Record } from "../../../proto/messages/common.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  bytesOf,
  openSink,
  optionsOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  python,
  pythonMissing,
  PythonServer,
} from "../../fixtures/servers/python_server.ts";
import { listening } from "./listening.ts";

async function exported(port: number, ...names: string[]): Promise<void> {
  const { stdout, stderr } = await new Deno.Command(python, {
    args: [
      `${import.meta.dirname}/exporter.py`,
      `127.0.0.1:${port}`,
      ...names,
    ],
  }).output();
  assertEquals(textOf(stdout), "SUCCESS\n", textOf(stderr));
}

testOrSkip(
  pythonMissing,
  "otlp passes the SDK's requests on, and reads the server's answers",
  async () => {
    const records: Record[] = [];
    await using source = await listening({}, ([record]) => {
      records.push(record as Record);
      return Promise.resolve([]);
    });
    for (
      const names of [["a", "old"], ["x".repeat(10_000)], ["b"], ["metrics"]]
    ) {
      await exported(source.port, ...names);
    }
    const metrics = records.pop()!;
    assertEquals(
      [metrics.recordType, metrics.metadata],
      ["otlp.metrics", {
        items: "3",
      }],
    );
    await using server = new PythonServer("otlp_server.py");
    await server.restart();
    await using sink = await openSink(
      sinkDriver,
      optionsOf(otlpSink, { url: server.url }),
    );
    const malformed = { recordType: "otlp.traces", payload: bytesOf("no") };
    assertMatch(
      (await sink.write(["no type", malformed, ...records])).join(),
      /record type.*Cannot read.*rejected 1 of 2 items: too old.*larger than max.*,ok$/,
    );
    assertEquals(Deno.readTextFileSync(`${server.folder}/spans`), "a\nb\n");
    await rejection(sink.write([metrics]), Code.Aborted);
  },
);

testOrSkip(
  pythonMissing,
  "otlp forwards requests, and waits for its server",
  async () => {
    await using server = new PythonServer("otlp_server.py");
    await using router = await EmbeddedRouter.start();
    const port = freePort();
    await router.apply(`id: telemetry
enabled: true
stages:
  - { id: receive, connector: { otlp: { listen: "127.0.0.1:${port}" } } }
  - { id: forward, connector: { otlp: { url: "${server.url}" } } }
edges: [receive -> forward]`);
    const answered = exported(port, "a", "b");
    await until(async () =>
      /Cannot export/.test(
        (await router.stage("telemetry", "forward"))?.trouble ?? "",
      )
    );
    await server.restart();
    await answered;
    assertEquals(Deno.readTextFileSync(`${server.folder}/spans`), "a\nb\n");
  },
);
