import { assertEquals } from "@std/assert";
import {
  judgePull,
  judgeStart,
  middleOf,
} from "../../../../../lib/cli/commands/services/pull_verdicts.ts";
import type { Record } from "../../../../../proto/messages/common.ts";

/** From "PARTITION:NUMBER …". */
const records = (text: string) =>
  text.split(" ").filter(Boolean).map((each) => {
    const [partition, number] = each.split(":");
    const id = {
      sourceId: "a",
      partition: +partition!,
      sequenceNumber: BigInt(number!),
    };
    return { id } as Record;
  });

Deno.test("judgePull() compares numbers within a partition, and names only if one was given", () => {
  const verdicts = (asked: string, isNamed: boolean) =>
    judgePull(records("0:5 1:0 0:9 1:1"), asked, isNamed).map((it) =>
      it.verdict
    );
  assertEquals(verdicts("b", false), ["ok", "ok"]);
  assertEquals(verdicts("b", true), ["wrong", "ok"]);
});

Deno.test("middleOf() chooses a position with a record before it", () => {
  assertEquals(middleOf(records("0:1 2:4 2:8")), {
    partition: 2,
    nextSequence: 8n,
  });
  assertEquals(middleOf(records("0:1")), { partition: 0, nextSequence: 2n });
});

Deno.test("judgeStart() passes a queue that does not send a record twice", () => {
  const first = records("0:1 0:2 0:3 0:4");
  const verdict = (second: string) =>
    judgeStart(middleOf(first), first, records(second)).verdict;
  assertEquals(
    ["1:1 0:3", "0:5", "", "0:2", "0:4"].map(verdict),
    ["ok", "ok", "unchecked", "wrong", "wrong"],
  );
});
