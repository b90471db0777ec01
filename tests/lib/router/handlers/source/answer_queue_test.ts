import { assertEquals, assertRejects } from "@std/assert";
import { AnswerQueue } from "../../../../../lib/router/handlers/source/answer_queue.ts";

async function numbersOf(
  outbox: AnswerQueue,
  seen: number[],
  each: (n: number) => void = () => {},
): Promise<void> {
  for await (const [n] of outbox) {
    seen.push(n!);
    each(n!);
  }
}

Deno.test("AnswerQueue returns everything that was put before its end, also while it is read", async () => {
  const outbox = new AnswerQueue();
  outbox.put(Uint8Array.of(1));
  const seen: number[] = [];
  await numbersOf(outbox, seen, (n) => {
    if (n === 3) return;
    outbox.put(Uint8Array.of(n + 1));
    if (n === 2) outbox.end();
  });
  assertEquals(seen, [1, 2, 3]);
});

Deno.test("AnswerQueue wakes a waiting reader, and ends with the error after the last message", async () => {
  const outbox = new AnswerQueue();
  const seen: number[] = [];
  const reading = numbersOf(outbox, seen);
  await Promise.resolve();
  outbox.put(Uint8Array.of(7));
  outbox.end(new Error("the source is gone"));
  outbox.put(Uint8Array.of(8));
  await assertRejects(() => reading, Error, "the source is gone");
  assertEquals(seen, [7]);
});
