import { assertEquals } from "@std/assert";
import type { InboundBatch } from "../../../../../lib/core/flow/acks/inbound_batch.ts";
import {
  type Giver,
  Mark,
  partPrintsMax,
  Receipts,
} from "../../../../../lib/core/flow/acks/receipts.ts";

const [batch, later] = [{}, {}] as [InboundBatch, InboundBatch];
const giver = { isUnrouted: false } as Giver;
const partWith = (print: number) => -4 - print;

Deno.test("Receipts have each mark of a record once, and each print of its parts", () => {
  const receipts = new Receipts(), write = receipts.writerOf(batch, giver);
  for (const mark of [9, 9, partWith(7), Mark.Kept, partWith(7), 9]) {
    write(1, mark);
  }
  write(2, 9);
  const whole = { giver, mark: 9, prints: [] };
  assertEquals(
    [...receipts.of(batch)],
    [
      undefined,
      [
        whole,
        { giver, mark: Mark.Part, prints: [7, 7] },
        { giver, mark: Mark.Kept, prints: [] },
      ],
      [whole],
    ],
  );
  receipts.forget(batch);
  assertEquals(receipts.of(batch), []);
});

Deno.test("Receipts note a part without its print while they are full", () => {
  const receipts = new Receipts(), fill = receipts.writerOf(batch, giver);
  for (let part = 1; part <= partPrintsMax; part++) fill(0, partWith(part));
  const printsAfter = (print: number) => {
    receipts.writerOf(later, giver)(0, partWith(print));
    return receipts.of(later)[0]!.map(({ prints }) => prints);
  };
  assertEquals(printsAfter(1), [[]]);
  receipts.forget(batch);
  assertEquals(printsAfter(2), [[2]]);
});
