import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import {
  givesUp,
  givesUpAfter,
  retries,
  straight,
  through,
} from "../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import {
  passesOn,
  type SeenRecord,
  type Service,
  writesAll,
} from "../../../fixtures/flow/world_services.ts";
import { order, orders } from "../../../fixtures/flow/world_source.ts";
import type { Fields } from "../../../fixtures/wire/record_messages.ts";

const stranger = { sourceId: "nobody", partition: 7, sequenceNumber: 99n };

/** The possible errors in a list of results. */
const distortions: Readonly<
  Record<string, (results: readonly Fields[]) => readonly Fields[]>
> = {
  "too few results": (results) => results.slice(0, -2),
  "no results": () => [],
  "results twice": (results) => results.flatMap((result) => [result, result]),
  "results in another order": (results) => [...results].reverse(),
  "results about strangers": (
    results,
  ) => [
    ...results,
    { ...results[0]!, originalId: stranger, recordId: stranger },
  ],
  "only results about strangers": (results) =>
    results.map((result) => ({
      ...result,
      originalId: stranger,
      recordId: stranger,
    })),
  "results without an id": (results) =>
    results.map(({ originalId: _1, recordId: _2, ...rest }) => rest),
};

/** Distorts the results of the first call for each record. Repeats are answered correctly. */
function oddAtFirst(
  service: Service,
  distort: (results: readonly Fields[]) => readonly Fields[],
  seen: Set<bigint> = new Set(),
): Service {
  return (records) => {
    const isNew = records.some(({ id }) => !seen.has(id.sequenceNumber));
    for (const { id } of records) seen.add(id.sequenceNumber);
    const plan = service(records);
    // This status is not success, as a list without results must not mean that all records passed.
    return isNew
      ? { ...plan, status: 2, results: distort(plan.results!) }
      : plan;
  };
}

for (const [name, distort] of Object.entries(distortions)) {
  Deno.test(`Flow delivers each record once if a transform answers with ${name}`, () => {
    const world = new FlowWorld();
    world.serve("archive", writesAll);
    world.serve("enrich", oddAtFirst(passesOn, distort));
    world.flow.setPipeline(through("transform"));
    const source = world.source();
    source.push(orders(1, 10));
    assert(world.time.runUntil(() => source.acks.length === 10, 5_000));
    assertEquals(
      world.sequencesOf("archive").flat().sort((a, b) => a - b),
      [1, 2, 3, 4, 5, 6, 7, 8, 9, 10],
    );
    assertEquals(world.letters, []);
    assertEquals(world.flow.inFlight.bytes, 0);
    world.flow.close();
  });

  Deno.test(`Flow acks no record without a result if a sink answers with ${name}`, () => {
    const world = new FlowWorld();
    const confirmed = new Set<bigint>();
    const service = oddAtFirst(writesAll, distort);
    world.serve("archive", (records) => {
      const plan = service(records);
      for (const { recordId } of plan.results ?? []) {
        const id = recordId as SeenRecord["id"] | undefined;
        if (id?.sourceId === "orders") confirmed.add(id.sequenceNumber);
      }
      return plan;
    });
    world.flow.setPipeline(straight());
    const source = world.source();
    source.push(orders(1, 10));
    assert(world.time.runUntil(() => source.acks.length === 10, 5_000));
    assertEquals(confirmed.size, 10);
    assertEquals(source.outcomes().filter((o) => o !== "Accepted"), []);
    assertEquals(world.flow.inFlight.bytes, 0);
    world.flow.close();
  });

  Deno.test(`Flow delivers each record if a lookup answers with ${name}`, () => {
    const world = new FlowWorld();
    world.serve("archive", writesAll);
    const finds: Service = (records) => ({
      results: records.map(({ id }) => ({
        originalId: id,
        status: 1,
        lookupData: { n: new TextEncoder().encode(`${id.sequenceNumber}`) },
      })),
    });
    world.serve("enrich", oddAtFirst(finds, distort));
    world.flow.setPipeline(through("lookup"));
    const source = world.source();
    source.push(orders(1, 10));
    assert(world.time.runUntil(() => source.acks.length === 10, 5_000));
    const written = world.callsOf("archive").flatMap(({ records }) => records);
    assertEquals(written.length, 10);
    for (const { id, metadata } of written) {
      assertEquals(metadata.n, `${id.sequenceNumber}`);
    }
    world.flow.close();
  });
}

Deno.test("Flow makes a dead letter of a record that never gets a result, and counts results for unknown records", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  world.serve("enrich", (records) => ({
    results: [
      ...passesOn(records).results!.filter((_, i) =>
        records[i]!.id.sequenceNumber !== 4n
      ),
      { originalId: stranger, status: 1, outputRecords: [order(50)] },
    ],
  }));
  world.flow.setPipeline(through("transform", givesUpAfter(3, 10)));
  const source = world.source();
  source.push(orders(1, 5));
  assert(world.time.runUntil(() => source.acks.length === 5, 5_000));
  const [letter] = world.letters;
  assertEquals(
    [letter!.stageId, letter!.errorCode, letter!.attempts],
    ["enrich", "DATA_LOSS", 3],
  );
  assertEquals(world.sequencesOf("archive").flat().sort(), [1, 2, 3, 5]);
  world.flow.close();
});

Deno.test("Flow retries a record with an error or without a status, and stores the transform's message", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  world.serve("enrich", (records) => ({
    results: passesOn(records).results!.map((result, i) => ({
      ...result,
      status: [3, 0, 1][i % 3],
      errorMessage: "no such currency",
    })),
  }));
  world.flow.setPipeline(through("transform", givesUpAfter(2, 10)));
  const source = world.source();
  source.push(orders(1, 2));
  assert(world.time.runUntil(() => source.acks.length === 2, 5_000));
  assertEquals(
    world.letters.map(({ errorCode, errorMessage, attempts }) => [
      errorCode,
      errorMessage,
      attempts,
    ]),
    [
      ["INVALID_ARGUMENT", "no such currency", 2],
      ["INVALID_ARGUMENT", "no such currency", 2],
    ],
  );
  world.flow.close();
});

Deno.test("Flow makes a dead letter if a transform reports success without a record, and drops filtered records", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  world.serve("enrich", (records) => ({
    results: records.map(({ id }) => ({
      originalId: id,
      status: id.sequenceNumber === 1n ? 1 : 2,
    })),
  }));
  world.flow.setPipeline(through("transform", givesUp));
  const source = world.source();
  source.push(orders(1, 2));
  assert(world.time.runUntil(() => source.acks.length === 2, 60_000));
  assertEquals(
    world.letters.map(({ errorCode, errorMessage }) =>
      `${errorCode} ${errorMessage}`
    ),
    ["DATA_LOSS the transform reported success but returned no record"],
  );
  assertEquals(world.sequencesOf("archive").flat(), []);
  world.flow.close();
});

Deno.test("Flow makes no dead letters if a service does not answer in protobuf", () => {
  const world = new FlowWorld();
  let broken = true;
  world.serve(
    "archive",
    (records) =>
      broken
        ? { bytes: Uint8Array.of(0xff, 0xff, 0xff), results: [] }
        : writesAll(records),
  );
  world.flow.setPipeline(straight(retries(2, 10)));
  const source = world.source();
  source.push(orders(1, 100));
  world.time.pass(50);
  broken = false;
  assert(world.time.runUntil(() => source.acks.length === 100, 20_000));
  assertEquals(world.letters, []);
  world.flow.close();
});

Deno.test("Flow uses the status of the batch if a sink returns no results", () => {
  for (
    const [status, outcomes, letters] of [
      [1, ["Accepted", "Accepted"], 0],
      [3, ["Accepted", "Accepted"], 2],
      [0, ["Accepted", "Accepted"], 2],
    ] as const
  ) {
    const world = new FlowWorld();
    world.serve("archive", () => ({ status }));
    world.flow.setPipeline(straight(givesUpAfter(2, 10)));
    const source = world.source();
    source.push(orders(1, 2));
    assert(world.time.runUntil(() => source.acks.length === 2, 5_000));
    assertEquals(source.outcomes(), outcomes);
    assertEquals(world.letters.length, letters, `status ${status}`);
    world.flow.close();
  }
});

Deno.test("Flow waits for a sink that fails every batch without results", () => {
  const world = new FlowWorld();
  let broken = true;
  world.serve(
    "archive",
    (records) => broken ? { status: 3 } : writesAll(records),
  );
  world.flow.setPipeline(straight(retries(2, 100)));
  const source = world.source();
  source.push(orders(1, 1_000));
  world.time.pass(10_000);
  assertEquals(world.letters, []);
  const { trouble } = world.flow.report("orders")!.stages.get("archive")!;
  assertEquals(world.flow.troubledIds, ["orders"]);
  assertStringIncludes(
    trouble!.message,
    "Cannot write batch: the sink failed and returned no results",
  );
  broken = false;
  assert(world.time.runUntil(() => source.acks.length === 1_000, 60_000));
  assertEquals(world.flow.troubledIds, []);
  world.flow.close();
});

Deno.test("Flow refuses outputs of a transform without a source id", () => {
  // All three records, each in a result of its own, or only one of them.
  for (const some of [[1, 2, 3], [2]]) {
    const world = new FlowWorld();
    world.serve("archive", writesAll);
    world.serve("enrich", (records) => ({
      results: passesOn(records).results!.map((result, i) =>
        some.includes(Number(records[i]!.id.sequenceNumber))
          ? { ...result, outputRecords: [{ payload: new Uint8Array(1) }] }
          : result
      ),
    }));
    world.flow.setPipeline(through("transform", givesUpAfter(2, 10)));
    const source = world.source();
    source.push(orders(1, 3));
    assert(world.time.runUntil(() => source.acks.length === 3, 10_000));
    assertEquals(world.letters.length, some.length);
    for (const { errorCode, errorMessage } of world.letters) {
      assertEquals(errorCode, "DATA_LOSS");
      assert(errorMessage.includes("without id.source_id"), errorMessage);
    }
    assertEquals(world.sequencesOf("archive").flat().length, 3 - some.length);
    world.flow.close();
  }
});
