import { assert, assertEquals } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import { stageQueueBytesMax } from "../../../../lib/core/flow/flow_options.ts";
import type { Stage } from "../../../../proto/messages/router.ts";
import { LookupMissPolicy } from "../../../../proto/messages/router.ts";
import {
  batches,
  duration,
  givesUpAfter,
  retries,
  through,
} from "../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import {
  type Service,
  writesAll,
} from "../../../fixtures/flow/world_services.ts";
import { order, orders } from "../../../fixtures/flow/world_source.ts";

const encoder = new TextEncoder();

/** Finds the name of every city except "nowhere", and fails for "war". */
const cities: Service = (records) => ({
  results: records.map(({ id, metadata }) => {
    const { city } = metadata;
    if (city === "nowhere") return { originalId: id, status: 2 };
    if (city === "war") {
      return { originalId: id, status: 3, errorMessage: "no peace" };
    }
    return {
      originalId: id,
      status: 1,
      lookupData: {
        name: encoder.encode(`City of ${city}`),
        size: encoder.encode("7"),
      },
    };
  }),
});

function lookup(
  onMiss: LookupMissPolicy,
  cacheMs = 0,
  cacheEntries = 100,
): Partial<Stage> {
  return {
    lookup: {
      keyFields: ["city"],
      outputPrefix: "city.",
      onMiss,
      cacheTtl: duration(cacheMs),
      cacheEntries,
    },
  };
}

function visit(sequence: number, city: string) {
  return order(sequence, { metadata: { city, visitor: `v${sequence}` } });
}

Deno.test("Flow adds lookup results to the metadata with a prefix, and passes on misses", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  world.serve("enrich", cities);
  world.flow.setPipeline(
    through("lookup", lookup(LookupMissPolicy.PassThrough)),
  );
  const source = world.source();
  source.push([visit(1, "bern"), visit(2, "nowhere"), visit(3, "ulm")]);
  assert(world.time.runUntil(() => source.acks.length === 3, 100));
  assertEquals(
    world.callsOf("archive")[0]!.records.map(({ metadata }) => metadata),
    [
      {
        city: "bern",
        visitor: "v1",
        "city.name": "City of bern",
        "city.size": "7",
      },
      { city: "nowhere", visitor: "v2" },
      {
        city: "ulm",
        visitor: "v3",
        "city.name": "City of ulm",
        "city.size": "7",
      },
    ],
  );
  assertEquals(world.callsOf("enrich")[0]!.request.keyFields, ["city"]);
  assertEquals(world.flow.inFlight, { records: 0, bytes: 0, partitions: 1 });
  assertEquals(
    world.released.size,
    4,
    "the batch, two answers, what was merged",
  );
  world.flow.close();
});

Deno.test("Flow drops, or retries and dead-letters, misses if the stage is set up so", () => {
  for (const onMiss of [LookupMissPolicy.Drop, LookupMissPolicy.Error]) {
    const world = new FlowWorld();
    world.serve("archive", writesAll);
    world.serve("enrich", cities);
    world.flow.setPipeline(
      through("lookup", { ...lookup(onMiss, 60_000), ...retries(3, 10) }),
    );
    const source = world.source();
    source.push([visit(1, "bern"), visit(2, "nowhere"), visit(3, "ulm")]);
    assert(world.time.runUntil(() => source.acks.length === 3, 1_000));
    assertEquals(world.sequencesOf("archive").flat(), [1, 3]);
    const drops = onMiss === LookupMissPolicy.Drop;
    assertEquals(world.flow.counters.dropped, drops ? 1 : 0);
    assertEquals(
      world.letters.map(({ errorCode, attempts }) => [errorCode, attempts]),
      drops ? [] : [["NOT_FOUND", 3]],
    );
    assertEquals(world.callsOf("enrich").length, drops ? 1 : 3);
    world.flow.close();
  }
});

Deno.test("Flow makes dead letters of misses, even if no record is found", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  world.serve("enrich", cities);
  world.flow.setPipeline(
    through("lookup", { ...lookup(LookupMissPolicy.Error), ...retries(3, 10) }),
  );
  const source = world.source();
  source.push(Array.from({ length: 20 }, (_, n) => visit(n + 1, "nowhere")));
  assert(world.time.runUntil(() => source.acks.length === 20, 1_000));
  assertEquals(
    world.letters.map(({ errorCode, attempts }) => [errorCode, attempts]),
    Array(20).fill(["NOT_FOUND", 3]),
  );
  assertEquals(world.callsOf("enrich").length, 3);
  world.flow.close();
});

Deno.test("Flow retries a record that a lookup fails, and stores the lookup's message in the dead letter", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  world.serve("enrich", cities);
  world.flow.setPipeline(through("lookup", {
    ...lookup(LookupMissPolicy.PassThrough, 60_000),
    ...givesUpAfter(2, 10),
  }));
  const source = world.source();
  source.push([visit(1, "war"), visit(2, "bern")]);
  assert(world.time.runUntil(() => source.acks.length === 2, 1_000));
  assertEquals(world.sequencesOf("enrich"), [[1, 2], [1]]);
  assertEquals(world.letters[0]!.errorMessage, "no peace");
  world.flow.close();
});

Deno.test("Flow stores the latest message of a lookup in the dead letter", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  let calls = 0;
  world.serve("enrich", ([record]) => {
    const originalId = record!.id;
    return {
      results: calls++ === 0
        ? [{ originalId, status: 2 }]
        : [{ originalId, status: 3, errorMessage: "no peace" }],
    };
  });
  world.flow.setPipeline(
    through("lookup", {
      ...lookup(LookupMissPolicy.Error),
      ...givesUpAfter(2, 10),
    }),
  );
  const source = world.source();
  source.push([visit(1, "bern")]);
  assert(world.time.runUntil(() => source.acks.length === 1, 1_000));
  assertEquals(world.letters[0]!.errorMessage, "no peace");
  world.flow.close();
});

Deno.test("Flow sends a lookup only records without a cached answer, and asks again after it expires", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  world.serve("enrich", cities);
  world.flow.setPipeline(
    through("lookup", lookup(LookupMissPolicy.PassThrough, 10_000)),
  );
  const source = world.source();
  source.push([visit(1, "bern"), visit(2, "nowhere")]);
  world.time.pass(50);
  source.push([visit(3, "nowhere"), visit(4, "ulm"), visit(5, "bern")]);
  world.time.pass(50);
  source.push([visit(6, "bern"), visit(7, "nowhere")]);
  world.time.pass(50);
  assertEquals(world.sequencesOf("enrich"), [[1, 2], [4]]);
  assertEquals(source.acks.length, 7);
  const names = world.callsOf("archive").flatMap(({ records }) =>
    records.map(({ metadata }) => metadata["city.name"])
  );
  assertEquals(names.filter((name) => name === "City of bern").length, 3);
  world.time.pass(10_000);
  source.push([visit(8, "bern")]);
  world.time.pass(50);
  assertEquals(world.sequencesOf("enrich").at(-1), [8]);
  // Answers for a record without the key field are not cached.
  source.push([order(9), order(10)]);
  world.time.pass(50);
  source.push([order(11)]);
  world.time.pass(50);
  assertEquals(world.sequencesOf("enrich").slice(-2), [[9, 10], [11]]);
  world.flow.close();
});

Deno.test("Flow caches no more answers than the stage allows", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  world.serve("enrich", cities);
  world.flow.setPipeline(
    through("lookup", lookup(LookupMissPolicy.PassThrough, 60_000, 2)),
  );
  const source = world.source();
  for (const [i, city] of ["a", "b", "a", "c", "a", "b"].entries()) {
    source.push([visit(i + 1, city)]);
    world.time.pass(50);
  }
  assertEquals(world.sequencesOf("enrich"), [[1], [2], [4], [6]]);
  world.flow.close();
});

Deno.test("Flow waits for room at the next stage even if all lookup answers are cached", () => {
  const world = new FlowWorld();
  let written = 0;
  world.serve("archive", (records) => {
    written += records.length;
    return { ...writesAll(records), afterMs: 3 };
  });
  world.serve("enrich", cities);
  world.flow.setPipeline(through(
    "lookup",
    { ...lookup(LookupMissPolicy.PassThrough, 60_000), ...batches(10, 1) },
    { ...batches(10, 1), queueRecords: 10 },
  ));
  const source = world.source();
  source.push([visit(1, "bern")]);
  world.time.pass(50);
  for (let n = 2; n <= 300; n++) source.push([visit(n, "bern")]);
  assert(world.time.runUntil(() => source.acks.length === 300, 10_000));
  assertEquals(written, 300, "each once");
  assertEquals(world.callsOf("enrich").length, 1);
  assertEquals(
    world.sequencesOf("archive").flat(),
    Array.from({ length: 300 }, (_, i) => i + 1),
  );
  const { stages } = world.flow.report("orders")!;
  assertEquals([...stages.values()].map(({ buffered }) => buffered), [0, 0, 0]);
  assertEquals(world.flow.inFlight, { records: 0, bytes: 0, partitions: 1 });
  world.flow.close();
});

Deno.test("Flow limits the memory for the outputs of a lookup, and delivers all of them", () => {
  const found = new Uint8Array(4 * 1024 * 1024).fill(0x61);
  let open = false;
  const world = new FlowWorld();
  // The answer for more than two records exceeds the limit of a message.
  world.serve(
    "enrich",
    (records) =>
      records.length > 2 ? { error: Code.ResourceExhausted } : {
        results: records.map(({ id }) => ({
          originalId: id,
          status: 1,
          lookupData: { found },
        })),
      },
  );
  world.serve(
    "archive",
    (records) => open ? writesAll(records) : { error: Code.Unavailable },
  );
  world.flow.setPipeline(through("lookup", batches(100, 1)));
  const source = world.source();
  source.push(orders(1, 40));
  world.time.pass(10_000);
  assertEquals(source.acks.length, 0);
  // The sink has records in its queue and in a call, and the lookup has one more answer.
  const boundBytes = stageQueueBytesMax + 4 * found.length;
  assert(world.flow.inFlight.bytes <= boundBytes);
  open = true;
  for (let n = 0; source.acks.length < 40 && n < 100; n++) {
    world.time.pass(1_000);
    assert(world.flow.inFlight.bytes <= boundBytes);
  }
  assertEquals(source.outcomes(), Array(40).fill("Accepted"));
  assertEquals(world.flow.inFlight.bytes, 0);
  world.flow.close();
});

Deno.test("Flow finishes a record from the cache once if all other records of its call fail", () => {
  const { Drop, PassThrough } = LookupMissPolicy;
  for (const onMiss of [PassThrough, Drop]) {
    for (const others of [["rome"], ["rome", "ulm"]]) {
      const world = new FlowWorld();
      let isFailing = false;
      world.serve("archive", writesAll);
      world.serve("enrich", (records) => {
        if (!isFailing) return cities(records);
        isFailing = false;
        const results = records.map(({ id }) => ({
          originalId: id,
          status: 3,
        }));
        return { results };
      });
      world.flow.setPipeline(
        through("lookup", { ...lookup(onMiss, 60_000), ...retries(3, 10) }),
      );
      const source = world.source();
      source.push([visit(1, "nowhere")]);
      assert(world.time.runUntil(() => source.acks.length === 1, 1_000));
      isFailing = true;
      source.push(["nowhere", ...others].map((city, n) => visit(n + 2, city)));
      const count = 2 + others.length;
      assert(world.time.runUntil(() => source.acks.length === count, 10_000));
      assertEquals(
        world.sequencesOf("archive").flat(),
        [1, 2, 3, 4].slice(onMiss === Drop ? 2 : 0, count),
      );
      assertEquals(world.flow.counters.dropped, onMiss === Drop ? 2 : 0);
      world.flow.close();
    }
  }
});

Deno.test("Flow makes no dead letter in the outage of a lookup with a cache", () => {
  for (const error of [Code.Internal, Code.ResourceExhausted]) {
    for (const parallelism of [1, 4]) {
      const world = new FlowWorld();
      let isDown = false;
      world.serve("archive", writesAll);
      world.serve("enrich", (all) => isDown ? { error } : cities(all));
      const cached = lookup(LookupMissPolicy.PassThrough, 3_600_000);
      world.flow.setPipeline(through("lookup", { ...cached, parallelism }));
      const source = world.source();
      source.push([visit(1, "bern")]);
      world.time.pass(100);
      isDown = true;
      for (let n = 2; n <= 40; n++) {
        source.push([visit(n, n % 4 === 2 ? `city-${n}` : "bern")]);
      }
      world.time.pass(300_000);
      isDown = false;
      assert(world.time.runUntil(() => source.acks.length === 40, 600_000));
      assertEquals(world.deadSequences, [], `${Code[error]}, ${parallelism}`);
    }
  }
});

for (const cacheMs of [0, 60_000]) {
  Deno.test(`Flow gives a lookup service keys from the payload and the metadata, with a cache of ${cacheMs} ms`, () => {
    const world = new FlowWorld();
    const keyFields = ["json.to.city", "metadata.lang"];
    world.serve("archive", writesAll);
    world.serve("enrich", (records) => ({
      results: records.map(({ id, metadata }) => {
        const key = keyFields.map((field) => metadata[field]);
        if (key.includes(undefined)) return { originalId: id, status: 2 };
        const lookupData = { name: encoder.encode(key.join()) };
        return { originalId: id, status: 1, lookupData };
      }),
    }));
    const settings = lookup(LookupMissPolicy.PassThrough, cacheMs).lookup!;
    world.flow.setPipeline(
      through("lookup", { lookup: { ...settings, keyFields } }),
    );
    const source = world.source();
    const trips = [
      ['{"to":{"city":"bern"}}', {}],
      ['{"to":{"city":12345678901234567890}}', {}],
      ['{"to":{"city":"bern"},"n":2}', {}],
      ["no JSON", {}],
      ["no JSON", { "json.to.city": "ulm" }],
      ['{"to":null}', {}],
    ] as const;
    trips.forEach(([text, more], n) => {
      const metadata = { lang: "de", ...more };
      source.push([order(n + 1, { payload: encoder.encode(text), metadata })]);
      assert(world.time.runUntil(() => source.acks.length > n, 1_000));
    });
    assertEquals(
      world.callsOf("archive").flatMap(({ records }) =>
        records.map(({ metadata }) => metadata)
      ),
      [
        { lang: "de", "city.name": "bern,de" },
        { lang: "de", "city.name": "12345678901234567890,de" },
        { lang: "de", "city.name": "bern,de" },
        { lang: "de", "json.to.city": "ulm", "city.name": "ulm,de" },
        { lang: "de" },
      ],
    );
    assertEquals(world.callsOf("enrich").length, cacheMs > 0 ? 4 : 5);
    const { missed, deadLettered } = world.flow.report("orders")!.stages
      .get("enrich")!;
    assertEquals({ missed, deadLettered }, { missed: 1, deadLettered: 1 });
  });
}
