/** What `apply` checks: the topic, the rights, TLS and passwords. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import {
  kafkaSink,
  kafkaSource,
} from "../../../lib/connectors/kafka/definition.ts";
import { driver as sinkDriver } from "../../../lib/connectors/kafka/sink.ts";
import { driver as sourceDriver } from "../../../lib/connectors/kafka/source.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { optionsOf } from "../../fixtures/drivers/direct_stage.ts";
import { payloadsOf } from "../../fixtures/drivers/open_reader.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { until } from "../../fixtures/time/until.ts";
import { allowOnlyDescribe, Drivers, type Situations, take } from "./trial.ts";

export const checkSituations: Situations = {
  "checks the rights of the login": async (server) => {
    await using drivers = new Drivers(server);
    const topic = "guarded";
    await server.createTopic(topic);
    await allowOnlyDescribe(server, topic);
    const refusal = (check: Promise<unknown>) => check.then(String, String);
    const given = { brokers: [server.address], topic };
    await until(async () =>
      (await refusal(
        sinkDriver.check!(optionsOf(kafkaSink, given), drivers.stage),
      ))
        .includes('lacks the right "Write"')
    );
    assertStringIncludes(
      await refusal(
        sourceDriver.check!(optionsOf(kafkaSource, given), drivers.stage),
      ),
      'lacks the right "Read"',
    );
  },

  "warns of a topic with too few replicas": async (server) => {
    await using drivers = new Drivers(server);
    const check = async (topic: string, needed: string) => {
      await server.createTopic(topic, 1, { "min.insync.replicas": needed });
      const given = { brokers: [server.address], topic };
      return sinkDriver.check!(optionsOf(kafkaSink, given), drivers.stage);
    };
    assertEquals(await check("enough", "1"), []);
    assertStringIncludes(
      String(await check("too-few", "2")),
      "min.insync.replicas=2, but a replication factor of 1",
    );
  },

  "checks the topic, TLS and credentials": async (server) => {
    await using drivers = new Drivers(server);
    await server.createTopic("secured");
    await server.produce("secured", ["v"]);
    const tls = {
      ca: await Deno.readTextFile("tests/fixtures/net/tls/ca.pem"),
    };
    const sasl = { mechanism: "PLAIN", username: "ada", password: "lovelace" };
    const valid = {
      brokers: [server.secureAddress],
      topic: "secured",
      tls,
      sasl,
    };
    const check = (given: object) =>
      sourceDriver.check!(
        optionsOf(kafkaSource, { ...valid, ...given }),
        drivers.stage,
      );
    const dead = `127.0.0.1:${freePort()}`;
    assertEquals(payloadsOf(await take(drivers.reader("secured", valid), 1)), [
      "v",
    ]);
    await check({ sasl: { ...sasl, mechanism: "SCRAM-SHA-512" } });
    await check({ brokers: [dead, server.secureAddress] });
    const noLogin = await rejection(
      check({ sasl: undefined }),
      Code.Unavailable,
    );
    assertStringIncludes(noLogin.message, 'may need "sasl"');
    assertStringIncludes(
      (await rejection(check({ brokers: [dead] }), Code.Unavailable)).message,
      dead,
    );
    for (
      const [says, given] of Object.entries({
        '"nope": it does not exist': { topic: "nope" },
        "Invalid username or password": { sasl: { ...sasl, password: "x" } },
        "invalid credentials": {
          sasl: { ...sasl, mechanism: "SCRAM-SHA-512", password: "x" },
        },
        "the broker offers": { sasl: { ...sasl, mechanism: "SCRAM-SHA-256" } },
        "expects no login": { brokers: [server.address], tls: undefined },
        "TLS handshake failed": { brokers: [server.address] },
        "certificate": { tls: {} },
        "requires TLS": { tls: undefined, sasl: undefined },
      })
    ) {
      assertStringIncludes(
        (await rejection(check(given), Code.FailedPrecondition)).message,
        says,
      );
    }
  },
};
