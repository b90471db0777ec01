/** The stored keys of a dedupe stage outlast a start under a wrong clock, and none outlasts its time. */
import { assertEquals } from "@std/assert";
import { DedupeFiles } from "../../../../../lib/router/hosting/stages/dedupe_files.ts";
import { inFolder } from "../../../../fixtures/process/in_folder.ts";
import { wrongClock } from "../../../../fixtures/time/wrong_clock.ts";

const dayMs = 86_400_000;
const digest = (n: number) => ({ a: n, b: 1, c: 2, d: 3 });

/** One run of a router. */
function start(folder: string) {
  const state = { pipelines: new Map(), checkpoints: new Map() };
  const files = new DedupeFiles(folder, state, () => 1);
  const memory = () =>
    files.memoryOf("p", "new", { withinMs: dayMs, keysMax: 100 });
  return {
    add(key: number) {
      memory().table.add(digest(key), key, files.clock.nowMs());
      memory().save();
    },
    /** Writes the whole file again. */
    compact: () => memory().shift(Infinity, 0),
    known: () =>
      [1, 2].filter((key) =>
        memory().table.ownerOf(digest(key), files.clock.nowMs()) === key
      ),
    [Symbol.dispose]: () => files.close(),
  };
}

function withStoredKey(test: (folder: string) => void): () => Promise<void> {
  return () =>
    inFolder((folder) => {
      using first = start(folder);
      first.add(1);
      first[Symbol.dispose]();
      return Promise.resolve(test(folder));
    });
}

for (
  const [side, errorMs] of [["ahead", 30 * dayMs], ["behind", -30 * dayMs]]
) {
  Deno.test(
    `all keys count once a clock is corrected that was ${side} at the start`,
    withStoredKey((folder) => {
      using wrong = wrongClock(errorMs);
      using router = start(folder);
      router.add(2);
      router.compact();
      assertEquals(router.known(), [2]);
      wrong[Symbol.dispose]();
      assertEquals(router.known(), [1, 2]);
      using next = start(folder);
      assertEquals(next.known(), [1, 2]);
    }),
  );

  Deno.test(
    `a clock that was ${side} at the start is corrected before the first record`,
    withStoredKey((folder) => {
      using wrong = wrongClock(errorMs);
      using router = start(folder);
      wrong[Symbol.dispose]();
      assertEquals(router.known(), [1]);
    }),
  );

  Deno.test(
    `a clock that jumps ${side} after a right start is ignored`,
    withStoredKey((folder) => {
      using router = start(folder);
      using _wrong = wrongClock(errorMs);
      router.add(2);
      assertEquals(router.known(), [1, 2]);
    }),
  );
}
