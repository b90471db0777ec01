import { assertEquals } from "@std/assert";
import { SourceAccount } from "../../../../../lib/core/flow/acks/budget.ts";
import { claim } from "../../../../../lib/core/flow/admission/partition_claims.ts";
import type { Producer } from "../../../../../lib/core/flow/flow_context.ts";
import { PartitionWindow } from "../../../../../lib/core/flow/acks/partition_window.ts";

const ping = () => Promise.resolve();

function windows(count: number): PartitionWindow[] {
  return Array.from(
    { length: count },
    (_, partition) =>
      new PartitionWindow(
        new SourceAccount("orders"),
        partition,
        { entryMoved: () => {} },
        undefined,
      ),
  );
}

Deno.test("claim() gives a partition to one producer, and to another one after a disconnect or with the same name", () => {
  const [first, second] = windows(2);
  const ann = { producerId: "ann", isThere: true, ping };
  const bob = { producerId: "bob", isThere: true, ping };
  const again: Producer = { producerId: "ann", isThere: true, ping };
  const rivalsOf = (producer: Producer, ...own: PartitionWindow[]) => [
    ...claim(own, producer).rivals,
  ];
  assertEquals(rivalsOf(ann, first!), []);
  assertEquals(rivalsOf(bob, first!, second!), [ann]);
  assertEquals([first!.producer, second!.producer], [ann, bob]);
  assertEquals(rivalsOf(again, first!), []);
  assertEquals(first!.producer, again);
  ann.isThere = bob.isThere = false;
  assertEquals(rivalsOf(again, second!), []);
});
