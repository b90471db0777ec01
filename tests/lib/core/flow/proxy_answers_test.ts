/** A proxy answers in place of a service that is away. */
import { assert, assertEquals } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import { ErrorPolicy } from "../../../../proto/messages/router.ts";
import { straight } from "../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import {
  type CallPlan,
  writesAll,
} from "../../../fixtures/flow/world_services.ts";
import { orders } from "../../../fixtures/flow/world_source.ts";

/** While `failure` is set, each call of the sink fails in that way. */
class Shop {
  readonly world = new FlowWorld();
  readonly stored: number[] = [];
  failure: CallPlan<never> | undefined;

  constructor(pipeline = straight()) {
    this.world.serve("archive", (records) => {
      if (this.failure) return this.failure;
      this.stored.push(...records.map(({ id }) => Number(id.sequenceNumber)));
      return writesAll(records);
    });
    this.world.flow.setPipeline(pipeline);
  }
}

Deno.test("Records wait while a proxy has no route, with each on_error", async () => {
  const { DeadLetter, Block } = ErrorPolicy;
  for (const onError of [DeadLetter, Block, undefined]) {
    const shop = new Shop(straight({ onError }));
    const { world } = shop;
    shop.failure = { error: Code.Unimplemented, noAnswer: "proxy" };
    world.source().push(orders(1, 4));
    world.time.pass(600_000);
    shop.failure = undefined;
    world.time.pass(600_000);
    assertEquals([shop.stored, world.deadSequences], [[1, 2, 3, 4], []]);
    await world.flow.close();
  }
});

/** The kinds of limit that the status shows during an outage that follows two short ones. */
async function limitsDuring(failure: CallPlan<never>): Promise<Set<string>> {
  const pipeline = straight();
  const shop = new Shop(pipeline);
  const { world } = shop;
  const source = world.source();
  for (const n of [1, 2]) {
    shop.failure = failure;
    source.push(orders(n, n));
    world.time.pass(500);
    shop.failure = undefined;
    assert(world.time.runUntil(() => shop.stored.length === n));
    world.time.pass(100);
  }
  shop.failure = failure;
  source.push(orders(3, 50));
  const kinds = new Set<string>();
  for (let seconds = 0; seconds < 60; seconds++) {
    world.time.pass(1_000);
    const { limit } = world.flow.report(pipeline.id)!.stages.get("archive")!;
    if (limit) kinds.add(limit.kind);
  }
  await world.flow.close();
  return kinds;
}

Deno.test("The status advises a higher quota only if the service itself refuses", async () => {
  const error = Code.Unavailable;
  assertEquals(await limitsDuring({ error }), new Set(["quota"]));
  assertEquals(await limitsDuring({ error, noAnswer: "proxy" }), new Set());
});
