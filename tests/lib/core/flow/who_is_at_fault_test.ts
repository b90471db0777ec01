import { assert, assertEquals } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import { ErrorPolicy } from "../../../../proto/messages/router.ts";
import { codeName } from "../../../../lib/core/flow/failure.ts";
import {
  batches,
  givesUpAfter,
  retries,
  straight,
  through,
} from "../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import { liveThrough } from "../../../fixtures/flow/ordinary_days.ts";
import {
  passesOn,
  type SeenRecord,
  type Service,
  writesAll,
} from "../../../fixtures/flow/world_services.ts";
import { order, orders } from "../../../fixtures/flow/world_source.ts";
import { testSeeds } from "../../../fixtures/test_seed.ts";
import {
  drawTrouble,
  runTrouble,
  type Trouble,
} from "../../../fixtures/flow/troubled_model.ts";

const encoder = new TextEncoder();
const seeds = Number(Deno.env.get("SEEDS") ?? 60);

/** True if one of the records has this sequence number. */
function has(records: readonly SeenRecord[], sequence: number): boolean {
  return records.some(({ id }) => id.sequenceNumber === BigInt(sequence));
}

function keyedOrders(count: number, keys: number) {
  return Array.from(
    { length: count },
    (_, at) => order(at + 1, { key: encoder.encode(`${at % keys}`) }),
  );
}

const ascending = (rows: readonly number[]) => rows.toSorted((a, b) => a - b);

Deno.test("In any outage, only bad records become dead letters, and the others arrive once and in order", () => {
  for (const seed of testSeeds(seeds)) {
    const days = liveThrough(seed);
    const about = `SEED=${seed}: ${days.about}`;
    assertEquals(ascending(days.dead), days.bad, about);
    assertEquals(ascending(days.stored), days.good, about);
    assertEquals(days.late, [], about);
    assertEquals(days.repeated, [], about);
    assert(days.largest[0] <= days.largest[1], `${days.largest}, ${about}`);
  }
});

Deno.test("Drawn quotas, wordings and crashes blame no record, and keep the order", () => {
  for (const seed of testSeeds(seeds)) {
    const trouble = drawTrouble(seed);
    const about = `SEED=${seed}: ${JSON.stringify(trouble)}`;
    assertEquals(runTrouble(trouble, seed).faults, [], about);
  }
});

Deno.test("The words of a quota set the pace of calls, as its status does", () => {
  const msWith = (refusal: Trouble["refusal"]): number => {
    const lanes = { kind: "transform", parallelism: 8, replicas: 1 } as const;
    const rows = { rows: 200, keys: 0, bad: [], quota: "even" } as const;
    const { faults, ms } = runTrouble({ ...lanes, ...rows, refusal }, 1);
    assertEquals(faults, []);
    return ms;
  };
  const message = "Rate limit reached";
  const ms = msWith({ error: Code.ResourceExhausted, message });
  assertEquals(msWith({ error: Code.Unknown, message }), ms);
  assertEquals(msWith({ message }), ms);
});

Deno.test("A quota that is used up for a quarter of an hour at a time blames no record", () => {
  const windowMs = 900_000;
  for (
    const [keys, parallelism] of [[1, 1], [3, 8], [12, 1], [12, 8]] as const
  ) {
    const world = new FlowWorld();
    let used = 0;
    world.serve("archive", (records) => {
      // The first window ends early.
      const windows = Math.ceil(world.time.monotonicMs() / windowMs + 0.85);
      if (used + records.length > 3 * windows) {
        return { error: Code.ResourceExhausted };
      }
      used += records.length;
      return writesAll(records);
    }, { firstRecords: 1 });
    world.flow.setPipeline(straight({ parallelism }));
    const source = world.source();
    source.push(keyedOrders(10, keys));
    assert(world.time.runUntil(() => source.acks.length === 10, 4 * windowMs));
    assertEquals(world.deadSequences, [], `${keys} keys`);
    assertEquals(used, 10);
    world.flow.close();
  }
});

Deno.test("An outage that ends after any call costs no record of a key, and keeps their order", () => {
  for (let failures = 1; failures <= 30; failures++) {
    const world = new FlowWorld();
    const written: number[] = [];
    world.serve("archive", (records) => {
      if (world.calls.length <= failures) return { error: Code.Unknown };
      written.push(...records.map(({ id }) => Number(id.sequenceNumber)));
      return writesAll(records);
    });
    world.flow.setPipeline(straight());
    const source = world.source();
    source.push(keyedOrders(6, 1));
    world.time.runUntil(() => source.acks.length === 6, 600_000);
    assertEquals([written, world.deadSequences], [[1, 2, 3, 4, 5, 6], []]);
  }
});

Deno.test("With on_error: dead_letter, a record that crashes its replica takes no record of another lane with it", () => {
  for (const row of [1, 2, 3, 4, 5, 6]) {
    const trouble: Trouble = {
      kind: "transform",
      onError: ErrorPolicy.DeadLetter,
      parallelism: 16,
      rows: 8,
      keys: 8,
      replicas: 1,
      bad: [row],
      refusal: { message: "" },
      restartMs: 30_000,
    };
    const { faults } = runTrouble(trouble, 1);
    assertEquals(faults, [], `row ${row}`);
  }
});

/** A service that needs `msPerRecord` for each record, with a timeout of `attemptMs`. */
function slow(
  service: Service,
  msPerRecord: number,
  attemptMs: number,
): Service {
  return (records) => {
    const afterMs = records.length * msPerRecord;
    return afterMs >= attemptMs
      ? { error: Code.DeadlineExceeded, afterMs: attemptMs }
      : { ...service(records), afterMs };
  };
}

for (const kind of ["sink", "transform", "lookup"] as const) {
  Deno.test(`Flow adapts the size of calls to a slow ${kind}`, () => {
    const world = new FlowWorld();
    const finds: Service = (records) => ({
      results: records.map(({ id }) => ({ originalId: id, status: 1 })),
    });
    const service =
      { sink: writesAll, transform: passesOn, lookup: finds }[kind];
    const name = kind === "sink" ? "archive" : "enrich";
    world.serve(name, slow(service, 20, 30_000), { firstRecords: 1 });
    if (kind !== "sink") world.serve("archive", writesAll);
    world.flow.setPipeline(kind === "sink" ? straight() : through(kind));
    const source = world.source();
    source.push(orders(1, 4_000));
    assert(world.time.runUntil(() => source.acks.length === 4_000, 150_000));
    assertEquals(world.letters, []);
    const sizes = world.callsOf(name).map(({ records }) => records.length);
    assertEquals([sizes[0], Math.max(...sizes)], [1, 50]);
    world.flow.close();
  });
}

for (
  const error of [Code.NotFound, Code.FailedPrecondition, Code.PermissionDenied]
) {
  Deno.test(`Flow makes a dead letter of the one record for which a sink ends its calls with ${Code[error]}`, () => {
    const world = new FlowWorld();
    world.serve(
      "archive",
      (records) => has(records, 2) ? { error } : writesAll(records),
    );
    world.flow.setPipeline(straight(givesUpAfter(2, 100)));
    const source = world.source();
    source.push(orders(1, 4));
    assert(world.time.runUntil(() => source.acks.length === 4, 1_000));
    assertEquals(world.deadSequences, [2]);
    const [letter] = world.letters;
    assertEquals([letter!.errorCode, letter!.attempts], [codeName(error), 2]);
    world.flow.close();
  });
}

Deno.test("Flow makes a dead letter of the one record that crashes a sink with other clients", () => {
  const world = new FlowWorld();
  let isDown = false;
  world.serve("archive", (records) => {
    if (isDown) return { error: Code.Unavailable, noAnswer: "unsent" };
    if (!has(records, 40)) return { ...writesAll(records), afterMs: 5 };
    isDown = true;
    world.time.after(300, () => isDown = false);
    return { error: Code.Unavailable, noAnswer: "lost" };
  });
  world.flow.setPipeline(
    straight({ ...givesUpAfter(3, 100), ...batches(10), parallelism: 4 }),
  );
  const source = world.source();
  for (let n = 1; n <= 400; n++) {
    source.push([order(n, { key: encoder.encode(`key-${n % 20}`) })]);
  }
  assert(world.time.runUntil(() => source.acks.length === 400, 60_000));
  assertEquals(world.deadSequences, [40]);
  world.flow.close();
});

Deno.test("Flow waits while a proxy answers instead of the service", () => {
  for (const count of [1, 500]) {
    const world = new FlowWorld();
    let isAway = true;
    world.serve(
      "archive",
      (records) =>
        isAway
          ? { error: Code.Unavailable, noAnswer: "proxy" }
          : writesAll(records),
    );
    world.flow.setPipeline(straight());
    const source = world.source();
    source.push(orders(1, count));
    world.time.pass(300_000);
    const { trouble } = world.flow.report("orders")!.stages.get("archive")!;
    assertEquals(trouble?.code, "UNAVAILABLE");
    isAway = false;
    assert(world.time.runUntil(() => source.acks.length === count, 30_000));
    assertEquals(world.letters, []);
    world.flow.close();
  }
});

Deno.test("Flow treats a service that tried no record as unavailable, and retries records that were not tried", () => {
  const world = new FlowWorld();
  let calls = 0;
  // This sink keeps the order of a key, so it does not try records behind a failed one.
  world.serve("archive", (records) => {
    calls++;
    if (calls === 3) {
      return {
        results: records.map(({ id }) => ({ recordId: id, notTried: true })),
      };
    }
    const failing = calls < 5
      ? records.findIndex((record) => has([record], 2))
      : -1;
    return {
      results: records.map(({ id }, i) => {
        if (failing < 0 || i < failing) return { recordId: id, success: true };
        return i > failing
          ? { recordId: id, notTried: true }
          : { recordId: id, success: false, retryable: true };
      }),
    };
  });
  world.flow.setPipeline(straight(retries(4, 100)));
  const source = world.source();
  source.push(orders(1, 4));
  assert(world.time.runUntil(() => source.acks.length === 4, 10_000));
  assertEquals(world.letters, []);
  assertEquals(world.sequencesOf("archive"), [
    [1, 2, 3, 4],
    [2, 3, 4],
    [2, 3, 4],
    [2, 3, 4],
    [2],
    [3, 4],
  ]);
  assertEquals(world.callsOf("archive")[0]!.request.options, {
    ...(world.callsOf("archive")[0]!.request.options as object),
    acceptsNotTried: true,
  });
  world.flow.close();
});

Deno.test("Flow continues if every batch has a bad record and the next stage has little room", () => {
  const world = new FlowWorld();
  world.serve("enrich", (records) => ({
    results: records.map((record) =>
      record.id.sequenceNumber % 1_000n === 0n
        ? { originalId: record.id, status: 3, recordAtFault: true }
        : { originalId: record.id, status: 1, outputRecords: [record] }
    ),
  }));
  world.serve("archive", writesAll);
  world.flow.setPipeline(through("transform"));
  const source = world.source();
  const keyed = (sequence: number) =>
    order(sequence, { key: encoder.encode(`${sequence}`) });
  for (let first = 1; first < 20_000; first += 500) {
    source.push(Array.from({ length: 500 }, (_, at) => keyed(first + at)));
  }
  assert(world.time.runUntil(() => source.acks.length === 20_000, 120_000));
  assertEquals(
    world.deadSequences,
    Array.from({ length: 20 }, (_, at) => 1_000 * (at + 1)),
  );
  world.flow.close();
});

Deno.test("Flow keeps refused records through an outage that follows", () => {
  const world = new FlowWorld();
  let calls = 0, isBack = false;
  world.serve("archive", (records) => {
    if (isBack) return writesAll(records);
    return ++calls > 1 ? { error: Code.Internal } : {
      results: records.map(({ id }) => ({
        recordId: id,
        success: id.sequenceNumber > 8n,
        retryable: true,
      })),
    };
  });
  world.flow.setPipeline(straight(retries(3, 100)));
  const source = world.source();
  source.push(orders(1, 10));
  world.time.pass(10_000);
  isBack = true;
  assert(world.time.runUntil(() => source.acks.length === 10, 60_000));
  assertEquals(world.letters, []);
  world.flow.close();
});
