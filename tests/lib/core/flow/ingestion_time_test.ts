import { assert, assertEquals } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import {
  batches,
  retries,
  straight,
  through,
} from "../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import {
  type SeenRecord,
  writesAll,
} from "../../../fixtures/flow/world_services.ts";
import { order } from "../../../fixtures/flow/world_source.ts";
import { recordMessage } from "../../../fixtures/wire/record_messages.ts";

/** The ingestion times that services see, in ms since the epoch. */
function timesOf(records: readonly unknown[]): readonly number[] {
  return records.map((record) => {
    const { seconds, nanos } = (record as {
      ingestionTime: { seconds: bigint; nanos: number };
    }).ingestionTime;
    return Number(seconds) * 1_000 + nanos / 1_000_000;
  });
}

Deno.test("Flow sets ingestion_time to the time at which it accepted the record, for all attempts", () => {
  const world = new FlowWorld();
  let attempts = 0;
  const seen: SeenRecord[] = [];
  world.serve("archive", (records) => {
    seen.push(...records);
    return ++attempts === 1
      ? { error: Code.Internal, afterMs: 2_000 }
      : writesAll(records);
  });
  world.flow.setPipeline(straight(retries(5, 5_000)));
  const source = world.source();
  const takenMs = world.time.nowMs();
  // A value from the producer or another router is replaced.
  source.push([
    order(1),
    order(2, { ingestionTime: { seconds: 5, nanos: 7 } }),
  ]);
  assert(world.time.runUntil(() => source.acks.length === 2));
  assert(seen.length > 2 && world.time.nowMs() > takenMs + 2_000);
  assertEquals(new Set(timesOf(seen)), new Set([Math.floor(takenMs)]));
  world.flow.close();
});

Deno.test("Flow sets ingestion_time for transforms, for lookups and in dead letters", () => {
  for (const kind of ["transform", "lookup"] as const) {
    const world = new FlowWorld();
    const seen: SeenRecord[] = [];
    world.serve("enrich", (records) => {
      seen.push(...records);
      const results = records.map((record) => ({
        originalId: record.id,
        recordId: record.id,
        status: 1,
        ...kind === "transform" && { outputRecords: [record] },
      }));
      return { results };
    });
    world.serve("archive", (records) => ({
      results: records.map(({ id }) => ({ recordId: id, success: false })),
    }));
    world.flow.setPipeline(through(kind, batches(3)));
    const source = world.source();
    const takenMs = Math.floor(world.time.nowMs());
    source.push([order(1), order(2), order(3)]);
    assert(world.time.runUntil(() => source.acks.length === 3));
    assertEquals(timesOf(seen), [takenMs, takenMs, takenMs]);
    const letters = world.letters.map(({ record }) =>
      recordMessage.decode(record)
    );
    assertEquals(timesOf(letters), [takenMs, takenMs, takenMs]);
    world.flow.close();
  }
});

Deno.test("Flow sets ingestion_time in a dead letter of the first stage", () => {
  const world = new FlowWorld();
  world.serve("archive", (records) => ({
    results: records.map(({ id }) => ({ recordId: id, success: false })),
  }));
  world.flow.setPipeline(straight());
  const source = world.source();
  const takenMs = Math.floor(world.time.nowMs());
  source.push([order(1)]);
  assert(world.time.runUntil(() => source.acks.length === 1));
  const [letter] = world.letters;
  assertEquals(timesOf([recordMessage.decode(letter!.record)]), [takenMs]);
  world.flow.close();
});
