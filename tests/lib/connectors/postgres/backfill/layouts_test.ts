import { assert, assertEquals } from "@std/assert";
import {
  identify,
  layoutOf,
} from "../../../../../lib/connectors/postgres/backfill/layouts.ts";
import { tableOf } from "./marks.ts";

function read(before: string, change: string, now?: string): string {
  const found = identify(
    tableOf(change).streamed,
    layoutOf(tableOf(before)),
    now ? tableOf(now) : undefined,
  );
  return found ? `${found.numbers}${found.isSure ? "" : "?"}` : "none";
}

Deno.test("identify() finds the numbers of columns whose names are of neither time", () => {
  assertEquals(read("id - a b", "id x y c", "id - b a c d"), "1,3,4,5");
  assertEquals(read("id a", "id a scratch", "id a -"), "1,2,3");
  assertEquals(read("id a b", "id x", "id - c"), "1,3");
  assertEquals(read("id a", "id a"), "1,2");
  assertEquals(read("id a", "id b"), "none");
  assertEquals(read("id a", "id", "id a"), "none");
});

Deno.test("identify() is unsure if a dropped column can be taken for a new one", () => {
  assertEquals(read("id a", "id a", "id - a"), "none");
  assertEquals(read("id a", "id a", "id - b"), "1,2?");
  assertEquals(read("id a", "id a", "id - b:int"), "1,2");
  assertEquals(read("id a", "id b", "id - b"), "1,3");
});

Deno.test("identify() allows the true numbers at each time of each short history", () => {
  const after = (words: string[]): string[][] => [
    [...words, `c${words.length}`],
    ...words.flatMap((word, n) =>
      n === 0 || word === "-"
        ? []
        : [words.with(n, "-"), words.with(n, `${word}x`)]
    ),
  ];
  const twice = (
    words: string[],
  ) => [words, ...after(words), ...after(words).flatMap(after)];
  const first = ["id", "a", "b"], before = layoutOf(tableOf(first.join(" ")));
  for (const middle of twice(first)) {
    const { streamed } = tableOf(middle.join(" "));
    for (const last of twice(middle)) {
      const { numbers, possible, isSure } = identify(
        streamed,
        before,
        tableOf(last.join(" ")),
      )!;
      assert(
        streamed.every(({ number }, n) => possible[n]!.includes(number)),
        `${middle} ${last}`,
      );
      if (isSure) assertEquals(numbers, streamed.map(({ number }) => number));
    }
  }
});
