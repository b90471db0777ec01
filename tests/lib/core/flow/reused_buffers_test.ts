/** All calls share the buffers for keys, answers and rewritten records. No record may get the bytes of another. */
import { assert, assertEquals } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import {
  LookupMissPolicy,
  type Stage,
} from "../../../../proto/messages/router.ts";
import {
  batches,
  duration,
  retries,
} from "../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import {
  edge,
  stage,
  validPipeline,
} from "../../../fixtures/flow/pipelines.ts";
import type { SeenRecord } from "../../../fixtures/flow/world_services.ts";
import { testSeeds } from "../../../fixtures/test_seed.ts";
import type { Fields } from "../../../fixtures/wire/record_messages.ts";

const count = 600;
const busy = { parallelism: 4, ...batches(40), ...retries(100, 4) };
const bytesOf = (text: string) => new TextEncoder().encode(text);
const cityOf = (n: number) => `c${n % 53}`.repeat(1 + n % 3);
const payloadOf = (n: number) => bytesOf(`${n},`.repeat(n * 7 % 300));

function lookup(id: string, cacheMs: number): Stage {
  return stage(id, "lookup", {
    ...busy,
    lookup: {
      keyFields: ["city"],
      outputPrefix: `${id}.`,
      onMiss: LookupMissPolicy.PassThrough,
      cacheTtl: duration(cacheMs),
      cacheEntries: 200,
    },
  });
}

const pipeline = validPipeline({
  stages: [
    stage("orders", "source"),
    lookup("fresh", 0),
    lookup("cached", 60_000),
    stage("archive", "sink", busy),
    stage("book", "sink", { ...busy, ownKeys: true }),
    stage("index", "sink", busy),
  ],
  edges: [
    edge("orders", "fresh"),
    edge("orders", "cached"),
    edge("fresh", "archive"),
    edge("cached", "book"),
    edge("cached", "index"),
  ],
});
/** The lookup before each sink. */
const lookupOf = { archive: "fresh", book: "cached", index: "cached" };

function recordOf(n: number): Fields {
  const idempotencyKey = bytesOf(n % 2 ? `own-${n}` : "");
  return {
    id: { sourceId: "orders", sequenceNumber: n, idempotencyKey },
    key: bytesOf(`${n}`),
    payload: payloadOf(n),
    metadata: { city: cityOf(n) },
  };
}

/** Delivers all records, while the services fail this share of their calls and records. */
function deliver(seed: number, failedShare: number): FlowWorld {
  const world = new FlowWorld({}, seed);
  const fails = () => world.random() < failedShare;
  const overlapped = new Set<string>();
  const serve = (name: string, resultOf: (record: SeenRecord) => Fields) => {
    const instance = world.serve(name, (records) => {
      if (instance.calls > 0) overlapped.add(name);
      const afterMs = 20 + Math.floor(world.random() * 40);
      if (fails()) return { afterMs, error: Code.Unavailable };
      return { afterMs, results: records.map(resultOf) };
    }, { exactlyOnce: true, batchesMax: 4 });
  };
  for (const name of ["fresh", "cached"]) {
    serve(name, ({ id, metadata }) => ({
      originalId: id,
      status: fails() ? 3 : 1,
      lookupData: { name: bytesOf(`${name} ${metadata.city}`) },
    }));
  }
  for (const name of Object.keys(lookupOf)) {
    serve(
      name,
      ({ id }) => ({ recordId: id, success: !fails(), retryable: true }),
    );
  }
  world.flow.setPipeline(pipeline);
  const source = world.source();
  for (let first = 1; first <= count; first += 100) {
    source.push(Array.from({ length: 100 }, (_, i) => recordOf(first + i)));
  }
  assert(world.time.runUntil(() => source.acks.length === count, 600_000));
  assertEquals([overlapped.size, world.letters.length], [5, 0]);
  return world;
}

function recordsAt(world: FlowWorld, service: string): SeenRecord[] {
  return world.callsOf(service).flatMap(({ records }) => records);
}

Deno.test("Flow keeps each record's key, payload and answer with retries, fan-out and several open calls", () => {
  const calm = deliver(1, 0);
  assert(recordsAt(calm, "cached").length < count, "the cache had no hit");
  for (const seed of testSeeds(3)) {
    const world = deliver(seed, 0.1);
    for (const [sink, lookup] of Object.entries(lookupOf)) {
      const keys = new Map(
        recordsAt(calm, sink).map((
          { id },
        ) => [id.sequenceNumber, id.idempotencyKey.toHex()]),
      );
      const arrived = recordsAt(world, sink);
      assert(arrived.length > count, `${sink} got no retry`);
      assertEquals(
        new Set(arrived.map(({ id }) => id.idempotencyKey.toHex())).size,
        count,
      );
      for (const { id, payload, metadata } of arrived) {
        const n = Number(id.sequenceNumber);
        const city = cityOf(n);
        assertEquals(
          [id.idempotencyKey.toHex(), payload.toHex(), metadata],
          [keys.get(id.sequenceNumber), payloadOf(n).toHex(), {
            city,
            [`${lookup}.name`]: `${lookup} ${city}`,
          }],
          `SEED=${seed}`,
        );
      }
    }
  }
});
