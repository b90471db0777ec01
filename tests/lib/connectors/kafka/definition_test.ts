import { assertEquals, assertStringIncludes } from "@std/assert";
import {
  kafkaSink,
  kafkaSource,
} from "../../../../lib/connectors/kafka/definition.ts";
import { readsTopic } from "../../../../lib/connectors/kafka/topic_names.ts";
import type { Spec } from "../../../../lib/connectors/shared/contract/definition.ts";
import { Faults } from "../../../../lib/core/topology/faults.ts";

const oauth = {
  token_url: "http://127.0.0.1:1",
  client_id: "a",
  client_secret: "b",
};
const msk_iam = { region: "r", access_key_id: "a", secret_access_key: "b" };

Deno.test("kafka refuses options that do not fit together", () => {
  const cases: [Spec, object, string][] = [
    [kafkaSource, { topic: undefined }, 'either "topic" or "topics"'],
    [kafkaSource, { topics: ["a"] }, 'either "topic" or "topics"'],
    [kafkaSource, { topic: undefined, topics: ["^a.+"] }, "a pattern such as"],
    [kafkaSource, { exclude: ["a"] }, 'needs "topics"'],
    [kafkaSource, { oauth, msk_iam }, "at most one login"],
    [kafkaSource, { msk_iam }, 'needs "tls"'],
    [kafkaSink, { oauth, oauth_extensions: { auth: "x" } }, 'found "auth"'],
    [kafkaSink, { topic: "{{kind}}" }, 'found "{{kind}}"'],
    [kafkaSink, { tls: {}, verify_hostname: false }, 'needs "ca"'],
    [kafkaSink, { mirror: true, idempotent: false }, "a mirror does not use"],
    [kafkaSink, { topic: 7 }, "found 7"],
    [kafkaSink, { topic: "{{key}}", mirror: true }, "only placeholders"],
    [
      kafkaSink,
      { topic: "{{key}}", registry: { url: oauth.token_url } },
      '"subject"',
    ],
    [
      kafkaSink,
      { mirror: true, deletes: "tombstone" },
      "a mirror does not use",
    ],
    [kafkaSink, { timestamp: "later" }, "must be event_time, now"],
  ];
  for (const [spec, given, says] of cases) {
    const faults = new Faults();
    spec.options.read(
      { brokers: ["127.0.0.1:1"], topic: "t", ...given },
      "o",
      faults,
    );
    assertStringIncludes(faults.list()[0]?.description ?? "", says);
  }
});

Deno.test("kafka refuses options that do not fit a mirror, or need one", () => {
  for (
    const [given, words] of [
      [{}, 'must have "topic"'],
      [{ topic: "a", envelope: "debezium" }, "needs mirror: true"],
      [{ mirror: true, key: "json.id" }, "which a mirror does not use"],
      [{ mirror: true, topic: "{{date}}" }, "the only placeholders are"],
    ] as const
  ) {
    const faults = new Faults();
    kafkaSink.options.read({ brokers: ["127.0.0.1:1"], ...given }, "", faults);
    assertStringIncludes(faults.list()[0]!.description, words);
  }
});

Deno.test("readsTopic() takes only * as a wildcard", () => {
  const names = ["a", "aa", "a.b", "aXb", "a.b.a"];
  const matching = (pattern: string) =>
    names.filter((name) => readsTopic({ topic: "", topics: [pattern] }, name));
  assertEquals(matching("a.b"), ["a.b"]);
  assertEquals(matching("a*a"), ["aa", "a.b.a"]);
  assertEquals(matching("*.*.*"), ["a.b.a"]);
  assertEquals(matching("*"), names);
});
