import { assertEquals } from "@std/assert";
import {
  type LaneBatch,
  RecordStatus,
} from "../../../../../lib/core/flow/calls/lane_batch.ts";
import { LookupCache } from "../../../../../lib/core/flow/calls/lookup_cache.ts";
import { LookupCall } from "../../../../../lib/core/flow/calls/lookup_call.ts";
import { Views } from "../../../../../lib/core/flow/views.ts";
import type {
  LookupSettings,
  LookupStage,
} from "../../../../../lib/core/topology/types.ts";
import { LookupStatus } from "../../../../../proto/messages/lookup.ts";
import { through } from "../../../../fixtures/flow/flow_pipelines.ts";
import {
  batchOf,
  recordsOf,
} from "../../../../fixtures/flow/record_buffers.ts";
import {
  type Fields,
  lookupRequestMessage,
  lookupResponseMessage,
} from "../../../../fixtures/wire/record_messages.ts";

const stage = through("lookup").stages[1] as LookupStage;
const records: readonly Fields[] = recordsOf(1, 2, 3).map((record, i) => ({
  ...record,
  metadata: { city: `${i}` },
}));
/** Has data for the first record, a miss for the second, and no result for the third. */
const answer = lookupResponseMessage.encode({
  results: [
    {
      originalId: records[0]!.id,
      status: LookupStatus.Found,
      lookupData: { country: new Uint8Array([65]) },
    },
    { originalId: records[1]!.id, status: LookupStatus.NotFound },
  ],
});

function planned(
  onMiss: LookupSettings["onMiss"],
  cache?: LookupCache,
): { call: LookupCall; batch: LaneBatch } {
  const lookup = { ...stage.lookup, onMiss, keyFields: ["city"] };
  const { batch, all } = batchOf(records);
  const views = new Views();
  const settings = { ...stage, lookup };
  const call = new LookupCall(settings, 7, views, cache, batch, all);
  return { call, batch };
}

function metadataOf(call: LookupCall): readonly string[] {
  const { view } = call.decode(answer, 0).outputs!;
  return Array.from(
    { length: view.count },
    (_, i) =>
      `${view.metadataValue(i, "city")} ${view.metadataValue(i, "country")}`,
  );
}

Deno.test("LookupCall adds metadata, and passes on records without a match", () => {
  const { call, batch } = planned("pass_through");
  call.encode("", 0);
  assertEquals(metadataOf(call), ["0 A", "1 undefined"]);
  const { Done, Failed } = RecordStatus;
  assertEquals([...batch.statuses.subarray(0, 3)], [Done, Done, Failed]);
});

Deno.test("LookupCall drops or fails records without a match, if the stage is set up so", () => {
  const dropping = planned("drop").call;
  dropping.encode("", 0);
  assertEquals([...dropping.decode(answer, 0).dropped], [1]);
  const { call, batch } = planned("error");
  call.encode("", 0);
  assertEquals([...call.decode(answer, 0).dropped], []);
  assertEquals(batch.failures.get(1)!.code, "NOT_FOUND");
});

Deno.test("LookupCall sends only records without a cached answer", () => {
  const cache = new LookupCache(10, 1_000);
  const first = planned("drop", cache).call;
  first.encode("", 0);
  first.decode(answer, 0);
  const { call } = planned("drop", cache);
  const request = lookupRequestMessage.decode(call.encode("", 10)!);
  assertEquals((request.records as unknown[]).length, 1);
  assertEquals([...call.sent], [2]);
  const late = planned("drop", cache).call;
  late.encode("", 2_000);
  assertEquals(late.sent.length, 3);
});
