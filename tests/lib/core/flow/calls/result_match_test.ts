import { assert, assertEquals } from "@std/assert";
import { seededRandom } from "../../../../fixtures/seeded_random.ts";
import {
  firstPositions,
  LaneBatch,
} from "../../../../../lib/core/flow/calls/lane_batch.ts";
import {
  areIdsOf,
  ResultMatch,
} from "../../../../../lib/core/flow/calls/result_match.ts";
import { TransformStatus } from "../../../../../proto/messages/transform.ts";
import type { RecordIds } from "../../../../../proto/record_ids.ts";
import { TransformResultView } from "../../../../../proto/transform_result_view.ts";
import { WireError } from "../../../../../proto/wire.ts";
import { WriteResultView } from "../../../../../proto/write_result_view.ts";
import {
  bufferOf,
  recordsOf,
  viewOf,
} from "../../../../fixtures/flow/record_buffers.ts";
import { order } from "../../../../fixtures/flow/world_source.ts";
import {
  type Fields,
  processResponseMessage,
  writeResponseMessage,
} from "../../../../fixtures/wire/record_messages.ts";

function batchOf(...sequences: readonly (number | bigint)[]): LaneBatch {
  const batch = new LaneBatch();
  batch.addBuffer(bufferOf(recordsOf(...sequences)));
  batch.addRange("all", 0, sequences.length);
  return batch;
}

function matched(
  batch: LaneBatch,
  sent: Uint32Array,
  ...results: readonly (number | bigint)[]
): number[] {
  const match = new ResultMatch();
  const { ids } = viewOf(recordsOf(...results));
  match.match({ ids, tags: [], outcome: () => "alike" }, batch, sent);
  return Array.from(match.positions.subarray(0, results.length));
}

Deno.test("ResultMatch finds the records of results in any order", () => {
  const batch = batchOf(5, 6, 7);
  const sent = firstPositions(3);
  assertEquals(matched(batch, sent, 5, 6, 7), [0, 1, 2]);
  assertEquals(matched(batch, sent, 7, 5, 6), [2, 0, 1]);
  assertEquals(matched(batch, sent, 5, 7, 6), [0, 2, 1]);
});

Deno.test("ResultMatch marks results for records that were not sent or have a result", () => {
  const batch = batchOf(5, 6, 7);
  assertEquals(matched(batch, Uint32Array.of(0, 2), 5, 6, 7, 9), [
    0,
    -1,
    2,
    -1,
  ]);
  assertEquals(matched(batch, firstPositions(3), 5, 5), [0, -1]);
});

Deno.test("ResultMatch gives alike results to the records with their id", () => {
  const batch = batchOf(5, 6, 5);
  assertEquals(matched(batch, firstPositions(3), 6, 5, 5), [1, 0, 2]);
});

Deno.test("ResultMatch compares ids over the whole range of uint64", () => {
  const batch = batchOf(2n ** 32n + 1n, 1n, 2n ** 64n - 1n);
  assertEquals(
    matched(batch, firstPositions(3), 1n, 2n ** 64n - 1n, 2n ** 32n + 1n),
    [1, 2, 0],
  );
});

/** True if `ids` are those of `records`, sent from two buffers. */
function areSent(ids: RecordIds | undefined): boolean {
  const batch = new LaneBatch();
  const middle = Math.ceil(records.length / 2);
  for (const part of [records.slice(0, middle), records.slice(middle)]) {
    batch.addBuffer(bufferOf(part));
    batch.addRange("all", 0, part.length);
  }
  return areIdsOf(ids, batch, firstPositions(batch.count));
}

/** As `areSent`. A malformed answer counts as another one. */
function readsSent(read: () => RecordIds | undefined): boolean {
  try {
    return areSent(read());
  } catch (error) {
    assert(error instanceof WireError);
    return false;
  }
}

const records = [1, 2, 300, 2 ** 40, 5].map((sequence, i) =>
  order(sequence, { partition: i * 70, sourceId: i === 3 ? "other" : "orders" })
);

/** The original bytes, and variants with one changed byte or a shorter end. */
function* variants(bytes: Uint8Array): Generator<Uint8Array> {
  const random = seededRandom(5);
  yield bytes;
  for (let end = 0; end < bytes.length; end++) yield bytes.slice(0, end);
  for (let at = 0; at < bytes.length; at++) {
    const changed = bytes.slice();
    changed[at] = Math.floor(random() * 256);
    yield changed;
  }
}

Deno.test("areIdsOf() is false if any part of an id differs, or the number of ids", () => {
  assert(areSent(viewOf(records).ids));
  for (const [n, { id }] of records.entries()) {
    for (
      const part of [
        { sourceId: "x" },
        { partition: 1 },
        { sequenceNumber: 2 ** 41 },
      ]
    ) {
      const other = records.with(n, { id: { ...id as Fields, ...part } });
      assert(!areSent(viewOf(other).ids));
    }
  }
  assert(!areSent(viewOf(records.slice(0, -1)).ids));
  assert(!areSent(viewOf([...records, ...records]).ids));
});

Deno.test("WriteResultView.idsIfAllWritten() agrees with the results, or returns nothing", () => {
  let known = 0;
  for (const status of [0, 1, 4, 200]) {
    const bytes = writeResponseMessage.encode({
      batchId: status === 4 ? "b" : "",
      status,
      results: records.map(({ id }) => ({ recordId: id, success: true })),
    });
    for (const variant of variants(bytes)) {
      const view = new WriteResultView().reset(variant);
      if (!readsSent(() => view.idsIfAllWritten())) continue;
      known++;
      const { results, ...said } = writeResponseMessage.decode(variant);
      assertEquals(said.status, view.status);
      assertEquals(
        (results as Fields[]).map(({ recordId, ...rest }) => [
          (recordId as Fields).sequenceNumber,
          rest,
        ]),
        records.map(({ id }) => [
          BigInt((id as { sequenceNumber: number }).sequenceNumber),
          { success: true, error: "", retryable: false, notTried: false },
        ]),
      );
    }
  }
  assert(known >= 3, `${known}`);
});

Deno.test("TransformResultView.idsIfOneOutputEach() returns the same outputs as a full read, or none", () => {
  const bytes = processResponseMessage.encode({
    batchId: "b",
    results: records.map((record, i) => ({
      originalId: record.id,
      status: i % 2 === 0 ? TransformStatus.Success : TransformStatus.Split,
      outputRecords: [{ ...record, metadata: { a: `${i}` } }],
    })),
  });
  let same = 0;
  for (const variant of variants(bytes)) {
    const view = new TransformResultView().reset(variant);
    if (!readsSent(() => view.idsIfOneOutputEach())) continue;
    same++;
    const whole = new TransformResultView().reset(variant).addResponse();
    assertEquals(whole.count, records.length);
    const { outputs } = view;
    assertEquals(outputs.count, whole.outputs.count);
    for (let i = 0; i < outputs.count; i++) {
      assertEquals(
        [outputs.starts[i], outputs.ends[i], outputs.ids.sequence(i)],
        [
          whole.outputs.starts[i],
          whole.outputs.ends[i],
          whole.outputs.ids.sequence(i),
        ],
      );
      assertEquals(whole.outputsStart(i), i);
      assert(
        whole.statuses[i] === TransformStatus.Success ||
          whole.statuses[i] === TransformStatus.Split,
      );
    }
  }
  assert(same > bytes.length / 8, `${same} of ${bytes.length}`);
});

Deno.test("TransformResultView.idsIfOneOutputEach() refuses answers with missing or extra results, errors or splits", () => {
  const results = records.map((record) => ({
    originalId: record.id,
    status: 1,
    outputRecords: [record],
  }));
  const [first, ...rest] = results;
  const isPlain = (results: readonly Fields[]): boolean =>
    areSent(
      new TransformResultView().reset(
        processResponseMessage.encode({ results }),
      )
        .idsIfOneOutputEach(),
    );
  assert(isPlain(results));
  for (
    const other of [
      rest,
      [...results, first!],
      [...rest, first!],
      [{ ...first, status: 3 }, ...rest],
      [{ ...first, errorMessage: "x" }, ...rest],
      [{ ...first, outputRecords: [] }, ...rest],
      [{ ...first, outputRecords: records.slice(0, 2) }, ...rest],
    ]
  ) assertEquals(isPlain(other), false);
});
