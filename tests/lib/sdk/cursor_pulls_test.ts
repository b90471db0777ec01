import { assertEquals, assertRejects } from "@std/assert";
import { CursorPulls } from "../../../lib/sdk/cursor_pulls.ts";
import type {
  CursorStore,
  SavedCursor,
} from "../../../lib/sdk/cursors/cursor_store.ts";
import type { CursorSource } from "../../../lib/sdk/cursors/cursor_record.ts";
import {
  Rejection,
  rejectionMessage,
} from "../../../lib/core/flow/acks/rejection.ts";
import type { Record } from "../../../proto/messages/common.ts";
import { AckStatus, type RecordAck } from "../../../proto/messages/source.ts";
import { atTime } from "../../fixtures/time/at_time.ts";

class MemoryCursors implements CursorStore {
  saved: SavedCursor | undefined;
  resets = 0;
  load = () => Promise.resolve(this.saved);
  epoch = () => Promise.resolve(this.resets);
  save = (_id: string, _partition: number, saved: SavedCursor) =>
    Promise.resolve(void (this.saved = saved));
}

const letters: CursorSource = {
  async *read({ cursor = "" }) {
    yield ["a", "b", "c"].filter((each) => each > cursor).map((cursor) => ({
      cursor,
    }));
  },
};

/** Starts a replica of the source, and takes its first records. */
async function replica(store: CursorStore, source = letters, position = 0n) {
  const pulls = new CursorPulls(source, store, (error) => {
    throw error;
  });
  const pull = pulls.pull({
    sourceId: "s",
    partitions: new Set(),
    positions: new Map([[0, position]]),
    signal: new AbortController().signal,
  });
  // At this time, a read begins right behind the reserved numbers.
  const { value } = await atTime(0, () => pull.next());
  const ids = (value as Record[]).map(({ id }) => id!);
  return {
    pull,
    sent: ids.map((id) =>
      `${id.sequenceNumber} ${new TextDecoder().decode(id.idempotencyKey)}`
    ),
    /** Acks the first records, and stops the replica. */
    finish: async (...acks: Partial<RecordAck>[]) => {
      await pulls.acknowledge(
        acks.map((ack, at) => ({
          recordId: ids[at]!,
          status: AckStatus.Accepted,
          errorMessage: "",
          ...ack,
        })),
      );
      await pulls.close();
    },
  };
}

function rejected(reason: Rejection): Partial<RecordAck> {
  return { status: AckStatus.Rejected, errorMessage: rejectionMessage(reason) };
}

Deno.test("CursorPulls repeats unsettled records with their keys, under numbers that were never used", async () => {
  const store = new MemoryCursors();
  const first = await replica(store);
  assertEquals(first.sent, ["1 s/0/a", "2 s/0/b", "3 s/0/c"]);
  await first.finish({}, {});
  assertEquals((await replica(store)).sent, ["1000000001 s/0/c"]);
  assertEquals((await replica(store)).sent, ["2000000001 s/0/c"]);
  assertEquals((await replica(store, letters, 7_000_000_000n)).sent, [
    "7000000000 s/0/c",
  ]);
  store.resets++;
  assertEquals((await replica(store)).sent[0], "8000000000 s/0/a");
});

Deno.test("CursorPulls passes a record only if it is settled", async () => {
  const cursors = [];
  for (
    const ack of [
      rejected(Rejection.RecordTooLarge),
      rejected(Rejection.NoRoom),
      { status: AckStatus.Duplicate },
    ]
  ) {
    const store = new MemoryCursors();
    await (await replica(store)).finish({}, ack, {});
    cursors.push(store.saved?.cursor);
  }
  assertEquals(cursors, ["a", "a", "a"]);
});

Deno.test("CursorPulls does not overwrite the cursor of a later read", async () => {
  const store = new MemoryCursors();
  const stored: string[] = [];
  const source = {
    ...letters,
    stored: (_: number, cursor: string) => void stored.push(cursor),
  };
  const earlier = await replica(store, source);
  await (await replica(store, source)).finish({}, {});
  await earlier.finish({});
  assertEquals([store.saved?.cursor, stored], ["b", ["b"]]);
});

Deno.test("CursorPulls saves the records in flight before it reports an error of the source", async () => {
  const store = new MemoryCursors();
  const { pull, finish } = await replica(store, {
    async *read() {
      yield { cursor: "a" };
      throw new Error("the server is gone");
    },
  });
  let hasFailed = false;
  const failed = assertRejects(() => pull.next(), Error, "gone").then(() =>
    hasFailed = true
  );
  await new Promise((resolve) => setImmediate(resolve));
  assertEquals(hasFailed, false);
  await finish({});
  await failed;
  assertEquals(store.saved?.cursor, "a");
});

Deno.test("CursorPulls gives the records of a page their own keys, and passes its cursor after the last one", async () => {
  const store = new MemoryCursors();
  const pages: CursorSource = {
    async *read({ cursor = "" }) {
      yield [..."aabb"].filter((each) => each > cursor).map((cursor) => ({
        cursor,
      }));
    },
  };
  const first = await replica(store, pages);
  await first.finish({}, {}, {});
  assertEquals(store.saved?.cursor, "a");
  assertEquals(first.sent, ["1 s/0/a", "2 s/0#1/a", "3 s/0/b", "4 s/0#1/b"]);
  assertEquals((await replica(store, pages)).sent, [
    "1000000001 s/0/b",
    "1000000002 s/0#1/b",
  ]);
});

Deno.test("CursorPulls ends a read that was idle while another replica read the partition", async () => {
  const store = new MemoryCursors();
  const idle = await replica(store, {
    async *read(start) {
      yield [];
      yield* letters.read(start);
    },
  });
  await (await replica(store)).finish({}, {});
  assertEquals((await idle.pull.next()).done, true);
  assertEquals(store.saved?.cursor, "b");
});

Deno.test("CursorPulls does not set back the cursor that the previous read stores while a read starts", async () => {
  const store = new MemoryCursors();
  const earlier = await replica(store);
  const later = await replica(store, {
    async *read(start) {
      yield [];
      yield* letters.read(start);
    },
  });
  await earlier.finish({}, {});
  assertEquals((await later.pull.next()).done, true);
  assertEquals(store.saved?.cursor, "b");
  assertEquals((await replica(store)).sent, ["1000000001 s/0/c"]);
});

Deno.test("CursorPulls ends a read to repeat a record, even if the source ignores its signal", async () => {
  const { pull, finish } = await replica(new MemoryCursors(), {
    async *read() {
      yield { cursor: "a" };
      await new Promise(() => {});
    },
  });
  let isDone;
  pull.next().then(({ done }) => isDone = done);
  await finish({ status: AckStatus.Duplicate });
  await new Promise((resolve) => setImmediate(resolve));
  assertEquals(isDone, true);
});

Deno.test("CursorPulls keeps the cursor of a restored backup from before a reset", async () => {
  const store = new MemoryCursors();
  await (await replica(store)).finish({}, {});
  const backup = { saved: store.saved, resets: store.resets++ };
  const running = await replica(store);
  Object.assign(store, backup);
  await running.finish({});
  assertEquals((await replica(store)).sent, ["1000000001 s/0/c"]);
});
