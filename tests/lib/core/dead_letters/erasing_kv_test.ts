/** Goal: what is deleted leaves every file, and nothing else does. Method: real files, which the test reads. */
import { assert, assertEquals } from "@std/assert";
import { Buffer } from "node:buffer";
import { statfsSync } from "node:fs";
import { clockTrustMs } from "../../../../lib/base/steady_clock.ts";
import { letterErasureDelayMs } from "../../../../lib/core/dead_letters/erasing_kv.ts";
import type { KvDeadLetters } from "../../../../lib/core/dead_letters/kv_dead_letters.ts";
import { firstSidecarNumber } from "../../../../lib/core/dead_letters/letter_id.ts";
import {
  filesWith,
  letter,
  marks,
  openLetters,
  unbounded,
} from "../../../fixtures/flow/letters.ts";
import { inFolder } from "../../../fixtures/process/in_folder.ts";
import { smallDisk, unmount } from "../../../fixtures/process/small_disk.ts";
import { copyAsKilled } from "../../../fixtures/store/damaged_files.ts";
import { ManualTime } from "../../../fixtures/time/manual_time.ts";
import { until } from "../../../fixtures/time/until.ts";

const marker = "erase-me@example.com";

/** A small and a large dead letter with the marker, between others. */
async function fill(letters: KvDeadLetters, others = 20): Promise<number[]> {
  const kept = Array.from(
    { length: others },
    (_, mark) => letter(mark, { bytes: mark % 400 ? 100 : 130_000 }),
  );
  const marked = [1, 10_000].map((times) =>
    letter(0, { pipelineId: "gone", record: Buffer.from(marker.repeat(times)) })
  );
  await letters.put(kept.toSpliced(5, 0, ...marked), unbounded);
  return kept.map((_, mark) => mark);
}

const deletions: Record<
  string,
  (letters: KvDeadLetters, ids: string[]) => Promise<unknown>
> = {
  discard: (letters, ids) => letters.discard({ ids }),
  replay: (letters, ids) =>
    letters.settle(...ids.filter((id) => letters.hold(id))),
};

async function markedIds(letters: KvDeadLetters): Promise<string[]> {
  return (await Array.fromAsync(letters.list({ pipelineId: "gone" }))).map((
    { id },
  ) => id);
}

for (const [name, remove] of Object.entries(deletions)) {
  Deno.test(`a ${name} leaves no bytes soon after, after a stop, and after the start that follows a kill`, () =>
    inFolder(async (folder) => {
      const time = new ManualTime(), parts = { clock: time, scheduler: time };
      await using letters = await openLetters(folder, parts);
      const kept = await fill(letters);
      await remove(letters, await markedIds(letters));
      const killed = await copyAsKilled(folder);
      assert(filesWith(killed, marker).length > 0, "SQLite keeps the bytes");
      await (await openLetters(killed)).close();
      assertEquals(filesWith(killed, marker), []);
      await using again = await openLetters(killed);
      assertEquals(await marks(again), kept);
      assert(again.firstStamp > letters.stamp, "the new file is no older copy");
      await again.close();
      await Deno.remove(killed, { recursive: true });

      await time.advance(letterErasureDelayMs);
      await until(() => filesWith(folder, marker).length === 0);
      assertEquals(await marks(letters), kept);
    }));
}

Deno.test("a long erasure delays the next one within the minute, but none after a quiet time", () =>
  inFolder(async (folder) => {
    const time = new ManualTime(), parts = { clock: time, scheduler: time };
    await using letters = await openLetters(folder, parts);
    const discard = async () => {
      await fill(letters);
      await letters.discard({ pipelineId: "gone" });
    };
    const eraseSlowly = async (copyMs: number) => {
      await discard();
      const erasing = letters.erase();
      await Promise.resolve();
      await Promise.all([time.sleep(copyMs), erasing]);
    };
    const isErased = () => filesWith(folder, marker).length === 0;

    for (const [copyMs, restMs] of [[5_000, 40_000], [10_000, 30_000]]) {
      await eraseSlowly(copyMs);
      await discard();
      const { waiting } = time;
      await time.advance(restMs - 1);
      assertEquals([time.waiting, isErased()], [waiting, false]);
      await time.advance(1);
      await until(isErased);
      // The file is replaced before the erasure ends. The next sleep must not count as the time of this one.
      await letters.erase();
    }

    await eraseSlowly(5_000);
    await time.advance(40_000);
    await discard();
    await time.advance(letterErasureDelayMs);
    await until(isErased);
  }));

Deno.test("an expiry and a failed replay leave no bytes of the old record", () =>
  inFolder(async (folder) => {
    const time = new ManualTime();
    const ageOf = (id: string) => id === "gone" ? 1 : undefined;
    await using letters = await openLetters(folder, {
      clock: time,
      scheduler: time,
      ageOf,
    });
    await letters.put([letter(1, { errorMessage: marker })], unbounded);
    const replayOf = letters.lastId;
    letters.hold(replayOf);
    await letters.put([letter(2, { replayOf, bytes: 4 })], unbounded);
    await letters.replace(replayOf);
    await letters.erase();
    assertEquals(filesWith(folder, marker), []);

    const { count } = letters, kept = await fill(letters);
    await time.advance(clockTrustMs);
    await letters.expiry.removeExpired();
    await until(() => letters.count === count + kept.length);
    await letters.close();
    assertEquals(filesWith(folder, marker), []);
  }));

Deno.test("dead letters are stored, read and deleted during an erasure", () =>
  inFolder(async (folder) => {
    await using letters = await openLetters(folder);
    const kept = await fill(letters, 2_000);
    const [first, second] = await markedIds(letters);
    await letters.discard({ ids: [first!] });
    let isErasing = true;
    const erasing = letters.erase().finally(() => isErasing = false);
    const reading = (async () => {
      while (isErasing) assert(await letters.get(letters.lastId));
    })().catch((error) => error);
    while (isErasing) {
      await letters.put([letter(kept.length)], unbounded);
      kept.push(kept.length);
      if (filesWith(folder, marker).some((name) => name.includes(".new"))) {
        await letters.discard({ ids: [second!] });
      }
    }
    await erasing;
    assertEquals(await reading, undefined);
    assertEquals(await markedIds(letters), []);
    await letters.close();
    assertEquals(filesWith(folder, marker), []);
    await using again = await openLetters(folder);
    assertEquals(await marks(again), kept);
  }));

Deno.test("an erasure leaves the file alone while another program has it open, and ignores the draft of a kill", () =>
  inFolder(async (folder) => {
    await using letters = await openLetters(folder);
    const kept = await fill(letters);
    await letters.discard({ pipelineId: "gone" });
    {
      using _other = await Deno.openKv(`${folder}/letters.kv`);
      await letters.erase();
      assert(filesWith(folder, marker).length > 0);
      assertEquals(await marks(letters), kept);
    }
    for (const name of ["letters.kv.new", "letters.kv.new-wal"]) {
      await Deno.writeTextFile(`${folder}/${name}`, marker);
    }
    await letters.erase();
    assertEquals(filesWith(folder, marker), []);
    assertEquals(await marks(letters), kept);
    assertEquals(Deno.statSync(`${folder}/letters.kv`).mode! & 0o077, 0);
  }));

Deno.test("a file is rewritten only if something was deleted, or if a release without erasure has written to it", () =>
  inFolder(async (folder) => {
    const path = `${folder}/letters.kv`;
    const isRewritten = async () => {
      const { ino } = Deno.statSync(path);
      await (await openLetters(folder)).close();
      return Deno.statSync(path).ino !== ino;
    };
    {
      await using letters = await openLetters(folder);
      await fill(letters);
    }
    assertEquals(await isRewritten(), false);
    {
      using kv = await Deno.openKv(path);
      await kv.set(["m", "id"], (await kv.get(["m", "id"])).value);
    }
    assertEquals([await isRewritten(), await isRewritten()], [true, false]);
  }));

Deno.test("spares fill a commit, and a step of an erasure, although their keys are long", () =>
  inFolder(async (folder) => {
    await using letters = await openLetters(folder);
    const { spareStore } = letters.spares, sizes = [100, 1_500];
    for (const [at, bytes] of sizes.entries()) {
      const kept = Array.from({ length: 1_000 }, (_, n) => ({
        id: `${`${n}`.padStart(12, "0")}-000000-${firstSidecarNumber}`,
        generation: n + 1,
        bytes: new Uint8Array(bytes),
      }));
      await spareStore.change(`${at}`.repeat(36), { kept });
    }
    await fill(letters);
    await letters.discard({ pipelineId: "gone" });
    await letters.close();
    assertEquals(filesWith(folder, marker), []);
    await using again = await openLetters(folder);
    const lots = [...again.spares.spareStore.lots.values()];
    assertEquals(lots.map(({ spares }) => spares.size), [1_000, 1_000]);
  }));

const disk = await smallDisk(48);

Deno.test(
  "an erasure without room leaves the disk to other writers, and succeeds after a discard",
  { ignore: !disk },
  async () => {
    await using stack = new AsyncDisposableStack();
    stack.defer(() => unmount(disk!));
    const letters = stack.use(await openLetters(disk!));
    const kept = await fill(letters);
    const large = Array.from(
      { length: 1_000 },
      (_, mark) => letter(mark, { pipelineId: "large", bytes: 28_000 }),
    );
    await letters.put(large, unbounded);
    await letters.discard({ pipelineId: "gone" });
    let isErasing = true, leastBytes = Infinity;
    const erasing = letters.erase().finally(() => isErasing = false);
    while (isErasing) {
      const { bsize, bavail } = statfsSync(disk!);
      leastBytes = Math.min(leastBytes, bsize * bavail);
      await new Promise((resolve) => setImmediate(resolve));
    }
    await erasing;
    assert(leastBytes > 2 ** 21, `only ${leastBytes} bytes stayed free`);
    assertEquals(
      filesWith(disk!, "large").filter((name) => name.includes(".new")),
      [],
    );
    assert(filesWith(disk!, marker).length > 0);
    await letters.discard({ pipelineId: "large" });
    await letters.erase();
    assertEquals([filesWith(disk!, marker), await marks(letters)], [[], kept]);
  },
);
