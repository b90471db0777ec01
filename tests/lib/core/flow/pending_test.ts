import { assert, assertEquals, assertMatch } from "@std/assert";
import {
  ErrorPolicy,
  UnavailablePolicy,
} from "../../../../proto/messages/router.ts";
import { WriteStatus } from "../../../../proto/messages/sink.ts";
import {
  batches,
  retries,
  straight,
} from "../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import {
  type Service,
  writesAll,
} from "../../../fixtures/flow/world_services.ts";
import { orders } from "../../../fixtures/flow/world_source.ts";

const results: Record<string, Service> = {
  "no results": () => ({}),
  "successes": writesAll,
  "refusals": (records) => ({
    results: records.map(({ id }) => ({ recordId: id, error: "not yet" })),
  }),
};

const policies = [
  {},
  { onError: ErrorPolicy.DeadLetter },
  { onUnavailable: UnavailablePolicy.DeadLetter },
  { onUnavailable: UnavailablePolicy.Drop },
];

for (const [name, answer] of Object.entries(results)) {
  Deno.test(`records wait under each policy while a sink answers PENDING with ${name}`, () => {
    for (const policy of policies) {
      const world = new FlowWorld();
      const stored: number[] = [];
      let isMended = false;
      world.serve("archive", (records) => {
        if (!isMended) {
          return { ...answer(records), status: WriteStatus.Pending };
        }
        stored.push(...records.map(({ id }) => Number(id.sequenceNumber)));
        return writesAll(records);
      });
      const settings = { ...batches(2), ...retries(2, 1_000), ...policy };
      world.flow.setPipeline(straight(settings));
      const source = world.source();
      source.push(orders(1, 5));
      world.time.pass(120_000);
      assertEquals([source.acks, world.letters], [[], []]);
      assert(world.calls.length < 300, "the retries have pauses");
      const { trouble } = world.flow.report("orders")!.stages.get("archive")!;
      assertMatch(trouble!.message, /PENDING.*store the records before/);
      isMended = true;
      assert(world.time.runUntil(() => source.acks.length === 5, 60_000));
      assertEquals([stored, world.letters], [[1, 2, 3, 4, 5], []]);
      assertEquals(world.flow.troubledIds, []);
      world.flow.close();
    }
  });
}
