import { assertEquals } from "@std/assert";
import { Code, ConveyorError } from "../../../../lib/base/errors.ts";
import { Retentions } from "../../../../lib/connectors/kafka/retentions.ts";
import { codeOf } from "../../../../lib/connectors/kafka/wire/errors.ts";
import { rejection } from "../../../fixtures/assertions/rejection.ts";

const nowMs = Date.UTC(2026, 0);
const configs = Object.entries({
  "retention.ms": "3600000",
  "cleanup.policy": "delete",
  "message.timestamp.type": "CreateTime",
}).map(([name, value]) => ({ name, value }));

const told = (errorCode: number) => () =>
  Promise.resolve({
    results: [{ name: "t", errorCode, configs: errorCode ? [] : configs }],
  });
const failed = (code: Code) => () =>
  Promise.reject(new ConveyorError(code, "no answer"));

/** The time with which a message of 1970 is sent. */
async function sentTime(retentions: Retentions, askAny: () => unknown) {
  const messages = { earliestMs: 1, timesMs: [1] };
  const backlog = { topic: { name: "t" }, chunks: [{ records: [0] }] };
  await retentions.renewExpired(
    { askAny } as never,
    [backlog as never],
    messages as never,
    nowMs,
  );
  return messages.timesMs[0];
}

Deno.test("an old message waits until a broker tells the retention", async () => {
  const retentions = new Retentions();
  const unknownTopic = told(codeOf("UNKNOWN_TOPIC_OR_PARTITION"));
  for (const ask of [failed(Code.Unavailable), unknownTopic]) {
    await rejection(sentTime(retentions, ask), Code.Unavailable);
  }
  assertEquals(await sentTime(retentions, told(0)), nowMs);
});

Deno.test("an old message keeps its time if no broker will tell the retention", async () => {
  const denied = told(codeOf("TOPIC_AUTHORIZATION_FAILED"));
  for (const ask of [failed(Code.FailedPrecondition), denied]) {
    assertEquals(await sentTime(new Retentions(), ask), 1);
  }
});
