/** Goal: the first form of spares opens whole. Method: a store that the commit 6a13ad36e has written. */
import { assert, assertEquals } from "@std/assert";
import { marks, openLetters } from "../fixtures/flow/letters.ts";
import { inWritten } from "../fixtures/releases/released_data.ts";

Deno.test("a store of 6a13ad36e knows its own lot, and adopts the spares that it holds", () =>
  inWritten("6a13ad36e/holder", async (cwd) => {
    await using letters = await openLetters(cwd);
    assertEquals(await marks(letters), [3]);
    assert(letters.spares.lot !== "");
    const [[name, lot]] = letters.spares.shelf.lots;
    assertEquals(lot.below, 3);
    const onDamage = () => Promise.reject(new Error("a spare is damaged"));
    await letters.spares.adopt(name, [...lot.spares.keys()], onDamage);
    assertEquals((await marks(letters)).sort(), [1, 2, 3]);
  }));
