import { assertEquals } from "@std/assert";
import { Code, ConveyorError } from "../../../../lib/base/errors.ts";
import { untilHeard } from "../../../../lib/router/members/membership.ts";
import { rejection } from "../../../fixtures/assertions/rejection.ts";

Deno.test("untilHeard() retries until a majority answers, and logs the reason at most once in a while", async () => {
  const refusals = [Code.Unavailable, Code.DeadlineExceeded, Code.Unavailable];
  let asked = 0;
  const said: unknown[] = [];
  await untilHeard(
    {
      read: () => {
        const code = refusals[asked++];
        return code === undefined
          ? Promise.resolve(7)
          : Promise.reject(new ConveyorError(code, `refusal ${asked}`));
      },
    },
    new AbortController().signal,
    (_message, fields) => void said.push(fields),
  );
  assertEquals(asked, 4);
  assertEquals(said, [{ reason: "refusal 1" }]);
});

Deno.test("untilHeard() fails on a permanent error, and when its signal aborts", async () => {
  const fails = (code: Code) => ({
    read: () => Promise.reject(new ConveyorError(code, "no")),
  });
  const open = new AbortController().signal;
  await rejection(untilHeard(fails(Code.DataLoss), open), Code.DataLoss);
  const aborted = AbortSignal.abort();
  await rejection(
    untilHeard(fails(Code.Unavailable), aborted),
    Code.Unavailable,
  );
});
