import { assertEquals, assertRejects } from "@std/assert";
import { ponyfills } from "../../../../lib/pack/client/ponyfills.ts";

Deno.test("ponyfills of iterators give the standard results, and read as many items", () => {
  const test = (item: number, index: number) => item + index > 4;
  for (const [name, ponyfill] of Object.entries(ponyfills.IteratorObject)) {
    for (const list of [[], [1], [9], [1, 7, 0, 8]]) {
      for (const argument of name === "take" ? [0, 2] : [test]) {
        const [ours, standard] = [list.values(), list.values()];
        const results = [
          Reflect.apply(ponyfill, undefined, [ours, argument]),
          Object(standard)[name](argument),
        ]
          .map((result) => typeof result === "object" ? [...result] : result);
        assertEquals([results[0], ...ours], [results[1], ...standard], name);
      }
    }
  }
});

Deno.test("the ponyfill of transfer detaches and resizes", () => {
  for (const length of [undefined, 0, 2, 5]) {
    const { buffer } = Uint8Array.of(1, 2, 3);
    const expected = new Uint8Array(buffer.slice().transfer(length));
    Object.assign(buffer, { transfer: undefined });
    assertEquals(
      new Uint8Array(ponyfills.ArrayBuffer.transfer(buffer, length)),
      expected,
    );
    assertEquals(buffer.detached, true);
  }
});

Deno.test("ponyfills of static methods give the standard results", async () => {
  const parity = (item: number) => item % 2;
  assertEquals(
    ponyfills.MapConstructor.groupBy(Map, [1, 2, 3], parity),
    Map.groupBy([1, 2, 3], parity),
  );
  assertEquals(
    await ponyfills.ArrayConstructor.fromAsync(
      Array,
      ReadableStream.from([1, 2]),
    ),
    [1, 2],
  );
  assertEquals(
    ponyfills.Uint8ArrayConstructor.fromBase64(Uint8Array, "AP8="),
    Uint8Array.of(0, 255),
  );
  const { promise, reject } = ponyfills.PromiseConstructor.withResolvers();
  reject(new RangeError());
  await assertRejects(() => promise, RangeError);
});
