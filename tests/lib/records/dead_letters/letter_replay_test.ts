import { assertEquals } from "@std/assert";
import {
  LetterReplay,
  type LetterReplayParts,
} from "../../../../lib/records/dead_letters/letter_replay.ts";
import { systemScheduler } from "../../../../lib/base/scheduler.ts";
import type { IndexedLetter } from "../../../../lib/records/dead_letters/letter_index.ts";
import type { KeptLetter } from "../../../../lib/records/dead_letters/letter.ts";

/** A store in which each replayed dead letter creates a new one. */
class Growing {
  readonly ids: string[] = ["a"];
  readonly sent: string[] = [];

  readonly parts: LetterReplayParts = {
    scheduler: systemScheduler,
    flow: {
      replay: ({ letterId }) => {
        this.sent.push(letterId);
        this.ids.push(`${letterId}b`);
        return Promise.resolve({ kind: "settled" });
      },
    },
    letters: {
      lastId: "a",
      hold: () => true,
      release: () => {},
      settle: () => Promise.resolve(),
      get: (id) => Promise.resolve({ id, errorMessage: "" } as KeptLetter),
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
