/** The services here do not know tags, which the wire contract allows. */
import { assert, assertEquals } from "@std/assert";
import { seededRandom } from "../../../../fixtures/seeded_random.ts";
import { callIds } from "../../../../../lib/core/flow/calls/equal_ids.ts";
import { WriteStatus } from "../../../../../proto/messages/sink.ts";
import {
  givesUp,
  straight,
  through,
} from "../../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../../fixtures/flow/flow_world.ts";
import type {
  SeenRecord,
  Service,
} from "../../../../fixtures/flow/world_services.ts";
import { batchOf } from "../../../../fixtures/flow/record_buffers.ts";
import { order, orders } from "../../../../fixtures/flow/world_source.ts";

const encoder = new TextEncoder(), decoder = new TextDecoder();
const textOf = ({ payload }: SeenRecord): string => decoder.decode(payload);

/** Splits each order into `parts` records with the texts "1.0", "1.1" and so on, all of one key. */
const splits = (parts: number): Service => (records) => ({
  results: records.map(({ id }) => ({
    originalId: id,
    status: 4,
    outputRecords: Array.from({ length: parts }, (_, part) => ({
      id,
      payload: encoder.encode(`${id.sequenceNumber}.${part}`),
    })),
  })),
});

/** Sends two orders through a split to a sink that refuses `bad` for good, and lists its failures last. */
function run(parts: number, bad?: string) {
  const world = new FlowWorld();
  const written: string[] = [];
  world.serve("enrich", splits(parts));
  world.serve("archive", (records) => {
    written.push(...records.map(textOf).filter((text) => text !== bad));
    const results = records.map((record) => ({
      recordId: record.id,
      success: textOf(record) !== bad,
    }));
    return { results: results.sort((a, b) => +b.success - +a.success) };
  });
  world.flow.setPipeline(through("transform"));
  const source = world.source();
  source.push(orders(1, 2));
  assert(world.time.runUntil(() => source.acks.length === 2, 5_000));
  const letters = world.letters.map(({ record }) => decoder.decode(record));
  const calls = world.callsOf("archive").length;
  world.flow.close();
  return { written, letters, calls };
}

Deno.test("callIds() ends a call before the first id that repeats, and tags only a batch with such an id", () => {
  const random = seededRandom(1);
  const below = (count: number) => Math.floor(random() * count);
  for (let round = 0; round < 300; round++) {
    const ids = Array.from(
      { length: 1 + below(40) },
      () => [below(2), below(3), below(2) * 2 ** 32 + below(30)] as const,
    );
    const { batch, all } = batchOf(
      ids.map(([source, partition, number]) =>
        order(number, { sourceId: `s${source}`, partition })
      ),
    );
    const texts = ids.map(String);
    const repeat = texts.findIndex((text, at) => texts.indexOf(text) < at);
    const { positions, isTagged } = callIds(batch, all, "apart");
    assertEquals(positions.length, repeat < 0 ? ids.length : repeat);
    assertEquals(isTagged, repeat >= 0);
  }
});

Deno.test("Flow writes the parts of a split in one call if all pass", () => {
  const { written, calls } = run(1_000);
  assertEquals([written.length, calls], [2_000, 1]);
});

Deno.test("Flow finds the part that a sink refused, and writes the newest record of its key last", () => {
  const { written, letters } = run(3, "1.0");
  assertEquals(letters.map((letter) => letter.includes("1.0")), [true]);
  assertEquals(written.slice(-5), ["1.1", "1.2", "2.0", "2.1", "2.2"]);
});

Deno.test("Flow writes records again whose sink reports success for them and failure for their batch", () => {
  const world = new FlowWorld();
  const committed: bigint[] = [];
  world.serve("archive", (records) => {
    const results = records.map(({ id }) => ({
      recordId: id,
      success: id.sequenceNumber !== 2n,
    }));
    if (results.some(({ success }) => !success)) {
      return { status: WriteStatus.Failed, results };
    }
    committed.push(...records.map(({ id }) => id.sequenceNumber));
    return { results };
  });
  world.flow.setPipeline(straight());
  const source = world.source();
  source.push(orders(1, 3));
  assert(world.time.runUntil(() => source.acks.length === 3, 5_000));
  assertEquals([committed, world.letters.length], [[1n, 3n], 1]);
  world.flow.close();
});

Deno.test("Flow makes a dead letter of a record that a transform splits into several results", () => {
  const world = new FlowWorld();
  world.serve("enrich", (records) => ({
    results: splits(2)(records).results!.flatMap((result) =>
      (result.outputRecords as unknown[]).map((output) => ({
        ...result,
        outputRecords: [output],
      }))
    ),
  }));
  world.flow.setPipeline(through("transform", givesUp));
  const source = world.source();
  source.push(orders(1, 1));
  assert(world.time.runUntil(() => source.acks.length === 1, 60_000));
  assertEquals(world.letters.map(({ errorMessage }) => errorMessage), [
    "the service returned several results for the record, and they differ",
  ]);
  world.flow.close();
});
