/** Goal: the tests with which a stage finds bad records cost no good record, no repeat and little time. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import { straight, through } from "../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import {
  passesOn,
  type Service,
  writesAll,
} from "../../../fixtures/flow/world_services.ts";
import { order } from "../../../fixtures/flow/world_source.ts";

type Fault = (rows: readonly number[]) => ReturnType<Service> | false;

interface Outcome {
  /** The rows of the calls that the failing service has passed, and those that the sink has written. */
  readonly passed: readonly number[];
  readonly written: readonly number[];
  readonly dead: readonly number[];
  readonly reasons: readonly string[];
  readonly ms: number;
}

const range = (first: number, last: number): number[] =>
  Array.from({ length: last - first + 1 }, (_, at) => first + at);

/** Sends rows that all have this key, for at most an hour. */
function run(
  kind: "sink" | "transform",
  count: number,
  key: string,
  fault: Fault,
): Outcome {
  const world = new FlowWorld();
  const isSink = kind === "sink";
  const passed: number[] = [];
  world.serve(isSink ? "archive" : "enrich", (records) => {
    const rows = records.map(({ id }) => Number(id.sequenceNumber));
    const failure = fault(rows);
    if (failure) return failure;
    passed.push(...rows);
    return isSink ? writesAll(records) : passesOn(records);
  }, { firstRecords: 1 });
  if (!isSink) world.serve("archive", writesAll);
  world.flow.setPipeline(
    isSink ? straight() : through(kind, { parallelism: 1 }),
  );
  const source = world.source();
  const startMs = world.time.monotonicMs();
  const fields = { key: new TextEncoder().encode(key) };
  source.push(range(1, count).map((row) => order(row, fields)));
  world.time.runUntil(() => source.acks.length === count, 3_600_000);
  void world.flow.close();
  return {
    passed,
    written: isSink ? passed : world.sequencesOf("archive").flat(),
    dead: world.deadSequences.toSorted((a, b) => a - b),
    reasons: world.letters.map(({ errorMessage }) => errorMessage),
    ms: world.time.monotonicMs() - startMs,
  };
}

function failsAt(bad: readonly number[], error: Code = Code.Unknown): Fault {
  return (rows) =>
    rows.some((row) => bad.includes(row)) && { error, afterMs: 10 };
}

/** An outage from row 2 on. It ends after 60 calls, or at the worst moment: just before a test. */
function outage(plan: ReturnType<Service>): Fault {
  let callsLeft = 60;
  return ([first]) => {
    if (first! > 2) callsLeft = 0;
    return first === 2 && callsLeft-- > 0 && plan;
  };
}

Deno.test("A transform with one call at a time gets no finished record again", () => {
  for (const key of ["", "a"]) {
    const { passed, dead } = run("transform", 40, key, failsAt(range(13, 17)));
    assertEquals(passed, [...range(1, 12), ...range(18, 40)]);
    assertEquals(dead, range(13, 17));
  }
});

Deno.test("A hundred bad rows in a row share one proof", () => {
  for (const kind of ["sink", "transform"] as const) {
    const { written, dead, ms } = run(kind, 200, "", failsAt(range(51, 150)));
    assertEquals(written, [...range(1, 50), ...range(151, 200)]);
    assertEquals(dead, range(51, 150));
    assert(ms < 300_000, `${ms} ms at a ${kind}`);
  }
});

Deno.test("The end of a transform's bad deploy costs no row without a key", () => {
  const { written } = run("transform", 20, "", outage({ error: Code.Unknown }));
  assertEquals(written, range(1, 20));
});

Deno.test("An outage with a connect timeout costs no record, and keeps the order", () => {
  for (const kind of ["sink", "transform"] as const) {
    for (const key of ["", "a"]) {
      const fault = outage({ error: Code.Unavailable, afterMs: 5_000 });
      assertEquals(run(kind, 20, key, fault).passed, range(1, 20));
    }
  }
});

Deno.test("The dead letter of an overtaken record says that it may be sound", () => {
  const { dead, reasons } = run(
    "sink",
    20,
    "a",
    outage({ error: Code.Unknown }),
  );
  assertEquals(dead, [2]);
  assertStringIncludes(reasons[0]!, "this record is sound");
});

Deno.test("Ten refused rows that lie far apart share two waits for a quota", () => {
  const bad = range(1, 10).map((n) => 38 * n);
  for (const kind of ["sink", "transform"] as const) {
    const { written, dead, ms } = run(
      kind,
      400,
      "",
      failsAt(bad, Code.ResourceExhausted),
    );
    assertEquals(written, range(1, 400).filter((row) => !bad.includes(row)));
    assertEquals(dead, bad);
    assert(ms < 180_000, `${ms} ms at a ${kind}`);
  }
});
