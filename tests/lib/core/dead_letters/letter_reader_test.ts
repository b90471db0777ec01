import { assert, assertEquals, assertRejects } from "@std/assert";
import { nextTurn } from "../../../../lib/base/pause.ts";
import { systemScheduler } from "../../../../lib/base/scheduler.ts";
import { StorageError } from "../../../../lib/core/cluster/store/storage_error.ts";
import type { KvDeadLetters } from "../../../../lib/core/dead_letters/kv_dead_letters.ts";
import type { IndexedLetter } from "../../../../lib/core/dead_letters/letter_index.ts";
import { LetterReader } from "../../../../lib/core/dead_letters/letter_reader.ts";
import {
  headKey,
  partKey,
} from "../../../../lib/core/dead_letters/letter_record.ts";
import {
  letter,
  markOf,
  marks,
  openLetters,
  unbounded,
} from "../../../fixtures/flow/letters.ts";
import { inFolder } from "../../../fixtures/process/in_folder.ts";

async function indexed(store: KvDeadLetters): Promise<IndexedLetter[]> {
  return (await Array.fromAsync(store.slices())).flat();
}

/** The calls of the KV during `work`, and the values that they have asked for. */
async function readsOf(work: () => Promise<unknown>): Promise<number[]> {
  const { list } = Deno.Kv.prototype;
  let calls = 0, values = 0;
  Deno.Kv.prototype.list = function <T>(
    this: Deno.Kv,
    selector: Deno.KvListSelector,
    options?: Deno.KvListOptions,
  ) {
    calls++;
    values += options!.limit!;
    return list.call(this, selector, options) as Deno.KvListIterator<T>;
  };
  await work().finally(() => Deno.Kv.prototype.list = list);
  return [calls, values];
}

Deno.test("neighbouring dead letters share a read, and distant ones are left unread", () =>
  inFolder(async (folder) => {
    await using store = await openLetters(folder);
    const all = Array.from({ length: 100 }, (_, mark) => mark);
    const pipelineOf = (mark: number) =>
      mark % 2 ? "odd" : mark % 50 ? "even" : "rare";
    await store.put(
      all.map((mark) =>
        letter(mark, {
          pipelineId: pipelineOf(mark),
          bytes: mark === 97 || mark === 99 ? 100_000 : 100,
        })
      ),
      unbounded,
    );
    const expected = { odd: [2, 99 + 4], even: [2, 95 + 1], rare: [2, 2] };
    for (const [pipelineId, reads] of Object.entries(expected)) {
      const wanted = all.filter((mark) => pipelineOf(mark) === pipelineId);
      const listing = async () =>
        assertEquals(await marks(store, { pipelineId }), wanted);
      assertEquals(await readsOf(listing), reads, pipelineId);
    }
    assertEquals(await readsOf(() => store.list({}, "", 3).next()), [1, 3]);
    const paged = await Array.fromAsync(store.list({}, "", 3), markOf);
    assertEquals(paged, all);
  }));

Deno.test("a damaged, a deleted and a replaced dead letter do not harm the others of a read", () =>
  inFolder(async (folder) => {
    await using store = await openLetters(folder);
    const sizes = [100, 100, 100_000, 100_000, 100_000, 100_000, 100];
    await store.put(sizes.map((bytes, at) => letter(at, { bytes })), unbounded);
    const all = await indexed(store), ids = all.map(({ id }) => id);
    await store.discard({ ids: [ids[3]!] });
    const replacement = letter(40, { bytes: 70_000, replaces: ids[4]! });
    await store.put([replacement], unbounded);
    {
      using kv = await Deno.openKv(`${folder}/letters.kv`);
      await kv.set(headKey(ids[1]!), new Uint8Array(50));
      await kv.delete(partKey(ids[2]!, all[2]!.body.generation, 1));
      // The part of a write that is still running.
      await kv.set(partKey(ids[4]!, 1_000, 0), new Uint8Array(50));
    }
    const read = (await store.read(all)).map((each) =>
      each instanceof StorageError
        ? each.message.replace(/.*: dead letter /, "")
        : each && markOf(each)
    );
    assertEquals(read, [
      0,
      `${ids[1]} has a wrong checksum; discard it`,
      `${ids[2]} is incomplete; discard it`,
      undefined,
      40,
      5,
      6,
    ]);
    await assertRejects(() => marks(store), StorageError, ids[1]);
    assert(await store.discard({ ids: ids.slice(1, 3) }) === 2);
    assertEquals(await marks(store), [0, 40, 5, 6]);
  }));

Deno.test("LetterReader does not call a dead letter damaged while its removal is still committing", async () => {
  const letter = { id: "a" } as IndexedLetter;
  const index = new Map([[letter.id, letter]]);
  const commit = Promise.withResolvers<void>();
  const reader = new LetterReader({
    kv: { range: () => Promise.resolve([]) },
    place: "the test",
    nodeId: 1,
    index: { get: (id) => index.get(id), after: () => [] },
    scheduler: systemScheduler,
    writer: { caughtUp: () => commit.promise },
  });
  const read = reader.read([letter]);
  for (let turn = 0; turn < 10; turn++) await nextTurn();
  commit.resolve();
  index.clear();
  assertEquals(await read, [undefined]);
});
