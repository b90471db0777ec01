/** Goal: the first form of the ids of deleted dead letters opens whole. Method: a store that the commit 987bab987 has written. */
import { assertEquals } from "@std/assert";
import { marks, openLetters } from "../fixtures/flow/letters.ts";
import { inWritten } from "../fixtures/releases/released_data.ts";

Deno.test("a store of 987bab987 knows which dead letter of a sidecar it has discarded", () =>
  inWritten("987bab987/ended", async (cwd) => {
    await using letters = await openLetters(cwd);
    assertEquals(await marks(letters), [1]);
    const known = [2, 3].map((n) =>
      letters.spares.isKnown(`00000000000${n}-000000-${2 ** 52}`)
    );
    assertEquals(known, [true, false]);
  }));
