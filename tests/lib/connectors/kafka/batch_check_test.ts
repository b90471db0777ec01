import { Buffer } from "node:buffer";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import { checkBatches } from "../../../../lib/connectors/kafka/batch_check.ts";
import { batchAt } from "../../../../lib/connectors/kafka/message_format.ts";
import { viewOf } from "../../../../lib/core/records/byte_writer.ts";
import { readToEnd } from "../../../integration/kafka/trial.ts";
import { rejection } from "../../../fixtures/assertions/rejection.ts";
import { Reading } from "../../../fixtures/drivers/direct_stage.ts";
import { payloadsOf } from "../../../fixtures/drivers/open_reader.ts";
import { MockKafka } from "../../../fixtures/mocks/kafka/cluster.ts";
import { MockLog } from "../../../fixtures/mocks/kafka/log.ts";
import { copyOf, idsIn, mirrorOn, sourceOn } from "./mock_stages.ts";

/** Four batches with the offsets 0 to 7. */
function fill(log: MockLog): Buffer[] {
  for (const pair of ["ab", "cd", "ef", "gh"]) log.put(...pair);
  return log.batches;
}

/** Changes a byte of the last message. A second call mends it. */
function flip(batch: Buffer): void {
  batch[batch.length - 2]! ^= 8;
}

Deno.test("checkBatches() passes no batch with a flipped bit, and skips no other one unnoticed", () => {
  const batches = fill(new MockLog()), { length } = batches[1]!;
  for (let bit = 0; bit < 8 * length; bit++) {
    const at = bit >> 3, bytes = Buffer.concat(batches);
    // A wrong epoch changes no message.
    if (at >= batchAt.leaderEpoch && at < batchAt.version) continue;
    bytes[length + at]! ^= 1 << bit % 8;
    const before = checkBatches(viewOf(bytes), 0, 8);
    assert(
      before.kind === "damaged" ||
        before.kind === "intact" && before.end === length,
      `bit ${bit}`,
    );
    if (before.kind === "damaged") continue;
    const found = checkBatches(viewOf(bytes.subarray(length)), 2, 8);
    if (at >= batchAt.version) {
      assertEquals(found, { kind: "damaged", nextOffset: 4 }, `bit ${bit}`);
    } else assert(found.kind !== "intact", `bit ${bit}`);
  }
});

Deno.test("checkBatches() passes over a damaged batch that lies before the position", () => {
  const batches = fill(new MockLog()), { length } = batches[0]!;
  batches[0]!.writeInt32BE(1_000, batchAt.lastOffsetDelta);
  assertEquals(
    checkBatches(viewOf(Buffer.concat(batches).subarray(0, -1)), 2, 8),
    { kind: "intact", start: length, last: 2 * length, end: 3 * length },
  );
  assertEquals(checkBatches(viewOf(batches[0]!), 0, 2), {
    kind: "damaged",
    nextOffset: 2,
  });
});

Deno.test("kafka source skips a damaged batch only behind a gap that stops it", async () => {
  for (const given of [{}, { topic: undefined, topics: ["t"] }]) {
    await using cluster = new MockKafka();
    flip(fill(cluster.create("t")[0])[1]!);
    await using reader = await sourceOn(cluster, given);
    await using reading = new Reading(reader);
    assertEquals(payloadsOf(await reading.take(6)), [..."abefgh"]);
    assertMatch(
      reading.gaps[0]!.what,
      /offsets 2 to 3 in partition 0 .* damaged/,
    );
    assertEquals(reading.gaps.map(({ onGap }) => onGap), ["stop"]);
  }
});

Deno.test("kafka source reads a damaged batch from the intact replica that became its leader", async () => {
  await using cluster = new MockKafka();
  const [log] = cluster.create("t"), batch = fill(log)[0]!;
  flip(batch);
  await using reader = await sourceOn(cluster);
  await using reading = new Reading(reader);
  await reading.until(/damaged/);
  assertMatch(reading.gaps[0]!.wayOut!, /make it the leader/);
  flip(batch);
  log.moveTo(1);
  assertEquals(payloadsOf(await reading.take(8)), [..."abcdefgh"]);
});

Deno.test("kafka source reports no gap for damage on the way", async () => {
  await using cluster = new MockKafka();
  const batch = fill(cluster.create("t")[0])[0]!;
  let fetches = 0;
  cluster.fault = (api) => {
    if (api === "Fetch" && ++fetches <= 2) flip(batch);
    return false;
  };
  await using reader = await sourceOn(cluster);
  const { payloads, gaps } = await readToEnd(reader);
  assertEquals([payloads, gaps], [[..."abcdefgh"], []]);
});

Deno.test("kafka mirror stops at a damaged batch that it reads back, until a replica is intact", async () => {
  await using cluster = new MockKafka();
  const [log] = cluster.create("t"), { changes, copy } = copyOf([1], "large");
  await using mirror = await mirrorOn(cluster);
  await mirror.write(copy);
  const batch = log.batches[0]!, at = batch.indexOf("large");
  const update = [changes.put({ id: 1 }, { unchanged: ["big"] })];
  batch[at]! ^= 1;
  const { message } = await rejection(
    mirror.write(update),
    Code.FailedPrecondition,
  );
  assertMatch(message, /offsets 0 to 0 .* damaged.* Make an intact replica/);
  batch[at]! ^= 1;
  log.moveTo(1);
  await mirror.write(update);
  assertEquals(idsIn(log), [1, 1]);
  assertEquals(JSON.parse(log.values[1]!).big, "large");
});
