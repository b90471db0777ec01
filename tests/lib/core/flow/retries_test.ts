import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import {
  batches,
  givesUp,
  givesUpAfter,
  retries,
  straight,
  through,
} from "../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import {
  type Service,
  writesAll,
} from "../../../fixtures/flow/world_services.ts";
import { order, orders } from "../../../fixtures/flow/world_source.ts";

/** A sink that refuses these sequence numbers as `how` says, and writes the others. */
function refuses(
  sequences: readonly number[],
  how: { readonly retryable: boolean },
): Service {
  return (records) => ({
    results: records.map(({ id }) => {
      const bad = sequences.includes(Number(id.sequenceNumber));
      return { recordId: id, success: !bad, error: "no", ...how };
    }),
  });
}

/** A sink that refuses every batch with one of these sequence numbers. */
function refusesBatchesWith(
  sequences: readonly number[],
  error: Code,
): Service {
  return (records) =>
    records.some(({ id }) => sequences.includes(Number(id.sequenceNumber)))
      ? { error }
      : writesAll(records);
}

Deno.test("Flow delivers a record that a transform refuses first and then returns", () => {
  const world = new FlowWorld();
  let calls = 0;
  world.serve("enrich", (records) => ({
    results: records.map((record) =>
      ++calls === 1
        ? { originalId: record.id, status: 3, errorMessage: "not now" }
        : { originalId: record.id, status: 1, outputRecords: [record] }
    ),
  }));
  world.serve("archive", writesAll);
  world.flow.setPipeline(through("transform"));
  const source = world.source();
  source.push(orders(1, 1));
  assert(world.time.runUntil(() => source.acks.length === 1, 60_000));
  assertEquals(world.sequencesOf("archive"), [[1]]);
  assertEquals(calls, 2);
  world.flow.close();
});

Deno.test("Flow retries only the failed record, with growing pauses", () => {
  const world = new FlowWorld();
  const times: number[] = [];
  world.serve("archive", (records) => {
    times.push(world.time.monotonicMs());
    return refuses([2], { retryable: true })(records);
  });
  world.flow.setPipeline(straight(givesUp));
  const source = world.source();
  source.push(orders(1, 3));
  assert(world.time.runUntil(() => world.letters.length === 1));
  assertEquals(world.sequencesOf("archive"), [[1, 2, 3], [2], [2], [2]]);
  const pauses = times.slice(1).map((ms, i) => ms - times[i]! - 1);
  for (const [i, full] of [100, 200, 400].entries()) {
    assert(pauses[i]! >= full / 2 && pauses[i]! <= full, `${pauses}`);
  }
  assertEquals(source.outcomes(1, 3), ["Accepted", "Accepted"]);
  assertEquals(world.letters[0]!.attempts, 4);
  assert(world.time.runUntil(() => source.acks.length === 3));
  world.flow.close();
});

Deno.test("Flow makes a dead letter at once if the sink refuses a record for good", () => {
  const world = new FlowWorld();
  world.serve("archive", refuses([2], { retryable: false }));
  world.flow.setPipeline(straight());
  const source = world.source();
  source.push(orders(1, 3));
  assert(world.time.runUntil(() => source.acks.length === 3, 50));
  const [letter] = world.letters;
  assertEquals(
    [letter!.errorCode, letter!.errorMessage, letter!.attempts],
    ["INVALID_ARGUMENT", "no", 1],
  );
  assertEquals(world.callsOf("archive").length, 1);
  world.flow.close();
});

for (
  const code of [
    Code.InvalidArgument,
    Code.OutOfRange,
    Code.DataLoss,
    Code.Internal,
    Code.Unknown,
  ]
) {
  Deno.test(`Flow finds the one record for which a batch is refused with ${Code[code]}`, () => {
    const isBad = code === Code.InvalidArgument || code === Code.OutOfRange;
    const world = new FlowWorld();
    world.serve("archive", refusesBatchesWith([137], code));
    world.flow.setPipeline(straight(isBad ? {} : givesUpAfter(3, 10)));
    const source = world.source();
    source.push(orders(1, 500));
    assert(world.time.runUntil(() => source.acks.length === 500, 1_000));
    assertEquals(world.letters.length, 1);
    assertEquals(world.letters[0]!.attempts, isBad ? 1 : 3);
    const written = world.sequencesOf("archive").filter((sequences) =>
      !sequences.includes(137)
    ).flat();
    assertEquals(written.length, 499, "each of the others is written once");
    assertEquals(new Set(written).size, 499);
    assert(world.callsOf("archive").length <= 2 * 9 + 3);
    world.flow.close();
  });
}

for (
  const code of [
    Code.Unavailable,
    Code.ResourceExhausted,
    Code.Aborted,
    Code.Unauthenticated,
    Code.Unimplemented,
    Code.Canceled,
  ]
) {
  Deno.test(`Flow waits after ${Code[code]} without counting an attempt`, () => {
    const world = new FlowWorld();
    let left = 20;
    world.serve(
      "archive",
      (records) => left-- > 0 ? { error: code } : writesAll(records),
    );
    world.flow.setPipeline(straight(retries(1, 50)));
    const source = world.source();
    source.push([order(1)]);
    world.time.pass(500);
    assertEquals(source.acks, []);
    const { trouble } = world.flow.report("orders")!.stages.get("archive")!;
    assert(trouble?.message.includes(Code[code]), trouble?.message);
    assert(world.time.runUntil(() => source.acks.length === 1, 2_000));
    assertEquals(world.letters, []);
    assertEquals(
      world.flow.report("orders")!.stages.get("archive")!.trouble,
      undefined,
    );
    world.flow.close();
  });
}

Deno.test("Flow halves a batch that is too large for its service", () => {
  const world = new FlowWorld();
  world.serve(
    "archive",
    (records) =>
      records.length > 100
        ? { error: Code.ResourceExhausted }
        : writesAll(records),
  );
  world.flow.setPipeline(straight(retries(1, 10)));
  const source = world.source();
  source.push(orders(1, 500));
  assert(world.time.runUntil(() => source.acks.length === 500, 10_000));
  assertEquals(world.letters, []);
  world.flow.close();
});

Deno.test("Flow makes a dead letter of a record that is too large for its service, and continues with the others", () => {
  const world = new FlowWorld();
  world.serve(
    "archive",
    (records) =>
      records.some(({ payload }) => payload.length > 4_000_000)
        ? { error: Code.OutOfRange, message: "larger than max" }
        : writesAll(records),
  );
  world.flow.setPipeline(straight(retries(3, 10)));
  const source = world.source();
  source.push(
    orders(1, 20).map((record, i) =>
      i === 7 ? { ...record, payload: new Uint8Array(5_000_000) } : record
    ),
  );
  assert(world.time.runUntil(() => source.acks.length === 20, 10_000));
  const [letter] = world.letters;
  assertEquals(
    [world.letters.length, letter!.errorCode, letter!.errorMessage],
    [
      1,
      "OUT_OF_RANGE",
      "larger than max",
    ],
  );
  assertEquals(letter!.attempts, 1);
  world.flow.close();
});

for (const code of [Code.Internal, Code.Unknown]) {
  Deno.test(`Flow waits for a service that answers every record with ${Code[code]}`, () => {
    const world = new FlowWorld();
    let broken = true;
    world.serve(
      "archive",
      (records) => broken ? { error: code } : writesAll(records),
    );
    world.flow.setPipeline(straight({ ...retries(2, 100), ...batches(50) }));
    const source = world.source();
    source.push(orders(1, 1_000));
    world.time.pass(10_000);
    assertEquals(world.letters, []);
    const { trouble } = world.flow.report("orders")!.stages.get("archive")!;
    assertEquals(
      trouble?.code,
      code === Code.Internal ? "INTERNAL" : "UNKNOWN",
    );
    broken = false;
    assert(world.time.runUntil(() => source.acks.length === 1_000, 60_000));
    assertEquals(world.letters, []);
    assertEquals(world.flow.inFlight.bytes, 0);
    world.flow.close();
  });
}

Deno.test("Flow waits for a sink that requests a retry for every record", () => {
  const world = new FlowWorld();
  const down = { broken: true };
  world.serve("archive", (records) =>
    down.broken
      ? {
        status: 3,
        results: records.map(({ id }) => ({
          recordId: id,
          success: false,
          retryable: true,
          error: "the database is gone",
        })),
      }
      : writesAll(records));
  world.flow.setPipeline(straight(retries(4, 100)));
  const source = world.source();
  source.push(orders(1, 1_000));
  world.time.pass(20_000);
  const { trouble } = world.flow.report("orders")!.stages.get("archive")!;
  assertStringIncludes(trouble!.message, "the database is gone");
  down.broken = false;
  assert(world.time.runUntil(() => source.acks.length === 1_000, 60_000));
  assertEquals(world.letters, []);
  world.flow.close();
});

Deno.test("Flow makes dead letters of many failing records, with on_error: dead_letter", () => {
  const world = new FlowWorld();
  const bad = Array.from({ length: 40 }, (_, i) => i * 7 + 1);
  world.serve("archive", refuses(bad, { retryable: true }));
  world.flow.setPipeline(straight(givesUpAfter(3, 100)));
  const source = world.source();
  source.push(orders(1, 500));
  assert(world.time.runUntil(() => source.acks.length === 500, 1_000));
  assertEquals(world.letters.length, 40);
  assertEquals(world.callsOf("archive").length, 2 + 40);
  assertEquals(
    world.flow.report("orders")!.stages.get("archive")!.trouble,
    undefined,
  );
  world.flow.close();
});

Deno.test("Flow retries failed records in their order, whatever the order of the answer", () => {
  const world = new FlowWorld();
  let first = true;
  world.serve("archive", (records) => {
    const { results = [] } = first
      ? refuses([2, 4, 6], { retryable: true })(records)
      : writesAll(records);
    first = false;
    return { results: results.toReversed() };
  });
  world.flow.setPipeline(straight(retries(4, 10)));
  const source = world.source();
  source.push(orders(1, 6));
  assert(world.time.runUntil(() => source.acks.length === 6, 1_000));
  assertEquals(world.sequencesOf("archive"), [[1, 2, 3, 4, 5, 6], [2, 4, 6]]);
  world.flow.close();
});

Deno.test("Flow quickly makes dead letters of many bad records while others pass", () => {
  const world = new FlowWorld();
  const bad = Array.from({ length: 12 }, (_, i) => i * 50 + 25);
  world.serve("archive", refusesBatchesWith(bad, Code.Unknown));
  world.flow.setPipeline(straight({ ...givesUpAfter(3, 10), ...batches(50) }));
  const source = world.source();
  source.push(orders(1, 600));
  assert(world.time.runUntil(() => source.acks.length === 600, 10_000));
  assertEquals(
    world.letters.map(({ attempts }) => attempts),
    Array(12).fill(3),
  );
  world.flow.close();
});

Deno.test("Flow does not treat a failed record as bad because the sink refused another one for good", () => {
  const world = new FlowWorld();
  const down = { broken: true };
  world.serve("archive", (records) => ({
    results: records.map(({ id }) => ({
      recordId: id,
      success: id.sequenceNumber !== 1n && !down.broken,
      retryable: id.sequenceNumber !== 1n,
    })),
  }));
  world.flow.setPipeline(straight(retries(3, 100)));
  const source = world.source();
  source.push(orders(1, 50));
  world.time.pass(3_000);
  assertEquals(world.deadSequences, [1]);
  down.broken = false;
  assert(world.time.runUntil(() => source.acks.length === 50, 60_000));
  world.flow.close();
});
