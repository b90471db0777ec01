import { assert, assertEquals } from "@std/assert";
import {
  givesUpAfter,
  straight,
  through,
} from "../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import { passesOn, writesAll } from "../../../fixtures/flow/world_services.ts";
import { order, orders } from "../../../fixtures/flow/world_source.ts";
import { inLatin1 } from "../../../fixtures/wire/latin1.ts";
import {
  type Fields,
  lookupResponseMessage,
  processResponseMessage,
  recordBatchMessage,
} from "../../../fixtures/wire/record_messages.ts";

const badRecords: Readonly<Record<string, Fields>> = {
  RecordTypeNotText: { recordType: "Zxxe" },
  MetadataNotText: { metadata: { a: "b", name: "Zxxe" } },
  SourceIdNotText: { sourceId: "Zxxe" },
};

for (const pulled of [undefined, { sourceId: "orders", batchRecords: 100 }]) {
  const name = pulled === undefined ? "pushed" : "pulled";
  Deno.test(`Flow rejects only the records with invalid UTF-8 in a ${name} batch`, () => {
    for (const [reason, bad] of Object.entries(badRecords)) {
      const world = new FlowWorld();
      world.serve("archive", writesAll);
      world.flow.setPipeline(straight());
      const source = world.source(pulled);
      const records = [order(1), order(2, bad), order(3), order(4, bad)];
      source.session.accept(inLatin1(recordBatchMessage.encode({ records })));
      assert(world.time.runUntil(() => source.acks.length === 4, 5_000));
      assertEquals(
        source.acks.map(({ sequence, reason }) => `${sequence} ${reason}`)
          .sort(),
        ["1 None", `2 ${reason}`, "3 None", `4 ${reason}`],
      );
      assertEquals(world.sequencesOf("archive").flat(), [1, 3]);
      world.time.pass(1_000);
      assertEquals(world.committed.get("orders/0"), 3n);
      assertEquals(world.flow.inFlight.bytes, 0);
      world.flow.close();
    }
  });
}

Deno.test("Flow makes a dead letter only of the record for which its transform returned invalid UTF-8", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  world.serve("enrich", (records) => {
    const results = passesOn(records).results!.map((result, i) => ({
      ...result,
      outputRecords: [{
        ...records[i],
        metadata: { name: records[i]!.id.sequenceNumber === 2n ? "Zxxe" : "" },
      }],
    }));
    return { bytes: inLatin1(processResponseMessage.encode({ results })) };
  });
  world.flow.setPipeline(through("transform", givesUpAfter(2, 10)));
  const source = world.source();
  source.push(orders(1, 3));
  assert(world.time.runUntil(() => source.acks.length === 3, 60_000));
  assertEquals(world.sequencesOf("archive").flat().sort(), [1, 3]);
  assertEquals(world.letters.map(({ errorMessage }) => errorMessage), [
    "the transform returned a record whose metadata is not UTF-8",
  ]);
  world.flow.close();
});

Deno.test("Flow makes a dead letter only of the record for which its lookup returned invalid UTF-8", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  world.serve("enrich", (records) => {
    const results = records.map(({ id }) => ({
      originalId: id,
      status: 1,
      lookupData: {
        [id.sequenceNumber === 2n ? "Zxxe" : "name"]: new Uint8Array(1),
      },
    }));
    return { bytes: inLatin1(lookupResponseMessage.encode({ results })) };
  });
  world.flow.setPipeline(through("lookup", givesUpAfter(2, 10)));
  const source = world.source();
  source.push(orders(1, 3));
  assert(world.time.runUntil(() => source.acks.length === 3, 60_000));
  assertEquals(world.sequencesOf("archive").flat().sort(), [1, 3]);
  assertEquals(world.letters.length, 1);
  world.flow.close();
});
