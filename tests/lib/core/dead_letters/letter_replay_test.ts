import { assertEquals } from "@std/assert";
import {
  LetterReplay,
  type LetterReplayParts,
} from "../../../../lib/core/dead_letters/letter_replay.ts";
import { systemScheduler } from "../../../../lib/base/scheduler.ts";
import type { IndexedLetter } from "../../../../lib/core/dead_letters/letter_index.ts";
import type { KeptLetter } from "../../../../lib/core/dead_letters/letter.ts";

/** A store in which each replayed dead letter creates a new one. */
class Growing {
  readonly ids: string[] = ["a"];
  readonly sent: string[] = [];

  readonly parts: LetterReplayParts = {
    scheduler: systemScheduler,
    flow: {
      replayFirst: (replays) =>
        replays.map(({ letterId }) => {
          this.sent.push(letterId);
          this.ids.push(`${letterId}b`);
          return Promise.resolve({ kind: "settled" });
        }),
    },
    letters: {
      lastId: "a",
      hold: () => true,
      release: () => {},
      replace: () => Promise.resolve(),
      settle: () => Promise.resolve(),
      read: (some) =>
        Promise.resolve(
          some.map(({ id }) => ({ id, errorMessage: "" } as KeptLetter)),
        ),
      slices: () => this.#slices(),
    },
  };

  async *#slices(): AsyncGenerator<readonly IndexedLetter[], void, void> {
    for (let at = 0; at < this.ids.length && at < 10; at++) {
      yield [{ id: this.ids[at]! } as IndexedLetter];
      // The previous one has been replayed by now.
      await new Promise((resolve) => setImmediate(resolve));
    }
  }
}

Deno.test("LetterReplay does not replay dead letters that it creates itself", async () => {
  const { parts, sent, ids } = new Growing();
  const { signal } = new AbortController();
  await Array.fromAsync(new LetterReplay(parts, false, signal).run({}));
  assertEquals([sent, ids], [["a"], ["a", "ab"]]);
});

Deno.test("LetterReplay keeps the order while it waits for room, and sends a shared source record once", async () => {
  const records = [1, 1, 2, 3, 2, 4, 5, 1];
  const ids = records.map((_, at) => `${at}`);
  const rooms = [1, 0, 2, 0, 2];
  const sent: number[] = [];
  const deleted: string[] = [];
  const parts: LetterReplayParts = {
    scheduler: systemScheduler,
    flow: {
      replayFirst: (replays) =>
        replays.slice(0, rooms.shift()).map(({ record }) => {
          sent.push(record[0]!);
          return Promise.resolve({ kind: "settled" });
        }),
    },
    letters: {
      lastId: ids.at(-1)!,
      hold: () => true,
      release: () => {},
      replace: () => Promise.resolve(),
      settle: (...some) => Promise.resolve(void deleted.push(...some)),
      read: (some) =>
        Promise.resolve(some.map(({ id }) => {
          const record: Uint8Array = Uint8Array.of(records[Number(id)]!);
          return { id, record, lineage: 0 } as KeptLetter;
        })),
      async *slices() {
        yield ids.map((id) => ({ id, bytes: 1 } as IndexedLetter));
      },
    },
  };
  const { signal } = new AbortController();
  const results = await Array.fromAsync(
    new LetterReplay(parts, true, signal).run({}),
  );
  assertEquals([sent, deleted], [[1, 2, 3, 4, 5], ids]);
  assertEquals(results.map(({ deadLetterId }) => deadLetterId), ids);
});
