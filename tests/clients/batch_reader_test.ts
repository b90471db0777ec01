import { assertEquals, assertRejects } from "@std/assert";
import { BatchReader } from "../../clients/batch_reader.ts";

async function* later(items) {
  for (const item of items) yield await item;
}

Deno.test("a BatchReader fills batches up to their maximum", async () => {
  for (const items of [[1, 2, 3], later([1, 2, 3])]) {
    const reader = new BatchReader(items);
    for (const batch of [[1, 2], [3], []]) {
      assertEquals(await reader.read(2, 1_000), batch);
    }
    assertEquals(reader.rest(), undefined);
  }
});

Deno.test("a BatchReader returns a partial batch if no more items arrive", async () => {
  const third = Promise.withResolvers();
  const reader = new BatchReader(later([1, 2, third.promise]));
  assertEquals(await reader.read(100, 1), [1, 2]);
  assertEquals(await reader.arrived(), []);
  third.resolve(3);
  assertEquals(await reader.read(100, 1), [3]);
  assertEquals(await reader.read(100, 1), []);
});

Deno.test("the rest of a BatchReader begins with its open read", async () => {
  const second = Promise.withResolvers();
  const reader = new BatchReader(later([1, second.promise, 3]));
  await reader.read(100, 1);
  const rest = reader.rest();
  second.resolve(2);
  assertEquals(await Array.fromAsync(rest), [2, 3]);
});

Deno.test("a BatchReader closes its input, and passes on errors", async () => {
  const input = later([1, 2]), reader = new BatchReader(input);
  await reader.read(1, 5);
  reader.close();
  assertEquals((await input.next()).done, true);
  const broken = new BatchReader(later([Promise.reject(new Error("gone"))]));
  await assertRejects(() => broken.read(3, 5), Error, "gone");
});
