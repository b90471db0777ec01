/**
 * The work of the router itself: source -> transform -> sink in one process, with ports that answer at once
 * with prepared bytes. So it measures only the router: reading records, deduplication, routing, batching,
 * building requests, reading results, acks and offsets.
 */
import { systemClock } from "../../../lib/base/clock.ts";
import { systemRandom } from "../../../lib/base/random.ts";
import { systemScheduler } from "../../../lib/base/scheduler.ts";
import {
  firstPositions,
  LaneBatch,
} from "../../../lib/core/flow/calls/lane_batch.ts";
import { areIdsOf } from "../../../lib/core/flow/calls/result_match.ts";
import { Flow } from "../../../lib/core/flow/front/flow.ts";
import { RecordBuffer } from "../../../lib/core/flow/record_buffer.ts";
import { RecordJoin } from "../../../proto/record_join.ts";
import { RecordView } from "../../../proto/record_view.ts";
import { TransformResultView } from "../../../proto/transform_result_view.ts";
import { WriteResultView } from "../../../proto/write_result_view.ts";
import { edge, stage, validPipeline } from "../../fixtures/flow/pipelines.ts";
import {
  processResponseMessage,
  recordBatchMessage,
  writeResponseMessage,
} from "../../fixtures/wire/record_messages.ts";

const batchRecords = 500;
const batches = 100;
/** The number of records in one run. */
export const ownWorkRecords = batches * batchRecords;
/** The maximum of batches in flight. */
const batchesAtOnce = 16;
const payload = new Uint8Array(180).fill(120);

const pipeline = validPipeline({
  stages: [
    stage("orders-eu-west-1", "source"),
    stage("enrich", "transform"),
    stage("archive", "sink"),
  ],
  edges: [edge("orders-eu-west-1", "enrich"), edge("enrich", "archive")],
});

function recordsOf(batch: number) {
  return Array.from({ length: batchRecords }, (_, i) => ({
    id: {
      sourceId: "orders-eu-west-1",
      partition: i % 8,
      sequenceNumber: 1_000_000 + batch * batchRecords + i,
    },
    recordType: "order.created",
    payload,
    metadata: { region: "eu-west-1" },
  }));
}

/** The messages of the source. Those of the services answer them. */
export const sources: Uint8Array[] = [];
const transformed: Uint8Array[] = [];
const written: Uint8Array[] = [];
for (let batch = 0; batch < batches; batch++) {
  const records = recordsOf(batch);
  sources.push(recordBatchMessage.encode({ batchId: `${batch}`, records }));
  transformed.push(processResponseMessage.encode({
    results: records.map((record) => ({
      originalId: record.id,
      status: 1,
      outputRecords: [record],
    })),
  }));
  written.push(writeResponseMessage.encode({
    status: 1,
    results: records.map(({ id }) => ({ recordId: id, success: true })),
  }));
}
/** The size of one record in them. */
export const ownWorkRecordBytes = Math.round(sources[0]!.length / batchRecords);

/** Sends all batches through a new flow. Resolves when every record is acked. */
export async function doOwnWork(): Promise<void> {
  let transforms = 0;
  let writes = 0;
  let acked = 0;
  let goOn: () => void = () => {};
  const flow = new Flow(
    {
      clock: systemClock,
      scheduler: systemScheduler,
      random: systemRandom,
      services: {
        // deno-lint-ignore no-explicit-any
        pick: ({ kind }): any => kind === "transform" ? transform : sink,
        source: () => undefined,
      },
      deadLetters: { put: ({ length }) => Promise.resolve(length) },
      // The answers of the ports are used again, so nothing is released.
      release: () => {},
      offsets: { committed: () => undefined, commit: () => Promise.resolve() },
    },
    { creditWindowRecords: 1_000_000 },
  );
  const transform = {
    id: "t",
    port: { call: () => Promise.resolve(transformed[transforms++]!) },
  };
  const sink = {
    id: "s",
    port: {
      call: () => Promise.resolve(written[writes++]!),
    },
  };
  flow.setPipeline(pipeline);
  const session = flow.openSource({
    acked: ({ freshCount }) => {
      acked += freshCount;
      goOn();
    },
    granted: () => {},
    pressed: () => {},
    readable: () => {},
  });
  for (let batch = 0; batch < batches + batchesAtOnce; batch++) {
    while (acked < (batch - batchesAtOnce + 1) * batchRecords) {
      await new Promise<void>((resolve) => goOn = resolve);
    }
    if (batch < batches) session.accept(sources[batch]!);
    // Each batch gets its own turn, as on a stream.
    await Promise.resolve();
  }
  await flow.close();
}

/** The parts that can be measured alone. The rest of the total is the flow. */
export function partsOfOwnWork(): readonly (readonly [
  name: string,
  run: () => void,
])[] {
  const source = new RecordView();
  const transform = new TransformResultView();
  const write = new WriteResultView();
  const join = new RecordJoin();
  const joinOf = (view: RecordView): void => {
    join.clear();
    join.addAll(view).writeRequest("archive", "b");
  };
  const sourceViews = sources.map((bytes) =>
    new RecordView().reset(bytes).addBatch()
  );
  const laneBatches = sourceViews.map((view) => {
    const batch = new LaneBatch();
    const slots = new Uint32Array(view.count);
    const owner = { bufferReleased: () => {} };
    batch.addBuffer(new RecordBuffer(owner, view, slots, 0));
    batch.addRange("all", 0, view.count);
    return batch;
  });
  const sent = firstPositions(batchRecords);
  const outputViews = transformed.map((bytes) =>
    new TransformResultView().reset(bytes).addResponse().outputs
  );
  return [
    ["walk over the source's batch", () => {
      for (const bytes of sources) source.reset(bytes).addBatch();
    }],
    ["join for the transform", () => sourceViews.forEach(joinOf)],
    ["walk over the transform's results", () => {
      transformed.forEach((bytes, i) =>
        areIdsOf(
          transform.reset(bytes).idsIfOneOutputEach(),
          laneBatches[i]!,
          sent,
        )
      );
    }],
    ["join for the sink", () => outputViews.forEach(joinOf)],
    ["walk over the sink's results", () => {
      written.forEach((bytes, i) =>
        areIdsOf(write.reset(bytes).idsIfAllWritten(), laneBatches[i]!, sent)
      );
    }],
  ];
}
