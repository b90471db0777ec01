import { assertEquals } from "@std/assert";
import { cursorSaveMs } from "../../../../../lib/sdk/cursors/limits.ts";
import { SourceAcks } from "../../../../../lib/router/hosting/stages/source_acks.ts";
import { VirtualTime } from "../../../../fixtures/time/virtual_time.ts";

function acksOf() {
  const time = new VirtualTime(), messages: string[] = [];
  const acks = new SourceAcks(
    ({ ranges, wereHeld }) =>
      messages.push(
        `${wereHeld ? "held " : ""}${ranges.map(({ read }) => read)}`,
      ),
    time,
  );
  const add = (...reads: number[]): Promise<void> => {
    for (const read of reads) acks.add({ read, first: 0n, borders: [0, 1] });
    return Promise.resolve();
  };
  return { time, messages, acks, add };
}

Deno.test("SourceAcks holds the acks of a trickle from one save of the cursor to the next", async () => {
  const { time, messages, acks, add } = acksOf();
  acks.offered();
  await add(1, 2);
  acks.cursorSaved();
  await add(3);
  await add(4);
  assertEquals(messages, ["1,2"]);
  time.pass(cursorSaveMs);
  await add(5);
  assertEquals(messages, ["1,2", "held 3,4", "5"]);
});

Deno.test("SourceAcks holds no ack of a source that waits for the router", async () => {
  const { messages, acks, add } = acksOf();
  acks.offered();
  acks.cursorSaved();
  await add(1);
  acks.release();
  acks.cursorSaved();
  await add(2);
  assertEquals(messages, ["held 1", "2"]);
});

Deno.test("SourceAcks sends an ack at a release, before its microtask and only once", async () => {
  const { messages, acks, add } = acksOf();
  const added = add(1);
  acks.release();
  assertEquals(messages, ["1"]);
  await added;
  assertEquals(messages, ["1"]);
});
