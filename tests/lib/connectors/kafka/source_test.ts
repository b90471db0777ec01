/** The source at the error codes and the habits of real clusters. */
import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import { readToEnd } from "../../../integration/kafka/trial.ts";
import { rejection } from "../../../fixtures/assertions/rejection.ts";
import { Reading } from "../../../fixtures/drivers/direct_stage.ts";
import { payloadsOf } from "../../../fixtures/drivers/open_reader.ts";
import {
  type ApiName,
  MockKafka,
} from "../../../fixtures/mocks/kafka/cluster.ts";
import { MockLog } from "../../../fixtures/mocks/kafka/log.ts";
import { checkSourceOn, sourceOn } from "./mock_stages.ts";

const { Unavailable, FailedPrecondition } = Code;

/** Without a code, the same read succeeds. */
const errors: readonly (readonly [ApiName, string, Code?])[] = [
  ["Metadata", "LEADER_NOT_AVAILABLE", Unavailable],
  ["Metadata", "UNKNOWN_SERVER_ERROR", Unavailable],
  ["Metadata", "TOPIC_AUTHORIZATION_FAILED", FailedPrecondition],
  ["ListOffsets", "OFFSET_NOT_AVAILABLE", Unavailable],
  ["ListOffsets", "FENCED_LEADER_EPOCH", Unavailable],
  ["Fetch", "NOT_LEADER_OR_FOLLOWER", Unavailable],
  ["Fetch", "UNKNOWN_LEADER_EPOCH", Unavailable],
  ["Fetch", "UNKNOWN_TOPIC_OR_PARTITION", Unavailable],
  ["Fetch", "KAFKA_STORAGE_ERROR", Unavailable],
  ["Fetch", "CORRUPT_MESSAGE", Unavailable],
  ["Fetch", "UNSUPPORTED_COMPRESSION_TYPE", FailedPrecondition],
  ["FindCoordinator", "COORDINATOR_NOT_AVAILABLE"],
  ["OffsetFetch", "NOT_COORDINATOR"],
  ["OffsetFetch", "COORDINATOR_LOAD_IN_PROGRESS"],
  ["OffsetFetch", "UNSTABLE_OFFSET_COMMIT"],
  ["OffsetFetch", "GROUP_AUTHORIZATION_FAILED", FailedPrecondition],
];

Deno.test("kafka source neither skips nor repeats after an error code", async () => {
  await Promise.all(errors.map(async ([api, error, code]) => {
    await using cluster = new MockKafka();
    cluster.create("t")[0].put("a", "b", "c");
    cluster.committed.set("t 0", 1);
    const left = cluster.failNext(api, { error });
    await using reader = await sourceOn(cluster, { group: "g" });
    if (code) {
      const { message } = await rejection(readToEnd(reader), code);
      assertMatch(message, new RegExp(error));
    }
    const { payloads, gaps } = await readToEnd(reader);
    assertEquals([payloads, gaps, left], [["b", "c"], [], []], error);
  }));
});

Deno.test("kafka source commits at a coordinator that has moved", async () => {
  await using cluster = new MockKafka();
  cluster.create("t")[0].put("a");
  assertEquals(await checkSourceOn(cluster, { group: "g" }), []);
  {
    await using reader = await sourceOn(cluster, { group: "g" });
    await reader.stored!(0, (await readToEnd(reader)).cursor!);
    cluster.fault = (api) => {
      if (api === "OffsetCommit") cluster.coordinator = 1;
      return false;
    };
  }
  assertEquals([cluster.coordinator, cluster.committed.get("t 0")], [1, 1]);
});

Deno.test("kafka source reads a backlog in tiered storage, also beside another partition", async () => {
  await using cluster = new MockKafka();
  const [remote, local] = cluster.create("t", 2);
  remote.put("old");
  cluster.readMs.set(remote, 3_000);
  cluster.fault = (api) => {
    if (api === "Fetch") local!.put("new");
    return false;
  };
  await using reader = await sourceOn(cluster);
  await using busy = new Reading(reader, undefined, 1);
  await using reading = new Reading(reader);
  const [, records] = await Promise.all([busy.take(3), reading.take(1)]);
  assertEquals(payloadsOf(records), ["old"]);
});

Deno.test("kafka source says that a leader withholds its messages", async () => {
  await using cluster = new MockKafka();
  const [log] = cluster.create("t");
  log.put("a");
  cluster.readMs.set(log, Infinity);
  await using reader = await sourceOn(cluster);
  const { message } = await rejection(readToEnd(reader), Unavailable);
  assertMatch(
    message,
    /has messages from offset 0 on, but its leader sends none/,
  );
});

Deno.test("kafka source takes no former leader for a truncated log", async () => {
  await using cluster = new MockKafka();
  const [log] = cluster.create("t"), former = new MockLog();
  log.put("a");
  former.put("a");
  log.moveTo(1);
  log.put("b");
  await using reader = await sourceOn(cluster);
  const { cursor } = await readToEnd(reader);
  log.put("c");
  cluster.stale.set(0, new Map([["t", [former]]]));
  await rejection(readToEnd(reader, { cursor }), Unavailable);
  const { payloads, gaps } = await readToEnd(reader, { cursor });
  assertEquals([payloads, gaps], [["c"], []]);
});

Deno.test("kafka names the request that a broker before 2.4 lacks", async () => {
  await using cluster = new MockKafka();
  cluster.create("t");
  cluster.apiVersionsMax = 2;
  cluster.lacking.add("Fetch");
  const { message } = await rejection(
    checkSourceOn(cluster),
    FailedPrecondition,
  );
  assertMatch(message, /request Fetch .* Kafka 2.4 or later/);
});
