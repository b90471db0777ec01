/**
 * Goal: dead letters are kept until an operator replays or discards them, and no limit drops one. Method: a
 * real KV file, and a clock that the test advances.
 */
import { assert, assertEquals, assertRejects } from "@std/assert";
import type { Clock } from "../../../../lib/base/clock.ts";
import { Code, ConveyorError } from "../../../../lib/base/errors.ts";
import { clockTrustMs } from "../../../../lib/base/steady_clock.ts";
import { letterSweepMs } from "../../../../lib/core/dead_letters/letter_expiry.ts";
import { StorageError } from "../../../../lib/core/cluster/store/storage_error.ts";
import { storedIdentity } from "../../../../lib/core/cluster/store/stored_identity.ts";
import type { KvDeadLetters } from "../../../../lib/core/dead_letters/kv_dead_letters.ts";
import type { OpenKvDeadLettersOptions } from "../../../../lib/core/dead_letters/open_kv_dead_letters.ts";
import {
  letter,
  markOf,
  marks,
  openLetters,
  unbounded,
} from "../../../fixtures/flow/letters.ts";
import { memoryDirectory } from "../../../fixtures/process/memory_directory.ts";
import { unpackReleased } from "../../../fixtures/releases/released_data.ts";
import {
  copyAsKilled,
  walFaults,
} from "../../../fixtures/store/damaged_files.ts";
import { ManualTime } from "../../../fixtures/time/manual_time.ts";
import { until } from "../../../fixtures/time/until.ts";

interface Site {
  readonly directory: string;
  readonly time: ManualTime;
  /** Opens the dead letters of the directory. Only one store can be open at a time. */
  open(options?: Partial<OpenKvDeadLettersOptions>): Promise<KvDeadLetters>;
}

function letterTest(name: string, test: (site: Site) => Promise<void>): void {
  Deno.test(name, async () => {
    const directory = await memoryDirectory();
    const time = new ManualTime();
    const parts = { clock: time, scheduler: time };
    try {
      await test({
        directory,
        time,
        open: (options) => openLetters(directory, { ...parts, ...options }),
      });
    } finally {
      await Deno.remove(directory, { recursive: true });
    }
  });
}

const dayMs = 24 * 60 * 60_000;
const ageOf = () => 30 * dayMs;
const sizes = [0, 100, 39_999, 40_001, 64_000, 200_000, 3_000_000];

letterTest(
  "KvDeadLetters returns every dead letter, small or large, also after a restart",
  async ({ open }) => {
    const put = sizes.map((bytes, at) => letter(at, { bytes }));
    {
      await using letters = await open();
      await letters.put(put, unbounded);
      assertEquals(letters.count, sizes.length);
    }
    await using letters = await open();
    assertEquals(letters.count, sizes.length);
    const kept = [];
    for await (const each of letters.list()) kept.push(each);
    assertEquals(kept.map(markOf), put.map((_, at) => at));
    for (
      const [at, { record, id: _id, expiresAtMs, nodeId, ...rest }] of kept
        .entries()
    ) {
      const { record: sent, replayOf: _replayOf, ...head } = put[at]!;
      assertEquals(record.length, sent.length);
      assertEquals(rest, head);
      assertEquals(nodeId, 7);
      assert(expiresAtMs > rest.lastFailureMs);
      assertEquals(await letters.get(kept[at]!.id), kept[at]);
    }
    assertEquals(await letters.get("000000000000-000000-7"), undefined);
  },
);

letterTest(
  "KvDeadLetters ids rise, also after a restart and when the clock goes back",
  async ({ open, time }) => {
    const ids: string[] = [];
    for (let round = 0; round < 3; round++) {
      await using letters = await open({
        clock: { ...time, nowMs: () => 1_700_000_000_000 - round * 5_000 },
      });
      await letters.put([letter(2 * round), letter(2 * round + 1)], unbounded);
      ids.splice(0);
      for await (const { id } of letters.list()) ids.push(id);
      assertEquals(await marks(letters), ids.map((_, at) => at));
    }
    assertEquals(ids, [...new Set(ids)].sort());
  },
);

letterTest(
  "KvDeadLetters.list() filters by pipeline, stage, code, time and ids, and continues after a given id",
  async ({ open }) => {
    await using letters = await open();
    await letters.put([
      letter(1),
      letter(2, { pipelineId: "other" }),
      letter(3, { stageId: "write" }),
      letter(4, { errorCode: "OUT_OF_RANGE" }),
      letter(5),
    ], unbounded);
    const ids: string[] = [];
    for await (const { id } of letters.list()) ids.push(id);
    const at = 1_700_000_000_000;
    assertEquals(await marks(letters, { pipelineId: "orders" }), [1, 3, 4, 5]);
    assertEquals(await marks(letters, { stageId: "write" }), [3]);
    assertEquals(await marks(letters, { errorCode: "OUT_OF_RANGE" }), [4]);
    assertEquals(
      await marks(letters, { failedFromMs: at + 2, failedBeforeMs: at + 4 }),
      [2, 3],
    );
    assertEquals(
      await marks(letters, { ids: [ids[4]!, "unknown", ids[0]!, ids[4]!] }),
      [1, 5],
    );
    assertEquals(await marks(letters, {}, ids[2]), [4, 5]);
    assertEquals(await marks(letters, { pipelineId: "none" }), []);
    const stats = await letters.stats({ pipelineId: "orders" });
    assertEquals(
      [stats.count, stats.oldestMs, stats.newestMs],
      [4, at + 1, at + 5],
    );
    assertEquals(stats.counts.map(({ count }) => count), [2, 1, 1]);
    assert(stats.bytes > 400 && stats.bytes < letters.bytes);
  },
);

letterTest(
  "KvDeadLetters refuses dead letters above each limit, names the limit, and drops nothing",
  async ({ open }) => {
    await using letters = await open({
      lettersMax: 8,
      pipelineLettersMax: 5,
      bytesMax: 100_000,
    });
    const refused = async (
      batch: Parameters<KvDeadLetters["put"]>[0],
      reason: string,
      bounds = unbounded,
    ): Promise<void> => {
      const error = await assertRejects(
        () => letters.put(batch, bounds),
        ConveyorError,
        reason,
      );
      assertEquals(error.code, Code.ResourceExhausted);
    };
    const batch = [1, 2, 3, 4, 5, 6, 7].map((mark) => letter(mark));
    // Those that fit are stored, and only once if they are sent again. The rest is refused.
    assertEquals(await letters.put(batch, unbounded), 5);
    assertEquals(await letters.put(batch, unbounded), 5);
    await refused(batch.slice(5), 'pipeline "orders": it has 5');
    assertEquals(await marks(letters), [1, 2, 3, 4, 5]);
    const few = [8, 9].map((mark) => letter(mark, { pipelineId: "few" }));
    const one = { ...unbounded, recordsMax: 1n };
    assertEquals(await letters.put(few, one), 1);
    await refused(few.slice(1), 'pipeline "few": it has 1', one);
    await refused(
      [letter(10, { pipelineId: "large", bytes: 100_000 })],
      "bytes would exceed the limit of 100000",
    );
    const others = [11, 12, 13].map((mark) =>
      letter(mark, { pipelineId: "b" })
    );
    assertEquals(await letters.put(others, unbounded), 2);
    await refused(others.slice(2), "there are 8, which is the limit");
    assertEquals(await letters.discard({ pipelineId: "orders" }), 5);
    await letters.put(batch.slice(5), unbounded);
    assertEquals(await marks(letters), [8, 11, 12, 6, 7]);
  },
);

letterTest(
  "KvDeadLetters.put() of many at once keeps to every limit, and stores each dead letter once",
  async ({ open }) => {
    await using letters = await open({ pipelineLettersMax: 50 });
    const puts = Array.from({ length: 80 }, (_, at) => letter(at));
    const settled = await Promise.allSettled(
      puts.map((each) => letters.put([each], unbounded)),
    );
    const kept = settled.filter(({ status }) => status === "fulfilled").length;
    assertEquals([kept, letters.count], [50, 50]);
    assertEquals(await marks(letters), puts.slice(0, 50).map((_, at) => at));
  },
);

letterTest(
  "KvDeadLetters hides expired dead letters and then removes them",
  async ({ open, time }) => {
    await using letters = await open({
      ageOf: (id) => id === "brief" ? 5_000 : 60_000,
    });
    await time.advance(clockTrustMs);
    const lastFailureMs = time.nowMs();
    await letters.put([letter(1, { lastFailureMs })], unbounded);
    await letters.put(
      [letter(2, { lastFailureMs, pipelineId: "brief" })],
      { ...unbounded, ageMsMax: 5_000 },
    );
    const [, second] = await Array.fromAsync(letters.list());
    await time.advance(5_000);
    assertEquals(await marks(letters), [1]);
    assertEquals(await letters.get(second!.id), undefined);
    assertEquals(letters.count, 2);
    await time.advance(10_000);
    while (letters.count > 1) await new Promise((done) => setImmediate(done));
    assertEquals(await marks(letters), [1]);
  },
);

letterTest(
  "KvDeadLetters removes nothing while its clock is temporarily wrong, or soon after a start",
  async ({ open, time }) => {
    const aheadMs = 31 * 24 * 60 * 60_000;
    const wall = { aheadMs: 0 };
    const clock: Clock = {
      nowMs: () => time.nowMs() + wall.aheadMs,
      monotonicMs: time.monotonicMs,
    };
    {
      await using letters = await open({ clock, ageOf });
      const lastFailureMs = clock.nowMs();
      await letters.put([letter(1, { lastFailureMs })], unbounded);
      await time.advance(clockTrustMs);
      wall.aheadMs = aheadMs;
      assertEquals(await marks(letters), [1]);
      await time.advance(10 * letterSweepMs);
      wall.aheadMs = 0;
      await time.advance(clockTrustMs);
      assertEquals(await marks(letters), [1]);
    }
    wall.aheadMs = aheadMs;
    await using letters = await open({ clock, ageOf });
    await time.advance(clockTrustMs - letterSweepMs);
    assertEquals(await marks(letters), [1]);
    // By now the clock counts as correct.
    await time.advance(2 * letterSweepMs);
    assertEquals(await marks(letters), []);
  },
);

letterTest(
  "KvDeadLetters keeps a dead letter from a machine whose clock is behind",
  async ({ open, time }) => {
    await using letters = await open({ ageOf });
    await time.advance(clockTrustMs);
    await letters.put([letter(1, { lastFailureMs: 0 })], unbounded);
    await time.advance(letterSweepMs);
    assertEquals(await marks(letters), [1]);
  },
);

letterTest(
  "KvDeadLetters keeps a dead letter during its replay, and updates it if the replay fails",
  async ({ open, time }) => {
    await using letters = await open({ ageOf });
    await letters.put([letter(1, { bytes: 90_000 }), letter(2)], unbounded);
    const [first, second] = await Array.fromAsync(letters.list());
    assert(letters.hold(first!.id) && letters.hold(second!.id));
    assert(!letters.hold(first!.id), "it is held already");
    assertEquals(await letters.discard({ pipelineId: "orders" }), 0);
    await time.advance(40 * 24 * 60 * 60_000);
    assertEquals(letters.count, 2);
    // The replay split the record. One part keeps the id, the other becomes a new dead letter.
    const lastFailureMs = time.nowMs();
    const failed = { attempts: 6, replayOf: first!.id, lastFailureMs };
    await letters.put(
      [letter(3, { ...failed, bytes: 80_000 }), letter(4, failed)],
      unbounded,
    );
    assertEquals(await marks(letters), [1, 2, 4]);
    await letters.replace(first!.id);
    letters.release(first!.id);
    await letters.settle(second!.id);
    const kept = await Array.fromAsync(letters.list());
    assertEquals(kept.map(markOf), [3, 4]);
    assertEquals([kept[0]!.id, kept[0]!.attempts], [first!.id, 6]);
    assert(kept[1]!.id > second!.id);
  },
);

letterTest(
  "KvDeadLetters lets no part of an abandoned replay replace its dead letter",
  async ({ open }) => {
    await using letters = await open();
    await letters.put([letter(1)], unbounded);
    const replayOf = letters.lastId;
    letters.hold(replayOf);
    await letters.put([letter(2, { replayOf })], unbounded);
    letters.release(replayOf);
    await letters.put([letter(3, { replayOf })], unbounded);
    assertEquals(await marks(letters), [1, 3]);

    letters.hold(replayOf);
    const failed = letter(4, { replayOf });
    await letters.put([failed], unbounded);
    failed.record.fill(0);
    await letters.replace(replayOf);
    assertEquals(await marks(letters), [4, 3]);
  },
);

letterTest(
  "KvDeadLetters.put() sends dead letters to the sink of the pipeline, except replayed ones",
  async ({ open }) => {
    const sent: string[] = [];
    await using letters = await open({
      sinks: {
        put: (name, batch) => {
          sent.push(`${name}: ${batch.length}`);
          return Promise.resolve(batch.slice(1));
        },
      },
    });
    await letters.put([letter(1)], unbounded);
    const [kept] = await Array.fromAsync(letters.list());
    assert(letters.hold(kept!.id));
    const toSink = { ...unbounded, sinkService: "morgue" };
    await letters.put(
      [letter(2), letter(3, { replayOf: kept!.id }), letter(4)],
      toSink,
    );
    await letters.replace(kept!.id);
    assertEquals(sent, ["morgue: 2"]);
    // Dead letters that the sink refused are stored here.
    assertEquals(await marks(letters), [3, 4]);
  },
);

letterTest(
  "KvDeadLetters.close() finishes open writes and refuses new ones",
  async ({ open }) => {
    const letters = await open();
    const put = letters.put([letter(1, { bytes: 1_000_000 })], unbounded);
    await letters.close();
    await put;
    await letters.close();
    await assertRejects(
      () => letters.put([letter(2)], unbounded),
      ConveyorError,
    );
    await assertRejects(() => marks(letters), ConveyorError);
    await using again = await open();
    assertEquals(await marks(again), [1]);
  },
);

letterTest(
  "KvDeadLetters.put() fails with afterKeep, and its repeat stores nothing twice",
  async ({ open }) => {
    await using letters = await open();
    const failed = [letter(1)], told: string[] = [];
    letters.cluster = {
      beforeKeep: () => Promise.resolve(),
      beforeReplace: () => Promise.resolve(),
      afterDelete: () => Promise.resolve(),
      confirmDeletions: () => Promise.resolve(),
      afterKeep: (ids) =>
        told.push(...ids) > 1
          ? Promise.resolve()
          : Promise.reject(new Error("no majority")),
    };
    await assertRejects(
      () => letters.put(failed, unbounded),
      Error,
      "majority",
    );
    assertEquals([await letters.put(failed, unbounded), letters.count], [1, 1]);
    assertEquals(told, [failed[0]!.pipelineId, failed[0]!.pipelineId]);
  },
);

letterTest(
  "openKvDeadLetters() keeps dead letters under a new node id, and refuses a directory in use, and damaged dead letters",
  async ({ directory, open }) => {
    let id: string;
    {
      await using letters = await open();
      await letters.put([letter(1)], unbounded);
      await assertRejects(() => open(), StorageError, "uses it");
      id = (await Array.fromAsync(letters.list()))[0]!.id;
    }
    {
      await using letters = await open({
        identity: { clusterId: "next", nodeId: 8 },
      });
      await letters.put([letter(2)], unbounded);
      const [old, fresh] = await Array.fromAsync(letters.list());
      assertEquals([old!.id, old!.nodeId], [id, 8]);
      assertEquals(fresh!.id.split("-")[2], "8");
    }
    await assertRejects(
      () => open({ lettersMax: 0 }),
      ConveyorError,
      "lettersMax",
    );
    await damage(directory, ["d", id]);
    const damaged = await assertRejects(() => open(), StorageError, id);
    assertEquals(damaged.fault, "corrupt");
    assert(damaged.message.includes("move letters.kv and"), damaged.message);
  },
);

/** Flips one bit. */
async function damage(directory: string, key: Deno.KvKey): Promise<void> {
  using kv = await Deno.openKv(`${directory}/letters.kv`);
  const value = (await kv.get<Uint8Array>(key)).value!;
  value[value.length - 20]! ^= 1;
  await kv.set(key, value);
}

letterTest(
  "openKvDeadLetters() refuses an emptied file, and one whose write-ahead log was cut or removed",
  async ({ directory, open }) => {
    await using letters = await open();
    for (const mark of [1, 2, 3]) await letters.put([letter(mark)], unbounded);
    const faults: readonly ((copy: string) => Promise<void>)[] = [
      ...Object.values(walFaults).map((fault) => (copy: string) =>
        fault(`${copy}/letters.kv-wal`)
      ),
      async (copy) => {
        await openAndClose(copy);
        await Deno.truncate(`${copy}/letters.kv`, 0);
      },
      async (copy) => {
        await openAndClose(copy);
        await Deno.remove(`${copy}/letters.kv`);
      },
    ];
    for (const [at, fault] of faults.entries()) {
      const copy = await copyAsKilled(directory);
      await fault(copy);
      for (let start = 1; start <= 2; start++) {
        const error = await assertRejects(
          () => openLetters(copy),
          StorageError,
          "acknowledged dead letters are missing",
          `fault ${at}, start ${start}`,
        );
        assertEquals(error.fault, "corrupt");
      }
      // The repair that the message describes.
      await Deno.remove(`${copy}/letters.mark`);
      await openAndClose(copy);
      await Deno.remove(copy, { recursive: true });
    }
  },
);

async function openAndClose(directory: string): Promise<void> {
  await (await openLetters(directory)).close();
}

letterTest(
  "openKvDeadLetters() opens the files that a kill left, with an older, damaged or missing mark",
  async ({ directory, open, time }) => {
    await using letters = await open();
    await letters.put([letter(1)], unbounded);
    const older = await Deno.readFile(`${directory}/letters.mark`);
    await letters.put([letter(2)], unbounded);
    const mark = await Deno.readFile(`${directory}/letters.mark`);
    const damaged = mark.map((byte, at) => at === 30 ? byte ^ 1 : byte);
    for (
      const left of [mark, older, damaged, new Uint8Array(0), undefined]
    ) {
      const copy = await copyAsKilled(directory);
      if (left) await Deno.writeFile(`${copy}/letters.mark`, left);
      else await Deno.remove(`${copy}/letters.mark`);
      {
        await using found = await openLetters(copy, { clock: time });
        assertEquals(await marks(found), [1, 2]);
      }
      // The first start wrote a mark.
      await Deno.remove(`${copy}/letters.kv`);
      await assertRejects(() => openLetters(copy), StorageError, "missing");
      await Deno.remove(copy, { recursive: true });
    }
  },
);

letterTest(
  "openKvDeadLetters() refuses an upgraded directory that lost the write-ahead log of its first start",
  async ({ directory }) => {
    await unpackReleased("stopped", `${directory}/old`);
    const identity = await storedIdentity(`${directory}/old`);
    await using letters = await openLetters(`${directory}/old`, {
      identity: identity!,
    });
    assertEquals(letters.count, 10);
    await letters.discard({ pipelineId: "line" });
    const copy = await copyAsKilled(`${directory}/old`);
    await walFaults.removed(`${copy}/letters.kv-wal`);
    await assertRejects(
      () => openLetters(copy, { identity: identity! }),
      StorageError,
      "letters.kv-wal was removed",
    );
    await Deno.remove(copy, { recursive: true });
  },
);

letterTest(
  "KvDeadLetters keeps room for other pipelines, by number and by bytes",
  async ({ open }) => {
    const large = Array.from({ length: 200 }, (_, n) => n);
    for (const bounds of [{ lettersMax: 100 }, { bytesMax: 1_000_000 }]) {
      await using letters = await open(bounds);
      const counts = [];
      for (const pipelineId of ["a", "b", "c"]) {
        const some = large.map((n) => letter(n, { pipelineId, bytes: 9_700 }));
        counts.push(await letters.put(some, unbounded));
      }
      assertEquals(counts.slice(0, 2), [80, 16]);
      assert(counts[2]! > 0);
      const more = () =>
        letters.put([letter(1, { pipelineId: "a" })], unbounded);
      if ("lettersMax" in bounds) await assertRejects(more, ConveyorError);
      await letters.discard({});
    }
  },
);

letterTest(
  "KvDeadLetters adopts all dead letters or none, with their ids and their expiry, and none while it is shut",
  async ({ open, time }) => {
    await using letters = await open({ lettersMax: 3, pipelineLettersMax: 1 });
    const moved = (...numbers: number[]) =>
      numbers.map((n) =>
        letter(n, { keptAs: `00000000000${n}-000000-2`, expiresAtMs: 2e12 + n })
      );
    await letters.adopt(moved(1, 2));
    await assertRejects(
      () => letters.adopt(moved(3, 4)),
      ConveyorError,
      "limit",
    );
    await letters.adopt(moved(1, 2));
    const kept = await Array.fromAsync(letters.list());
    assertEquals(
      kept.map(({ id, expiresAtMs }) => [id, expiresAtMs]),
      moved(1, 2).map(({ keptAs, expiresAtMs }) => [keptAs, expiresAtMs]),
    );

    const other = () =>
      letters.put([letter(5, { pipelineId: "b" })], unbounded);
    const putting = other();
    await letters.shut(1_000);
    assertEquals([letters.count, await putting], [3, 1]);
    await letters.discard({});
    await assertRejects(other, ConveyorError, "is being removed");
    await assertRejects(
      () => letters.adopt(moved(6)),
      ConveyorError,
      "is being removed",
    );
    await time.advance(1_000);
    assertEquals(await other(), 1);
  },
);

letterTest(
  "KvDeadLetters warns of dead letters before they expire, and counts them afterwards",
  async ({ open, time }) => {
    const ageMs = 2 * clockTrustMs;
    await using letters = await open({ ageOf: () => ageMs });
    const lastFailureMs = time.nowMs();
    await letters.put(
      [1, 2].map((n) => letter(n, { lastFailureMs })),
      unbounded,
    );
    const reaches = (expiring: number, expired: number) =>
      until(async () => {
        await time.advance(letterSweepMs);
        const found = letters.expiry.metrics().map(({ samples }) =>
          samples[0]?.value
        );
        return found[0] === expiring && found[1] === expired;
      });
    await time.advance(0.85 * ageMs);
    assertEquals((await letters.stats()).expiring, undefined);
    await reaches(2, 0);
    assertEquals((await letters.stats()).expiring, {
      count: 2,
      firstMs: lastFailureMs + ageMs,
    });
    await reaches(0, 2);
    assertEquals(letters.count, 0);
    await letters.put([letter(3, { lastFailureMs: time.nowMs() })], unbounded);
    await time.advance(ageMs);
    await reaches(0, 3);
  },
);

letterTest(
  "KvDeadLetters lets a dead letter expire only while its pipeline has an age, whatever time is stored",
  async ({ open, time }) => {
    let ageMs: number | undefined;
    await using letters = await open({ ageOf: () => ageMs });
    // The first has the 30 days that were once the default.
    const lastFailureMs = time.nowMs() - 31 * dayMs;
    const expiresAtMs = lastFailureMs + 30 * dayMs;
    await letters.put([
      letter(1, { lastFailureMs, expiresAtMs }),
      letter(2, { lastFailureMs: time.nowMs() }),
    ], unbounded);
    await time.advance(2 * clockTrustMs);
    const left = async (age: number | undefined) => {
      ageMs = age;
      await letters.expiry.removeExpired();
      assertEquals(letters.count, (await marks(letters)).length);
      return await marks(letters);
    };
    assertEquals(await left(undefined), [1, 2]);
    assertEquals((await letters.stats()).expiring, undefined);
    assertEquals(await left(90 * dayMs), [1, 2]);
    assertEquals(await left(30 * dayMs), [2]);
    assertEquals(await left(clockTrustMs), []);
  },
);
