import { assertEquals } from "@std/assert";
import { nextTurn } from "../../../../../lib/base/pause.ts";
import {
  BatchQueue,
  sharedMessageBytesMax,
} from "../../../../../lib/router/hosting/worker/batch_queue.ts";

/** The router answers when `room` resolves. */
function queueOf(room: Promise<void> = Promise.resolve(), aheadBytesMax = 0) {
  const messages: string[] = [];
  const note = (name: string) => (batches: readonly { read: number }[]) => {
    messages.push(`${name} ${batches.map(({ read }) => read)}`);
  };
  const queue = new BatchQueue({
    admit: (batches) => (note("admit")(batches), room),
    offer: note("offer"),
  }, aheadBytesMax);
  const add = (read: number, size = 100) =>
    queue.add({ read, bytes: new Uint8Array(size), count: 2 }, true).admitted;
  return { queue, messages, add };
}

Deno.test("BatchQueue joins small batches of different reads, and waits for the router", async () => {
  const room = Promise.withResolvers<void>();
  const { queue, messages, add } = queueOf(room.promise);
  for (const read of [1, 2, 3, 1, 2]) void add(read);
  void add(3, sharedMessageBytesMax);
  void add(4);
  await nextTurn();
  await nextTurn();
  assertEquals(messages.splice(0), ["offer 1,2,3", "admit 1,2"]);
  room.resolve();
  await queue.admitted;
  assertEquals(messages, ["admit 3", "admit 4"]);
});

Deno.test("BatchQueue asks for no answer only if all earlier records are settled", async () => {
  const { queue, messages, add } = queueOf();
  const settle = (...borders: number[]) =>
    queue.settled({ read: 1, first: 0n, borders });
  await add(1);
  settle(0, 1);
  await add(1);
  settle(1, 2, 2, 4);
  await queue.confirm(1);
  await add(2);
  await queue.confirm(2);
  queue.forget(2);
  await add(3);
  assertEquals(messages, [
    "offer 1",
    "admit 1",
    "offer 2",
    "admit ",
    "offer 3",
  ]);
});

Deno.test("BatchQueue offers only a bounded number of bytes before their acks", async () => {
  const { queue, messages, add } = queueOf(Promise.resolve(), 150);
  for (let n = 0; n < 4; n++) await add(1);
  queue.settled({ read: 1, first: 0n, borders: [0, 8] });
  await add(1);
  assertEquals(messages, [
    "offer 1",
    "offer 1",
    "admit 1",
    "admit 1",
    "offer 1",
  ]);
});
