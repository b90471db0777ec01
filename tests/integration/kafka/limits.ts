/** What a broker holds against one login: its connections, a quota, and the right of an idempotent producer. */
import {
  AclOperations,
  AclPermissionTypes,
  ResourcePatternTypes,
  ResourceTypes,
} from "@platformatic/kafka";
import { assertEquals, assertLessOrEqual, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { kafkaSink } from "../../../lib/connectors/kafka/definition.ts";
import { driver } from "../../../lib/connectors/kafka/sink.ts";
import { brokerConnectionsMax } from "../../../lib/connectors/shared/connection/limits.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { optionsOf, stageOf } from "../../fixtures/drivers/direct_stage.ts";
import { until } from "../../fixtures/time/until.ts";
import { readerOf, readToEnd, sinkOf, type Situations } from "./trial.ts";

const login = {
  tls: { ca: Deno.readTextFileSync("tests/fixtures/net/tls/ca.pem") },
  sasl: { mechanism: "PLAIN", username: "ada", password: "lovelace" },
};

export const limitSituations: Situations = {
  "many sinks share a few connections": async (server) => {
    const topic = "shared", count = 2 * brokerConnectionsMax;
    await server.createTopic(topic);
    await using stack = new AsyncDisposableStack();
    const sinks = [];
    while (sinks.length < count) {
      const given = { brokers: [server.proxiedAddress], topic };
      sinks.push(stack.use(await sinkOf(server, given)));
    }
    const { accepted } = server.proxy;
    await Promise.all(sinks.map((sink, n) => sink.write([`${n}`])));
    assertLessOrEqual(server.proxy.accepted - accepted, brokerConnectionsMax);
    await using reader = await readerOf(server, { topic });
    assertEquals(new Set((await readToEnd(reader)).payloads).size, count);
  },

  "sends nothing while a quota is used up, and says so": async (server) => {
    const topic = "throttled", key = "producer_byte_rate";
    await server.createTopic(topic);
    const entities = [{ entityType: "user", entityName: "ada" } as const];
    await server.admin.alterClientQuotas({
      entries: [{ entities, ops: [{ key, value: 1_000, remove: false }] }],
    });
    await using sink = await sinkOf(server, {
      brokers: [server.secureAddress],
      topic,
      ...login,
    });
    const large = "x".repeat(200_000);
    let written = 0;
    await until(() =>
      sink.write([large]).then(() => (written++, false), () => true)
    );
    const { message } = await rejection(sink.write(["late"]), Code.Unavailable);
    assertMatch(message, /throttles the sink for another \d+ s/);
    await server.admin.alterClientQuotas({
      entries: [{ entities, ops: [{ key, remove: true }] }],
    });
    await using reader = await readerOf(server, { topic });
    assertEquals((await readToEnd(reader)).payloads.length, written);
  },

  "checks the right of an idempotent producer": async (server) => {
    // Since Kafka 2.8, the right to write any topic is enough.
    const acls = ([
      [
        ResourceTypes.CLUSTER,
        "kafka-cluster",
        AclOperations.IDEMPOTENT_WRITE,
      ],
      [ResourceTypes.TOPIC, "*", AclOperations.WRITE],
    ] as const)
      .map(([resourceType, resourceName, operation]) => ({
        resourceType,
        resourceName,
        operation,
        resourcePatternType: ResourcePatternTypes.LITERAL,
        principal: "User:ada",
        host: "*",
        permissionType: AclPermissionTypes.DENY,
      }));
    const creations = acls.flatMap((acl) => [
      {
        ...acl,
        principal: "User:*",
        operation: AclOperations.ALL,
        permissionType: AclPermissionTypes.ALLOW,
      },
      acl,
    ]);
    const given = {
      brokers: [server.secureAddress],
      topic: "{{text}}",
      ...login,
    };
    const check = () =>
      driver.check!(optionsOf(kafkaSink, given), stageOf()).then(
        String,
        String,
      );
    await server.admin.createAcls({ creations });
    await until(async () => (await check()).includes('"IdempotentWrite"'));
    await server.admin.deleteAcls({ filters: acls });
    await server.admin.deleteAcls({ filters: creations });
    await until(async () => await check() === "");
  },
};
