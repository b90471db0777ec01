import { assertEquals, assertStringIncludes } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import {
  ErrorPolicy,
  type Stage,
  UnavailablePolicy,
} from "../../../../proto/messages/router.ts";
import { retries, straight } from "../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import {
  drawDay,
  type Row,
  runDay,
  type StatedDay,
} from "../../../fixtures/flow/stated_days.ts";
import { runTrouble } from "../../../fixtures/flow/troubled_model.ts";
import {
  failsWith,
  type SeenRecord,
  type Service,
  writesAll,
} from "../../../fixtures/flow/world_services.ts";
import { order, orders } from "../../../fixtures/flow/world_source.ts";
import { testSeeds } from "../../../fixtures/test_seed.ts";

/** The table of the manual. Outages do not appear in it, because they change nothing. */
function model({ isBad, failures }: Row, { onError, maxAttempts }: StatedDay) {
  if (isBad) return { isDead: true, failures: 1 };
  const isDead = onError === "dead_letter" && failures >= maxAttempts;
  return { isDead, failures: isDead ? maxAttempts : failures };
}

const ascending = (rows: readonly number[]) => rows.toSorted((a, b) => a - b);

Deno.test("Each on_error gives each record the fate of the table, once and in order", () => {
  for (const seed of testSeeds(Number(Deno.env.get("SEEDS") ?? 100))) {
    const day = drawDay(seed);
    const { rows, ...settings } = day;
    const about = `SEED=${seed}: ${JSON.stringify(settings)}`;
    const { confirmed, stored, dead, failures } = runDay(day, seed);
    const rowsThat = (isDead: boolean): number[] =>
      rows.filter((row) => model(row, day).isDead === isDead).map(({ n }) => n);
    const byKey = (all: readonly number[]) =>
      Object.groupBy(all, (n) => rows[n - 1]!.key);
    assertEquals(ascending(dead), rowsThat(true), about);
    assertEquals(ascending(confirmed), rowsThat(false), about);
    assertEquals(byKey(stored), byKey(rowsThat(false)), about);
    if (rows[0]!.key !== "" || day.parallelism === 1) {
      assertEquals(byKey(confirmed), byKey(stored), about);
    }
    assertEquals(
      rows.map(({ n }) => failures.get(n) ?? 0),
      rows.map((row) => model(row, day).failures),
      about,
    );
  }
});

const isSecond = ({ id }: SeenRecord): boolean => id.sequenceNumber === 2n;
const failsAtSecond: Service = (records) =>
  records.some(isSecond)
    ? { error: Code.Unknown, message: "no price" }
    : writesAll(records);

function start(service: Service, stage: Partial<Stage>) {
  const world = new FlowWorld();
  world.serve("archive", service);
  const pipeline = straight({ ...retries(3, 1_000), ...stage });
  world.flow.setPipeline(pipeline);
  const trouble = () =>
    world.flow.report(pipeline.id)!.stages.get("archive")!.trouble?.message;
  const waitMinutes = () => world.time.runUntil(() => false, 300_000);
  return { world, source: world.source(), trouble, waitMinutes };
}

Deno.test("The default names its record while other lanes pass, until an edit to dead_letter frees it", () => {
  const { world, source, trouble, waitMinutes } = start(failsAtSecond, {
    onUnavailable: UnavailablePolicy.Drop,
    parallelism: 8,
  });
  const keyed = (n: number) => order(n, { key: Uint8Array.of(n) });
  source.push([1, 2].map(keyed));
  waitMinutes();
  source.push([3, 4, 5, 6].map(keyed));
  world.time.runUntil(() => source.acks.length > 1, 1_000);
  assertStringIncludes(
    trouble()!,
    'no price. "on_error: block" holds record 2',
  );
  assertStringIncludes(trouble()!, 'set "on_error: dead_letter"');
  assertEquals(world.deadSequences, []);

  world.flow.setPipeline(straight({ onError: ErrorPolicy.DeadLetter }));
  waitMinutes();
  assertEquals(world.deadSequences, [2]);
  assertEquals([source.acks.length, trouble()], [6, undefined]);
});

Deno.test("With each on_error, records follow on_unavailable while their service is away or busy", () => {
  for (
    const onError of [undefined, ErrorPolicy.Block, ErrorPolicy.DeadLetter]
  ) {
    for (const code of [Code.Unavailable, Code.ResourceExhausted]) {
      const onUnavailable = UnavailablePolicy.DeadLetter;
      const run = start(failsWith(code), { onError, onUnavailable });
      run.source.push(orders(1, 3));
      run.waitMinutes();
      assertEquals(run.world.deadSequences, [1, 2, 3]);
    }
  }
});

Deno.test("on_error: dead_letter spares the records that a service fails together with another", () => {
  const inPairs: Service = (records) => ({
    results: records.map(({ id }, at) => ({
      recordId: id,
      success: at >> 1 !== records.findIndex(isSecond) >> 1,
      retryable: true,
    })),
  });
  const run = start(inPairs, { onError: ErrorPolicy.DeadLetter });
  run.source.push(orders(1, 6));
  run.waitMinutes();
  assertEquals([run.world.deadSequences, run.source.acks.length], [[2], 6]);
});

Deno.test("on_error: dead_letter blames only the records that crash their service, also beside other calls", () => {
  for (const seed of testSeeds(10)) {
    const { faults } = runTrouble({
      kind: seed % 2 ? "sink" : "transform",
      onError: ErrorPolicy.DeadLetter,
      rows: 60,
      keys: 20,
      parallelism: 8,
      replicas: 1,
      bad: [3, 17, 18],
      refusal: { error: Code.Unknown, message: "crash" },
      restartMs: 4_000,
    }, seed);
    assertEquals(faults, [], `SEED=${seed}`);
  }
});
