/** Avro through a router, in the other connectors of messages. The recipe of the manual has Kafka. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { DeadLetterClient } from "../../../clients/dead_letter_client.ts";
import { textOf } from "../../fixtures/drivers/direct_stage.ts";
import { schemaSamples } from "../../fixtures/formats/schema_samples.ts";
import { MockRegistry } from "../../fixtures/mocks/mock_registry.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";
import { redisMissing, RedisServer } from "../../fixtures/servers/redis.ts";

testOrSkip(
  natsMissing ?? redisMissing,
  "nats, redis and http carry Avro, and records wait for the registry",
  async () => {
    await using nats = await NatsServer.start();
    await using redis = await RedisServer.start();
    await using mock = new MockRegistry();
    await using router = await HostedRouter.start();
    await nats.use(({ manager }) =>
      manager.streams.add({ name: "orders", subjects: ["orders.>"] })
    );
    const { choice: value_schema, payloads } = schemaSamples.avro;
    const registry = { url: mock.url }, servers = [`127.0.0.1:${nats.port}`];
    const stream = {
      url: `redis://127.0.0.1:${redis.port}`,
      stream: "orders",
      registry,
    };
    const listen = `127.0.0.1:${freePort()}`;
    const lines = [
      [
        { file: { path: "in.jsonl" } },
        {
          nats: {
            servers,
            subject: "orders",
            subject_suffix: "json.kind",
            registry,
            value_schema,
          },
        },
      ],
      [
        { nats: { servers, stream: "orders", registry } },
        { redis: { ...stream, value_schema } },
      ],
      [
        { redis: stream },
        { http: { url: `http://${listen}`, registry, value_schema } },
      ],
      [
        { http: { listen, format: "raw", registry } },
        { file: { path: "out.jsonl" } },
      ],
    ];
    const text = `${payloads.join("\n")}\n`;
    Deno.writeTextFileSync(`${router.folder}/in.jsonl`, text);
    await redis.use((client) =>
      client.xadd("orders", "*", "payload", "not Avro")
    );
    mock.intercept = () => new Response("restarting", { status: 503 });
    const warnings = await router.apply(
      lines.map((stages, n) =>
        JSON.stringify({
          id: `p${n}`,
          enabled: true,
          stages: stages.map((connector, at) => ({ id: `s${at}`, connector })),
          edges: ["s0 -> s1"],
        })
      ).join("\n---\n"),
    );
    assertStringIncludes(warnings, "Cannot use the schema registry");
    const waits = (id: string) =>
      until(async () =>
        (await router.ctl("status", id)).stdout.includes("503: restarting")
      );
    await waits("p0");
    const { intercept } = mock;
    // Only the source of p1 asks for an id without a subject.
    mock.intercept = (request) =>
      /\/ids\/\d+$/.test(request.url) ? intercept(request) : undefined;
    await waits("p1");
    mock.intercept = () => undefined;
    await until(async () =>
      await Deno.readTextFile(`${router.folder}/out.jsonl`).catch(() => "") ===
      text
    );
    await using client = await DeadLetterClient.connect(router.url);
    const letters = await Array.fromAsync(client.list({}));
    assertEquals(letters.map(({ record }) => textOf(record!.payload)), [
      "not Avro",
    ]);
    assertStringIncludes(letters[0]!.errorMessage, "Cannot decode the value");
  },
);
