import { assertEquals } from "@std/assert";
import { Code, ConveyorError } from "../../../../lib/base/errors.ts";
import {
  CursorRead,
  type CursorReadParts,
} from "../../../../lib/sdk/cursors/cursor_read.ts";

/** Closes a read during a save, which then fails. `saves` has the cursors of the later saves. */
async function closeDuringSave(answer: () => Promise<boolean>) {
  const stalled = Promise.withResolvers<boolean>();
  const saves: unknown[] = [];
  let attempts = 0;
  const parts: CursorReadParts = {
    source: {},
    sourceId: "orders",
    partition: 0,
    position: 1n,
    report: () => {},
    store: {
      load: () => Promise.resolve(undefined),
      epoch: () => Promise.resolve(0),
      save: () => Promise.resolve(),
      advance: (_, { cursor }) => {
        if (++attempts === 1) return stalled.promise;
        saves.push(cursor);
        return answer();
      },
    },
  };
  const read = await CursorRead.start(parts);
  const source = { read: () => ReadableStream.from([2]) };
  const { signal } = new AbortController();
  for await (const count of read.items(source, (count) => count, signal)) {
    read.settle(read.ledger.add(count, (i) => `after ${i}`), [0, count]);
  }
  const closed = read.close();
  stalled.reject(new Error("no answer"));
  await closed;
  return { read, parts, saves };
}

Deno.test("CursorRead saves again if a save from before its end fails", async () => {
  const { saves } = await closeDuringSave(() => Promise.resolve(true));
  assertEquals(saves, ["after 1"]);
});

Deno.test("CursorRead leaves its cursor to the next read if the save after its end fails too", async () => {
  let isStalled = true;
  const { read, parts, saves } = await closeDuringSave(() =>
    isStalled ? Promise.reject(new Error("no answer")) : Promise.resolve(true)
  );
  assertEquals(saves.splice(0), ["after 1"]);
  isStalled = false;
  await CursorRead.start({ ...parts, earlier: read });
  assertEquals(saves, ["after 1"]);
});

const failWith = (code: Code) => Promise.reject(new ConveyorError(code, "no"));

Deno.test("CursorRead saves through a stall, until the router must leave", async () => {
  let failures = Infinity;
  const leaving = new AbortController();
  const { read, saves } = await closeDuringSave(() => {
    if (--failures < 0) return Promise.resolve(true);
    return failWith(Code.DeadlineExceeded);
  });
  const isStored = read.outlastStall(leaving.signal);
  leaving.abort();
  assertEquals([await isStored, saves.length], [false, 2]);
  failures = 1;
  assertEquals(await read.outlastStall(new AbortController().signal), true);
  assertEquals(read.stored, "after 1");
});

Deno.test("CursorRead does not repeat a save that the cluster refuses", async () => {
  const { read, saves } = await closeDuringSave(() =>
    failWith(Code.InvalidArgument)
  );
  await read.outlastStall(new AbortController().signal);
  assertEquals(saves.length, 1);
});
