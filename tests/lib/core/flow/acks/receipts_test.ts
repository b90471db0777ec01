import { assertEquals } from "@std/assert";
import type { InboundBatch } from "../../../../../lib/core/flow/acks/inbound_batch.ts";
import {
  type Giver,
  partReceiptsMax,
  Receipts,
} from "../../../../../lib/core/flow/acks/receipts.ts";

const [batch, later] = [{}, {}] as [InboundBatch, InboundBatch];
const mail = { isUnrouted: false } as Giver;

Deno.test("Receipts know a record by its place, and by its part or its lineage", () => {
  const receipts = new Receipts();
  receipts.writerOf(batch, mail)(1, 7, 9);
  const has = (place: number, mark: "part" | "lineage", value: number) =>
    receipts.has({ batch, place }, mail, mark, value);
  assertEquals([has(1, "part", 7), has(1, "lineage", 9)], [true, true]);
  assertEquals([has(1, "part", 9), has(0, "part", 7)], [false, false]);
  assertEquals([...receipts.giversIn(batch)], [undefined, [mail]]);
  receipts.forget(batch);
  assertEquals(receipts.giversIn(batch), []);
});

Deno.test("Receipts keep only the first part of a record while they are full", () => {
  const receipts = new Receipts(), fill = receipts.writerOf(batch, mail);
  for (let part = 1; part <= partReceiptsMax + 1; part++) fill(0, part, part);
  const keeps = (part: number): boolean => {
    receipts.writerOf(later, mail)(0, part, part);
    return receipts.has({ batch: later, place: 0 }, mail, "part", part);
  };
  assertEquals([keeps(1), keeps(2)], [true, false]);
  receipts.forget(batch);
  assertEquals(keeps(3), true);
});
