import { assertEquals } from "@std/assert";
import {
  Code,
  ConveyorError,
  UnansweredError,
} from "../../../../../lib/base/errors.ts";
import {
  causeOf,
  fateOf,
} from "../../../../../lib/core/flow/stages/error_policy.ts";

const words = "Error code: 429, the message is too large";

Deno.test("causeOf() reads the status of an error, and not its words", () => {
  const codes = Array.from({ length: 16 }, (_, at): Code => at + 1);
  const causes = Object.groupBy(
    codes,
    (code) => causeOf(new ConveyorError(code, words)),
  );
  assertEquals(causes["bad record"], [Code.InvalidArgument, Code.OutOfRange]);
  assertEquals(causes.away, [
    Code.ResourceExhausted,
    Code.Unavailable,
    Code.Unauthenticated,
  ]);
});

Deno.test("causeOf() tells a server that is away from one that has crashed", () => {
  const errors = [
    new UnansweredError("unsent", Code.Unavailable, words),
    new UnansweredError("proxy", Code.Unavailable, words),
    new ConveyorError(Code.Unknown, words, { retryDelayMs: 5 }),
    new UnansweredError("lost", Code.Unavailable, words),
  ];
  assertEquals(errors.map(causeOf), ["away", "away", "away", "other"]);
});

Deno.test("fateOf() is the table of the manual", () => {
  const causes = ["bad record", "no outage", "away", "other"] as const;
  const retry = { maxAttempts: 2 };
  const fates = (attempts, stage = {}) =>
    causes.map((cause) => fateOf(cause, attempts, { retry, ...stage })).join();
  const givesUp = { onError: "dead_letter" };
  assertEquals(fates(1), "dead letter,retry,wait,retry");
  assertEquals(fates(2), "dead letter,dead letter,wait,retry");
  assertEquals(fates(2, { onError: "block" }), "dead letter,retry,wait,retry");
  assertEquals(fates(1, givesUp), "dead letter,retry,wait,retry");
  assertEquals(fates(2, givesUp), "dead letter,dead letter,wait,dead letter");
  assertEquals(fates(2, { stopsAtFailure: true }), "retry,retry,wait,retry");
});
