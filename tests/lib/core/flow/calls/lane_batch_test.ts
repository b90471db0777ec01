import { assert, assertEquals } from "@std/assert";
import { seededRandom } from "../../../../fixtures/seeded_random.ts";
import {
  firstPositions,
  LaneBatch,
  laneRecordsKept,
  RecordStatus,
} from "../../../../../lib/core/flow/calls/lane_batch.ts";
import type {
  RecordBuffer,
  Records,
} from "../../../../../lib/core/flow/record_buffer.ts";
import { RecordJoin } from "../../../../../proto/record_join.ts";
import { RecordView } from "../../../../../proto/record_view.ts";
import {
  bufferOf,
  recordsOf,
  Releases,
} from "../../../../fixtures/flow/record_buffers.ts";

/** Sequence numbers of the records in a joined batch. */
function sequencesOf(join: RecordJoin): number[] {
  const view = new RecordView().reset(join.batch("")).addBatch();
  return Array.from(
    { length: view.count },
    (_, i) => view.ids.sequenceLows[i]!,
  );
}

Deno.test("LaneBatch returns the buffer, the record and the slot of each position", () => {
  const batch = new LaneBatch();
  const [one, other] = [
    bufferOf(recordsOf(1, 2), 10),
    bufferOf(recordsOf(3), 20),
  ];
  batch.addBuffer(one);
  batch.addRange(Uint32Array.of(1), 0, 1);
  batch.addBuffer(other);
  batch.addRange(Uint32Array.of(0), 0, 1);
  assertEquals(batch.count, 2);
  assertEquals([batch.buffer(0), batch.buffer(1)], [one, other]);
  assertEquals(Array.from(batch.slots.subarray(0, 2)), [11, 20]);
  assertEquals(batch.idsOf(0).sequence(batch.indexes[0]!), 2n);
  assertEquals(batch.statuses[1], RecordStatus.Open);
});

Deno.test("LaneBatch.joinTo() joins records in the order of the positions", () => {
  const batch = new LaneBatch();
  const join = new RecordJoin();
  batch.addBuffer(bufferOf(recordsOf(1, 2, 3, 4)));
  batch.addRange("all", 0, 4);
  batch.addBuffer(bufferOf(recordsOf(5, 6)));
  batch.addRange("all", 0, 2);
  batch.joinTo(join, Uint32Array.of(0, 1, 3, 4, 5));
  assertEquals(sequencesOf(join), [1, 2, 4, 5, 6]);
  batch.joinTo(join, Uint32Array.of(2, 5));
  assertEquals(sequencesOf(join), [3, 6]);
});

Deno.test("LaneBatch.clear() releases the buffers and removes the failures", () => {
  const releases = new Releases();
  const buffer = bufferOf(recordsOf(1), 1, releases);
  const batch = new LaneBatch();
  batch.addBuffer(buffer);
  batch.addBuffer(buffer);
  batch.addRange(Uint32Array.of(0), 0, 1);
  buffer.release();
  batch.fail(0, RecordStatus.Failed, { code: "INTERNAL", message: "broken" });
  batch.firstFailureMs.set(0, 5);
  assertEquals(releases.buffers, []);
  batch.clear();
  assertEquals(releases.buffers, [buffer]);
  assertEquals(
    [batch.count, batch.failures.size, batch.firstFailureMs.size],
    [0, 0, 0],
  );
});

Deno.test("LaneBatch keeps its records when it grows, and is empty when it is reused", () => {
  const batch = new LaneBatch();
  const count = 10_000;
  const buffer = bufferOf(
    recordsOf(...Array.from({ length: count }, (_, i) => i)),
  );
  batch.addBuffer(buffer);
  for (let i = 0; i < count; i++) {
    batch.addRange(Uint32Array.of(i), 0, 1);
    batch.attempts[i] = i % 100;
    batch.statuses[i] = RecordStatus.Done;
  }
  for (let i = 0; i < count; i += 999) {
    assertEquals(batch.indexes[i], i);
    assertEquals(batch.attempts[i], i % 100);
    assertEquals(batch.statuses[i], RecordStatus.Done);
  }
  batch.clear();
  batch.addBuffer(buffer);
  batch.addRange(Uint32Array.of(3), 0, 1);
  assertEquals([batch.attempts[0], batch.statuses[0]], [0, RecordStatus.Open]);
});

Deno.test("LaneBatch.sharedLineage is defined only if all buffers have the same lineage", () => {
  const batch = new LaneBatch();
  assertEquals(batch.sharedLineage, undefined);
  batch.addBuffer(bufferOf(recordsOf(1)));
  batch.addBuffer(bufferOf(recordsOf(2)));
  assertEquals(batch.sharedLineage, 0);
});

Deno.test("firstPositions() counts from 0", () => {
  assertEquals(Array.from(firstPositions(3)), [0, 1, 2]);
  assertEquals(firstPositions(5_000)[4_999], 4_999);
  assertEquals(firstPositions(0).length, 0);
});

Deno.test("LaneBatch.setAll() sets the status of the given positions", () => {
  const batch = new LaneBatch();
  batch.addBuffer(bufferOf(recordsOf(1, 2, 3)));
  batch.addRange("all", 0, 3);
  batch.setAll(Uint32Array.of(0, 2), RecordStatus.Done);
  assertEquals(
    [...batch.statuses.subarray(0, 3)],
    [RecordStatus.Done, RecordStatus.Open, RecordStatus.Done],
  );
});

/** A batch with this number of records, in slots from 1 on. */
function batchOf(count: number): LaneBatch {
  const batch = new LaneBatch();
  addTo(batch, count);
  return batch;
}

function addTo(batch: LaneBatch, count: number): void {
  const buffer = bufferOf(recordsOf(...Array(count).keys()));
  batch.addBuffer(buffer);
  batch.addRange("all", 0, count);
  buffer.release();
}

function collector() {
  const forwarded: number[] = [];
  const parts: Records[] = [];
  return {
    forwarded,
    parts,
    forward: (buffer: RecordBuffer, records: Records) => {
      parts.push(records);
      const { count, ids } = buffer.view;
      const all = records === "all" ? Array(count).keys() : records;
      for (const i of all) forwarded.push(ids.sequenceLows[i]!);
    },
  };
}

Deno.test("LaneBatch.forwardFinished() forwards a complete buffer at once", () => {
  const batch = batchOf(2);
  const { forward, parts, forwarded } = collector();
  batch.setOutputs(0, 0, 1);
  batch.setOutputs(1, 1, 3);
  batch.addOutputs(bufferOf(recordsOf(1, 2, 3)));
  batch.forwardFinished(forward);
  assertEquals(forwarded, [1, 2, 3]);
  assertEquals(parts, ["all"]);
});

Deno.test("LaneBatch forwards or takes out a buffer with one output for each record", () => {
  const batch = batchOf(2);
  const { forward, parts, forwarded } = collector();
  const releases = new Releases();
  batch.setOneOutputEach();
  batch.addOutputs(bufferOf(recordsOf(1, 2), 1, releases));
  batch.forwardFinished(forward);
  batch.forwardFinished(forward);
  assertEquals([forwarded, parts], [[1, 2], ["all"]]);
  batch.clear();
  assertEquals(releases.buffers.length, 1);
  addTo(batch, 2);
  batch.setOneOutputEach();
  batch.addOutputs(bufferOf(recordsOf(1, 2), 1, releases));
  const slots: number[] = [];
  batch.takeUnfinished((slot) => slots.push(slot));
  assertEquals(slots, [1, 2]);
  assertEquals(releases.buffers.length, 2);
  batch.forwardFinished(forward);
  assertEquals(forwarded, [1, 2]);
});

Deno.test("LaneBatch forwards the outputs of the last answer, and releases those that no record uses", () => {
  const releases = new Releases();
  const batch = batchOf(2);
  const { forward, forwarded } = collector();
  // The first answer refuses both records.
  batch.addOutputs(bufferOf(recordsOf(), 1, releases));
  assertEquals(releases.buffers.length, 1);
  batch.forwardFinished(forward);
  batch.setOneOutputEach();
  batch.addOutputs(bufferOf(recordsOf(1, 2), 1, releases));
  batch.forwardFinished(forward);
  assertEquals(forwarded, [1, 2]);
});

Deno.test("LaneBatch.forwardFinished() forwards nothing behind a record that is sent again", () => {
  const releases = new Releases();
  const batch = batchOf(3);
  const { forward, forwarded } = collector();
  batch.setOutputs(0, 0, 1);
  batch.setOutputs(2, 1, 2);
  batch.addOutputs(bufferOf(recordsOf(10, 30), 1, releases));
  batch.forwardFinished(forward);
  assertEquals(forwarded, [10]);
  batch.setOutputs(1, 0, 2);
  batch.addOutputs(bufferOf(recordsOf(20, 21), 1, releases));
  batch.forwardFinished(forward);
  assertEquals(forwarded, [10, 20, 21, 30]);
  assertEquals(releases.buffers.length, 2);
});

Deno.test("LaneBatch releases a buffer of outputs as soon as all its records are forwarded", () => {
  const releases = new Releases();
  const batch = batchOf(3);
  const { forward } = collector();
  batch.setOutputs(1, 0, 1);
  batch.addOutputs(bufferOf(recordsOf(2), 1, releases));
  batch.setOutputs(0, 0, 1);
  batch.addOutputs(bufferOf(recordsOf(1), 1, releases));
  batch.forwardFinished(forward);
  assertEquals(releases.buffers.length, 2);
  batch.setOutputs(2, 0, 1);
  batch.addOutputs(bufferOf(recordsOf(3), 1, releases));
  batch.forwardFinished(forward);
  assertEquals(releases.buffers.length, 3);
  batch.takeUnfinished(() => assert(false, "all records are forwarded"));
  assertEquals(releases.buffers.length, 3);
});

Deno.test("LaneBatch.forwardFinished() skips records without outputs, also after a reuse", () => {
  const batch = batchOf(3);
  const { forward, forwarded } = collector();
  for (let round = 0; round < 2; round++) {
    batch.setOutputs(0, 0, round === 0 ? 1 : 0);
    batch.setOutputs(1, 0, 0);
    batch.setOutputs(2, 1, 2);
    batch.addOutputs(bufferOf(recordsOf(1, 3)));
    batch.forwardFinished(forward);
    batch.clear();
    addTo(batch, 3);
  }
  assertEquals(forwarded, [1, 3, 3]);
});

Deno.test("LaneBatch.takeUnfinished() returns the slots of records and of their outputs", () => {
  const releases = new Releases();
  const batch = batchOf(4);
  batch.setOutputs(1, 0, 2);
  batch.setOutputs(2, 0, 0);
  batch.addOutputs(bufferOf(recordsOf(1, 2, 3), 50, releases));
  const slots: number[] = [];
  batch.takeUnfinished((slot) => slots.push(slot));
  assertEquals(slots, [1, 50, 51, 4]);
  assertEquals(releases.buffers.length, 1);
  assertEquals(batch.count, 0);
});

Deno.test("LaneBatch keeps the order of the positions for any order of answers", () => {
  const seed = 5;
  const random = seededRandom(seed);
  const batch = new LaneBatch();
  for (let round = 0; round < 300; round++) {
    const count = 1 + Math.floor(random() * 20);
    const order = [...Array(count).keys()].sort(() => random() - 0.5);
    const { forward, forwarded } = collector();
    addTo(batch, count);
    const sizes = order.map(() => Math.floor(random() * 3));
    for (let at = 0; at < count;) {
      // An answer for some of the positions, with its outputs in one buffer.
      const answered = order.slice(at, at += 1 + Math.floor(random() * 5));
      const sequences = answered.flatMap((position) =>
        Array.from({ length: sizes[position]! }, (_, n) => position * 10 + n)
      );
      let start = 0;
      for (const position of answered) {
        batch.setOutputs(position, start, start += sizes[position]!);
      }
      batch.addOutputs(bufferOf(recordsOf(...sequences)));
      batch.forwardFinished(forward);
    }
    const expected = sizes.flatMap((size, position) =>
      Array.from({ length: size }, (_, n) => position * 10 + n)
    );
    assertEquals(forwarded, expected, `SEED ${seed}`);
    batch.clear();
  }
});

Deno.test("LaneBatch.failOpen() fails the records without a result", () => {
  const batch = batchOf(3);
  batch.setOutputs(1, 0, 0);
  batch.failOpen(Uint32Array.of(0, 1), { code: "DATA_LOSS", message: "none" });
  assertEquals(
    [...batch.statuses.subarray(0, 3)],
    [RecordStatus.Failed, RecordStatus.Done, RecordStatus.Open],
  );
  assertEquals(batch.refused, 1);
});

Deno.test("LaneBatch.clear() keeps large columns only until a small batch has passed", () => {
  const batch = new LaneBatch(), large = 2 * laneRecordsKept;
  const kept = [large, large / 2, 1].map((count) => {
    batch.addBuffer(bufferOf(recordsOf(1)));
    batch.addRange(new Uint32Array(count), 0, count);
    batch.clear();
    return batch.slots.length;
  });
  assertEquals(kept, [large, large, 0]);
});
