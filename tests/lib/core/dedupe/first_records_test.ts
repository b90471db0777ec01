import { assertEquals } from "@std/assert";
import type { Digest } from "../../../../lib/core/dedupe/digest.ts";
import { FirstRecords } from "../../../../lib/core/dedupe/first_records.ts";

interface First {
  readonly digest: Digest;
  next: First | undefined;
}

Deno.test("FirstRecords finds and deletes each record of one bucket", () => {
  const digest = (d: number) => ({ a: -1, b: 0, c: 0, d });
  for (const deleted of [0, 1, 2]) {
    const firsts = new FirstRecords<First>();
    for (const d of [0, 1, 2]) {
      firsts.add({ digest: digest(d), next: undefined });
    }
    firsts.delete(firsts.get(digest(deleted))!);
    assertEquals(
      [0, 1, 2].map((d) => firsts.get(digest(d))?.digest.d),
      [0, 1, 2].map((d) => d === deleted ? undefined : d),
    );
  }
});
