import { assertEquals } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import { inHalves } from "../../../../../lib/connectors/shared/sql/halves.ts";
import { rejection } from "../../../../fixtures/assertions/rejection.ts";

Deno.test("inHalves() writes each row once, or fails if no time is left for the second half", async () => {
  const written: number[] = [];
  const write = (half: readonly number[]) =>
    Promise.resolve(written.push(...half));
  await inHalves([1, 2, 3], write);
  assertEquals(written.splice(0), [1, 2, 3]);

  await rejection(inHalves([1, 2, 3], write, -Infinity), Code.Unavailable);
  assertEquals(written, [1]);
});
