/**
 * Goal: the first forms of spares and of the ids of deleted dead letters open whole. Method: stores that commit
 * e8f988dcb wrote (see fixtures/releases/e8f988dcb/write.ts).
 */
import { assert, assertEquals } from "@std/assert";
import { marks, openLetters } from "../fixtures/flow/letters.ts";
import { inWritten } from "../fixtures/releases/released_data.ts";

Deno.test("a store of e8f988dcb knows its own lot, and adopts the spares that it holds", () =>
  inWritten("e8f988dcb/holder", async (cwd) => {
    await using letters = await openLetters(cwd);
    assertEquals(await marks(letters), [3]);
    assert(letters.spares.lot !== "");
    const [[name, lot]] = letters.spares.spareStore.lots;
    assertEquals(lot.below, 3);
    const onDamage = () => Promise.reject(new Error("a spare is damaged"));
    await letters.spares.adopt(name, [...lot.spares.keys()], onDamage);
    assertEquals((await marks(letters)).sort(), [1, 2, 3]);
  }));

Deno.test("a store of e8f988dcb knows which dead letter of a sidecar it has discarded", () =>
  inWritten("e8f988dcb/ended", async (cwd) => {
    await using letters = await openLetters(cwd);
    assertEquals(await marks(letters), [1]);
    const known = [2, 3].map((n) =>
      letters.spares.isKnown(`00000000000${n}-000000-${2 ** 52}`)
    );
    assertEquals(known, [true, false]);
  }));
