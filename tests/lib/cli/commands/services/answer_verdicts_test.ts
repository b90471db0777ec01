import { assertEquals, assertStringIncludes } from "@std/assert";
import { judgeAnswer } from "../../../../../lib/cli/commands/services/answer_verdicts.ts";
import type { Record } from "../../../../../proto/messages/common.ts";

const idOf = (sequenceNumber: bigint) => ({
  sourceId: "a",
  partition: 1,
  sequenceNumber,
  idempotencyKey: new Uint8Array(),
});
const sent = (...numbers: bigint[]) =>
  numbers.map((it) => ({ id: idOf(it) }) as Record);

Deno.test("judgeAnswer() knows each usual way to cut a number", () => {
  const whole = 2n ** 63n + 15n;
  const printed = 9_223_372_036_854_776_000n;
  for (const cut of [15n, 2n ** 31n - 1n, 2n ** 63n - 1n, 2n ** 63n, printed]) {
    const [ids] = judgeAnswer(sent(whole), [{ id: idOf(cut) }]);
    assertStringIncludes(ids!.message, `${whole} was cut`);
  }
});

Deno.test("judgeAnswer() checks the ids of refused records, and names the first reason", () => {
  const found = judgeAnswer(sent(1n, 2n), [
    { id: idOf(2n), refusal: "not tried" },
    { id: idOf(1n), refusal: "no amount" },
  ]);
  assertEquals(found.map(({ verdict }) => verdict), ["ok", "unchecked"]);
  assertStringIncludes(found[1]!.message, '"no amount"');
});
