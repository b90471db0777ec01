/** Goal: a stage that waits names the option that mends it. Method: the advice is followed, in virtual time. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import {
  ErrorPolicy,
  type Stage,
  UnavailablePolicy,
} from "../../../../proto/messages/router.ts";
import {
  batches,
  duration,
  retries,
  straight,
  through,
} from "../../../fixtures/flow/flow_pipelines.ts";
import { stage } from "../../../fixtures/flow/pipelines.ts";
import { ProblemWorld } from "../../../fixtures/flow/problem_world.ts";
import {
  failsWith,
  passesOn,
  type Service,
  writesAll,
} from "../../../fixtures/flow/world_services.ts";
import { orders } from "../../../fixtures/flow/world_source.ts";

const minuteMs = 60_000;

function runWith(
  service: Service,
  stage: Partial<Stage> = {},
  sink = writesAll,
): ProblemWorld {
  const world = new ProblemWorld();
  const pipeline = through("transform", stage);
  const { attemptTimeoutMs } = pipeline.stages[1]!.retry;
  const timed: Service = (records) => {
    const plan = service(records);
    return (plan.afterMs ?? 0) > attemptTimeoutMs
      ? { error: Code.DeadlineExceeded, afterMs: attemptTimeoutMs }
      : plan;
  };
  world.flow.setPipeline(pipeline);
  world.serve("enrich", timed, { firstRecords: 1 });
  world.serve("archive", sink);
  world.source().push(orders(1, 40));
  world.time.pass(10 * minuteMs);
  return world;
}

function assertMends(
  option: string,
  service: Service,
  stage: Partial<Stage>,
): void {
  const stuck = runWith(service);
  for (let look = 0; look < 20; look++) {
    assertStringIncludes(stuck.report.open[0]!.advice, option);
    stuck.time.pass(7_000);
  }
  let written = 0;
  const mended = runWith(service, stage, (records) => {
    written += records.length;
    return writesAll(records);
  });
  assertEquals([written, mended.report.open, mended.letters], [40, [], []]);
}

Deno.test("a call that always times out names attempt_timeout", () => {
  const attemptTimeout = duration(5 * minuteMs);
  assertMends(
    "retry.attempt_timeout",
    (records) => ({ ...passesOn(records), afterMs: 40_000 }),
    { retry: { ...retries(4, 100).retry!, attemptTimeout } },
  );
});

Deno.test("the dead letter of the only slow record names attempt_timeout", () => {
  const { letters } = runWith((records) => ({
    ...passesOn(records),
    afterMs: records.some(({ id }) => id.sequenceNumber === 5n) ? 40_000 : 1,
  }), { onError: ErrorPolicy.DeadLetter });
  assertEquals(letters.length, 1);
  assertStringIncludes(
    Deno.inspect(letters, { strAbbreviateSize: Infinity }),
    "retry.attempt_timeout",
  );
});

Deno.test("a model that fails on each batch of one names batch.max_records", () => {
  assertMends(
    "batch.max_records",
    (records) =>
      records.length === 1 ? { error: Code.Unknown } : passesOn(records),
    batches(8),
  );
});

Deno.test("no option is named if it cannot help", () => {
  let calls = 0;
  const worlds = [
    runWith(() => ({ error: Code.DeadlineExceeded, message: "timeout" })),
    runWith(() => ({ error: Code.Unauthenticated })),
    runWith(() => ({ error: Code.Unavailable })),
    runWith(() => ({ error: Code.Unknown }), batches(8)),
    runWith((records) => calls++ ? { error: Code.Unknown } : passesOn(records)),
  ];
  for (const { report: { open: [problem] } } of worlds) {
    assert(problem);
    const text = problem.detail + problem.advice;
    assert(!/attempt_timeout|max_records/.test(text), text);
  }
});

Deno.test("records that wait after an ordinary error name on_error", () => {
  const services: Service[] = [
    () => ({ error: Code.Unknown }),
    () => ({ error: Code.Aborted }),
    (records) => ({
      results: records.map(({ id }) => ({ originalId: id, status: 3 })),
    }),
  ];
  for (const service of services) {
    const { advice } = runWith(service).report.open[0]!;
    assertStringIncludes(advice, "on_error: dead_letter");
    const freed = runWith(service, { onError: ErrorPolicy.DeadLetter });
    assertEquals(freed.letters.length, 40);
  }
  const away = runWith(() => ({ error: Code.Unavailable, noAnswer: "unsent" }));
  assert(!away.report.open[0]!.advice.includes("on_error"));
});

/** The sink of "orders" is in trouble, and the pipeline "audit" reads the same source. */
function besideReader(sink: Partial<Stage>, service?: Service) {
  const world = new ProblemWorld(), producer = world.source();
  const { serviceSelector } = stage("audit", "sink");
  world.flow.setPipeline(straight(sink));
  world.flow.setPipeline(straight({ serviceSelector }, { id: "audit" }));
  world.serve("audit", writesAll);
  if (service) world.serve("archive", service);
  producer.push(orders(1, 10));
  world.time.pass(2 * minuteMs);
  return { world, producer, advice: world.report.open[0]!.advice };
}

Deno.test("the way to part a sink from another reader is named exactly if it works", () => {
  const codes = [
    Code.Unknown,
    Code.Unavailable,
    Code.Unauthenticated,
    Code.ResourceExhausted,
  ];
  for (const sink of [{}, { onError: ErrorPolicy.Block }]) {
    for (const service of [undefined, ...codes.map(failsWith)]) {
      const { world, producer, advice } = besideReader(sink, service);
      const onUnavailable = UnavailablePolicy.DeadLetter;
      world.flow.setPipeline(straight({ ...sink, onUnavailable }));
      world.time.pass(20 * minuteMs);
      const isNamed = advice.includes('To part them, set "on_unavailable');
      assertEquals(producer.acks.length, isNamed ? 10 : 0, advice);
      assertEquals(world.sequencesOf("audit").flat().length, 10);
    }
  }
});

Deno.test("a pulled sink is advised no option that it ignores", () => {
  const serviceSelector = {
    ...stage("archive", "sink").serviceSelector!,
    labels: { "conveyor/delivery": "pull" },
  };
  const { advice } = besideReader({ serviceSelector });
  assertStringIncludes(advice, "a source of its own");
  assert(!advice.includes("on_unavailable"), advice);
});
