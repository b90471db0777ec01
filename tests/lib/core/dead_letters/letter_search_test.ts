import { assertEquals } from "@std/assert";
import { lettersOf } from "../../../../lib/core/dead_letters/letter_search.ts";
import { letterInlineBytesMax } from "../../../../lib/core/dead_letters/letter_record.ts";
import {
  letter,
  openLetters,
  unbounded,
} from "../../../fixtures/flow/letters.ts";
import { order } from "../../../fixtures/flow/world_source.ts";
import { inFolder } from "../../../fixtures/process/in_folder.ts";
import { recordMessage } from "../../../fixtures/wire/record_messages.ts";

Deno.test("a list skips only the dead letters that are known to have no key, also after a restart", () =>
  inFolder(async (folder) => {
    const payload = new Uint8Array(2 * letterInlineBytesMax),
      key = Uint8Array.of(0);
    const put = [{}, { key }, { payload }, { key, payload }].map((each, n) =>
      letter(n, {
        record: recordMessage.encode({ ...order(n), key: undefined, ...each }),
      })
    );
    // The start reads no large record.
    for (const expected of [[1, 3], [1, 2, 3]]) {
      await using store = await openLetters(folder);
      if (store.count === 0) await store.put(put, unbounded);
      const listed = await Array.fromAsync(store.list({ skipsKeyless: true }));
      assertEquals(listed.map(({ lineage }) => lineage), expected);
    }
  }));

Deno.test("lettersOf() finds small and large dead letters after a restart, and reads other large ones only once", async () => {
  await inFolder(async (folder) => {
    const payload = new Uint8Array(2 * letterInlineBytesMax);
    const records = [
      order(7),
      order(7, { payload }),
      order(7, { sourceId: "other" }),
      order(8, { payload }),
      order(7, { partition: 1 }),
      order(9),
    ];
    const before = await openLetters(folder);
    await before.put(
      records.map((each, n) =>
        letter(n, { record: recordMessage.encode(each) })
      ),
      unbounded,
    );
    await before.close();
    await using store = await openLetters(folder);
    for (const expected of [4, 3]) {
      let reads = 0;
      const found = await lettersOf({
        sourceId: "orders",
        partition: 0,
        sequenceNumber: 7n,
      }, {
        slices: () => store.slices(),
        get: (id) => store.get(id).finally(() => reads++),
      }, new AbortController().signal);
      assertEquals(
        [found.map(({ lineage }) => lineage), reads],
        [[0, 1], expected],
      );
    }
  });
});
