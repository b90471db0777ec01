import { assertEquals } from "@std/assert";
import { nextTurn } from "../../../../lib/base/pause.ts";
import { systemScheduler } from "../../../../lib/base/scheduler.ts";
import type { Kv } from "../../../../lib/metadata/store/kv.ts";
import type {
  IndexedLetter,
  LetterIndex,
} from "../../../../lib/records/dead_letters/letter_index.ts";
import { LetterReader } from "../../../../lib/records/dead_letters/letter_reader.ts";

Deno.test("LetterReader does not call a dead letter damaged while its removal is still committing", async () => {
  const letter = { id: "a" } as IndexedLetter;
  const index = new Map([[letter.id, letter]]);
  const commit = Promise.withResolvers<void>();
  const emptied = { get: () => Promise.resolve({ value: null }) };
  const reader = new LetterReader(
    emptied as unknown as Kv,
    "the test",
    index as unknown as LetterIndex,
    systemScheduler,
    { caughtUp: () => commit.promise },
  );
  const read = reader.read(letter);
  for (let turn = 0; turn < 10; turn++) await nextTurn();
  commit.resolve();
  index.clear();
  assertEquals(await read, undefined);
});
