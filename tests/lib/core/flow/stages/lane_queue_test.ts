import { assert, assertEquals } from "@std/assert";
import { seededRandom } from "../../../../fixtures/seeded_random.ts";
import { LaneBatch } from "../../../../../lib/core/flow/calls/lane_batch.ts";
import {
  byLane,
  LaneQueue,
} from "../../../../../lib/core/flow/stages/lane_queue.ts";
import {
  bufferOf,
  recordsOf,
  Releases,
} from "../../../../fixtures/flow/record_buffers.ts";

const encoder = new TextEncoder();
const bounds = { recordsMax: 3, recordsDue: 3, bytesMax: 1_000, lingerMs: 5 };

function taken(queue: LaneQueue, recordsMax = 100): number[] {
  const batch = new LaneBatch();
  queue.take(batch, recordsMax);
  const sequences = Array.from(
    { length: batch.count },
    (_, position) =>
      Number(batch.idsOf(position).sequence(batch.indexes[position]!)),
  );
  batch.clear();
  return sequences;
}

Deno.test("LaneQueue.dueInMs() depends on the number of records, their bytes and the oldest record", () => {
  const queue = new LaneQueue(bounds);
  assertEquals(queue.dueInMs(0), Infinity);
  queue.add(bufferOf(recordsOf(1)), "all", 10);
  assertEquals(queue.dueInMs(10), 5);
  queue.add(bufferOf(recordsOf(2)), "all", 13);
  assertEquals(queue.dueInMs(13), 2);
  assertEquals(queue.dueInMs(15), 0);
  queue.add(bufferOf(recordsOf(3)), "all", 13);
  assertEquals(queue.dueInMs(13), 0);
  const large = new LaneQueue({ ...bounds, bytesMax: 30 });
  large.add(bufferOf(recordsOf(1, 2)), "all", 0);
  assertEquals(large.dueInMs(0), 0);
});

Deno.test("LaneQueue.take() returns records first in, first out, up to the limits of a batch", () => {
  const queue = new LaneQueue(bounds);
  queue.add(bufferOf(recordsOf(1, 2, 3, 4)), Uint32Array.of(0, 2, 3), 0);
  queue.add(bufferOf(recordsOf(5, 6)), "all", 0);
  assertEquals(queue.count, 5);
  assertEquals(taken(queue, 2), [1, 3]);
  assertEquals(taken(queue), [4, 5, 6]);
  assertEquals([queue.count, queue.bytes], [0, 0]);
  assertEquals(taken(queue), []);
});

Deno.test("LaneQueue.take() returns more records than were needed to start a batch", () => {
  const queue = new LaneQueue({ ...bounds, recordsDue: 2 });
  queue.add(bufferOf(recordsOf(1)), "all", 0);
  assertEquals(queue.dueInMs(0), 5);
  queue.add(bufferOf(recordsOf(2, 3, 4)), "all", 0);
  assertEquals(queue.dueInMs(0), 0);
  assertEquals(taken(queue), [1, 2, 3]);
});

Deno.test("LaneQueue.take() returns at least one record, whatever its size", () => {
  const queue = new LaneQueue({ ...bounds, bytesMax: 5 });
  queue.add(bufferOf(recordsOf(1, 2)), "all", 0);
  // A batch has only one record here, even if the next one is in another buffer.
  queue.add(bufferOf(recordsOf(3)), "all", 0);
  for (const sequence of [1, 2, 3]) assertEquals(taken(queue), [sequence]);
});

Deno.test("LaneQueue.putBack() queues records before all others", () => {
  const queue = new LaneQueue(bounds);
  queue.add(bufferOf(recordsOf(7, 8)), "all", 0);
  queue.putBack(bufferOf(recordsOf(1, 2, 3)), Uint32Array.of(1, 2), 0);
  assertEquals(taken(queue), [2, 3, 7]);
});

Deno.test("LaneQueue.clear() returns only the queued records", () => {
  const queue = new LaneQueue(bounds);
  queue.add(bufferOf(recordsOf(1, 2, 3, 4, 5)), "all", 0);
  taken(queue);
  const gone: number[] = [];
  queue.clear((_, records) => gone.push(...records));
  assertEquals(gone, [3, 4]);
  assertEquals([queue.count, queue.bytes, queue.dueInMs(9)], [0, 0, Infinity]);
});

Deno.test("LaneQueue keeps order, counts and buffers for any order of calls", () => {
  const seed = 11;
  const random = seededRandom(seed);
  const releases = new Releases();
  const queue = new LaneQueue({
    recordsMax: 7,
    recordsDue: 7,
    bytesMax: 120,
    lingerMs: 0,
  });
  const expected: number[] = [];
  let next = 0;
  let buffers = 0;
  for (let step = 0; step < 3_000; step++) {
    if (random() < 0.5) {
      const size = 1 + Math.floor(random() * 9);
      const sequences = Array.from({ length: size }, () => ++next);
      const buffer = bufferOf(recordsOf(...sequences), 1, releases);
      buffers++;
      queue.add(buffer, "all", step);
      buffer.release();
      expected.push(...sequences);
    } else {
      const batch = taken(queue, 1 + Math.floor(random() * 10));
      assert(batch.length > 0 || expected.length === 0, `SEED ${seed}`);
      assertEquals(batch, expected.splice(0, batch.length), `SEED ${seed}`);
    }
    assertEquals(queue.count, expected.length, `SEED ${seed}`);
  }
  while (queue.count > 0) taken(queue);
  assertEquals(queue.bytes, 0);
  assertEquals(releases.buffers.length, buffers);
});

Deno.test("byLane() gives each record to one lane, in order, and equal keys to the same lane", () => {
  const count = 1_000;
  const buffer = bufferOf(Array.from({ length: count }, (_, i) => ({
    ...recordsOf(i)[0],
    key: encoder.encode(`key ${i % 50}`),
  })));
  const laneOfKey = new Map<number, number>();
  const seen: number[] = [];
  const lanes = new Set<number>();
  byLane(buffer, "all", 8, (i) => buffer.orderHash(i) % 8, (lane, records) => {
    lanes.add(lane);
    assert(records !== "all");
    assert(records.every((i, n) => n === 0 || i > records[n - 1]!));
    for (const i of records) {
      seen.push(i);
      assertEquals(laneOfKey.get(i % 50) ?? lane, lane);
      laneOfKey.set(i % 50, lane);
    }
  });
  assertEquals(seen.sort((a, b) => a - b), [...Array(count).keys()]);
  assertEquals(lanes.size, 8);
});

Deno.test("byLane() distributes only the given records", () => {
  const seen: unknown[] = [];
  byLane(
    bufferOf(recordsOf(1, 2, 3, 4)),
    Uint32Array.of(1, 3),
    4,
    (i) => i,
    (_, records) => seen.push(...records),
  );
  assertEquals(seen.sort(), [1, 3]);
});

Deno.test("byLane() leaves records whole if one lane gets them all", () => {
  const buffer = bufferOf(recordsOf(1, 2, 3));
  for (const records of ["all", Uint32Array.of(0, 2)] as const) {
    const seen: unknown[] = [];
    byLane(buffer, records, 4, () => 2, (...piece) => seen.push(piece));
    assertEquals(seen, [[2, records]]);
  }
});
