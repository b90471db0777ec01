import { assertEquals } from "@std/assert";
import { SlotIndex } from "../../../../../lib/core/flow/acks/slot_index.ts";

Deno.test("SlotIndex finds the slots of each hash, as a map does", () => {
  const index = new SlotIndex();
  const model = new Map<number, number>();
  for (let step = 1; step < 2_000; step++) {
    const slot = 1 + step * step % 97;
    const hash = 1 + step % 7 * 64;
    if (model.delete(slot)) index.delete(slot);
    else {
      model.set(slot, hash);
      index.add(slot, hash);
    }
    const found = new Set<number>();
    for (let at = index.first(hash); at; at = index.after(at)) found.add(at);
    const slots = model.keys().filter((each) => model.get(each) === hash);
    assertEquals(found, new Set(slots));
  }
});
