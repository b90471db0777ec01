import { assertEquals } from "@std/assert";
import {
  answerAbout,
  packDigests,
} from "../../../../lib/core/dedupe/key_questions.ts";
import { KeyTable } from "../../../../lib/core/dedupe/key_table.ts";

const digests = [1, -2, 3].map((a) => ({ a, b: 2 ** 31 - 1, c: -1, d: 0 }));

// Digests can start at any place of a message.
const packed = Uint8Array.of(9, ...packDigests(digests)).subarray(1);

Deno.test("answerAbout() gives the owner and the age of each key whose time is not over", () => {
  const table = new KeyTable({ withinMs: 100, keysMax: 10 });
  table.add(digests[0], 7, 0);
  table.add(digests[2], 8, 60);
  assertEquals(answerAbout(packed, { table, runs: [], nowMs: 110 }, false), {
    known: [{ position: 2, owner: 8, ageMs: 50 }],
    busy: [],
  });
});

Deno.test("only an asking claim gives way, and only to an asker that goes first", () => {
  for (
    const [standing, goesFirst, isBusy, after] of [
      ["idle", false, false, "idle"],
      ["asking", false, true, "asking"],
      ["asking", true, false, "idle"],
      ["passed", true, true, "passed"],
    ]
  ) {
    const claim = { standing };
    const runs = [{ claimOf: ({ a }) => a === -2 ? claim : undefined }];
    const { busy } = answerAbout(packed, { runs, nowMs: 0 }, goesFirst);
    assertEquals([busy, claim.standing], [isBusy ? [1] : [], after]);
  }
});
