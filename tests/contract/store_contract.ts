/**
 * The contract of every RaftStore (lib/core/cluster/store/store.ts), tested in the same way for each
 * implementation. Once a call has resolved, its data is there, even after the store is opened
 * again. Calls take effect in their order.
 */
import { assertEquals, assertRejects } from "@std/assert";
import { Code, ConveyorError } from "../../lib/base/errors.ts";
import { InvariantViolation } from "../../lib/base/invariant.ts";
import { seededRandom } from "../fixtures/seeded_random.ts";
import { entriesBytes } from "../../lib/core/cluster/raft/entry_size.ts";
import { MemoryStorage } from "../../lib/core/cluster/raft/memory_storage.ts";
import type { HardState } from "../../lib/core/cluster/raft/types.ts";
import { decodeManifest } from "../../lib/core/cluster/store/manifest.ts";
import { StorageError } from "../../lib/core/cluster/store/storage_error.ts";
import type { RaftStore } from "../../lib/core/cluster/store/store.ts";
import {
  confOf,
  contentOf,
  entry,
  fill,
  manifestOf,
  receive,
  run,
  save,
} from "../fixtures/store/store_jobs.ts";
import { first, identity, type StoreDisk, type Test } from "./store_disk.ts";
import { receiving, saving } from "./store_snapshots.ts";

const noState: HardState = { term: 0, vote: 0, commit: 0 };

/** Registers the tests for one kind of store. */
export function storeContract(
  name: string,
  makeDisk: () => Promise<StoreDisk>,
): void {
  const test = (
    what: string,
    body: (disk: StoreDisk) => Promise<void>,
  ): void =>
    Deno.test(`${name} ${what}`, async () => {
      await using disk = await makeDisk();
      await body(disk);
    });
  opening(test);
  writing(test);
  saving(test);
  receiving(test);
  closing(test);
}

function opening(test: Test): void {
  test("open() starts empty without a first snapshot", async (disk) => {
    await using store = await disk.open(identity);
    assertEquals(store.identity, identity);
    assertEquals(store.incarnation, 1);
    assertEquals(store.logBytes, 0);
    const { view } = store;
    assertEquals(
      [view.firstIndex(), view.lastIndex(), view.term(0)],
      [1, 0, 0],
    );
    assertEquals(view.initialState(), {
      hardState: noState,
      confState: confOf(),
      applied: 0,
    });
    assertEquals(view.snapshot()?.index, 0);
  });

  test("open() starts from the first snapshot, and ignores it later", async (disk) => {
    for (const incarnation of [1, 2, 3]) {
      await using store = await disk.open(
        identity,
        incarnation < 3 ? first : undefined,
      );
      assertEquals(store.incarnation, incarnation);
      const { view } = store;
      assertEquals(view.initialState(), {
        hardState: { term: 1, vote: 0, commit: 1 },
        confState: confOf(1, 2, 3),
        applied: 1,
      });
      assertEquals(
        [view.firstIndex(), view.lastIndex(), view.term(1)],
        [2, 1, 1],
      );
      const manifest = decodeManifest(view.snapshot()!.data);
      assertEquals([manifest.index, manifest.term, manifest.chunks], [1, 1, 2]);
      assertEquals(await contentOf(store, manifest), [...first.chunks]);
    }
  });

  test("open() refuses the disk of another node or cluster", async (disk) => {
    await (await disk.open(identity)).close();
    for (
      const other of [
        { clusterId: "test", nodeId: 2 },
        { clusterId: "prod", nodeId: 1 },
      ]
    ) {
      const error = await assertRejects(() => disk.open(other), StorageError);
      assertEquals(error.fault, "otherNode");
      assertEquals(
        error.message.includes('node 1 of cluster "test"') &&
          error.message.includes(
            `node ${other.nodeId} of cluster "${other.clusterId}"`,
          ),
        true,
        error.message,
      );
    }
    await using store = await disk.open(identity);
    assertEquals(store.incarnation, 2);
  });

  test("open() refuses an invalid identity", async (disk) => {
    for (
      const wrong of [
        { clusterId: "", nodeId: 1 },
        { clusterId: "a", nodeId: 0 },
        { clusterId: "a", nodeId: 1.5 },
      ]
    ) {
      const error = await assertRejects(() => disk.open(wrong), ConveyorError);
      assertEquals(error.code, Code.InvalidArgument);
    }
  });
}

function writing(test: Test): void {
  test("persist() keeps entries of every type and size", async (disk) => {
    const sizes = [
      0,
      1,
      999,
      59_000,
      60_000,
      60_001,
      65_536,
      200_000,
      1_500_000,
    ];
    const entries = [
      ...sizes.map((size, at) => entry(at + 1, 1, fill(size, at))),
      { ...entry(10, 2), type: "confChange" as const },
      { ...entry(11, 2), type: "confChangeV2" as const },
    ];
    {
      await using store = await disk.open(identity);
      await run(store, { entries });
      assertEquals(store.view.entries(1, 12, Infinity), entries);
    }
    await using store = await disk.open(identity);
    assertEquals(store.view.entries(1, 12, Infinity), entries);
    assertEquals(store.logBytes, entriesBytes(entries));
  });

  test("persist() keeps the hard state until it is replaced", async (disk) => {
    const hardState = { term: 7, vote: 3, commit: 1 };
    {
      await using store = await disk.open(identity);
      await run(store, { hardState, entries: [entry(1, 7)] });
      await run(store, { entries: [entry(2, 7)] });
      assertEquals(store.view.initialState().hardState, hardState);
      await run(store, { hardState: { ...hardState, commit: 2 } });
    }
    await using store = await disk.open(identity);
    assertEquals(store.view.initialState().hardState, {
      ...hardState,
      commit: 2,
    });
    assertEquals([store.view.lastIndex(), store.view.term(2)], [2, 7]);
  });

  test("persist() replaces conflicting entries, and can shorten the log", async (disk) => {
    const kept = [1, 2, 3, 4].map((index) => entry(index, 1, fill(30, index)));
    const next = entry(3, 2, fill(5, 9));
    {
      await using store = await disk.open(identity);
      await run(store, { entries: kept });
      await run(store, { entries: [entry(5, 1), entry(6, 1)] });
      await run(store, {
        hardState: { term: 2, vote: 0, commit: 2 },
        entries: [next],
      });
      assertEquals(store.view.lastIndex(), 3);
    }
    await using store = await disk.open(identity);
    assertEquals(store.view.entries(1, 4, Infinity), [
      kept[0]!,
      kept[1]!,
      next,
    ]);
    assertEquals(store.logBytes, entriesBytes([kept[0]!, kept[1]!, next]));
  });

  test("persist() takes effect in the order of the calls, even if they are not awaited", async (disk) => {
    const store = await disk.open(identity);
    const order: number[] = [];
    const calls: Promise<void>[] = [];
    for (let round = 1; round <= 100; round++) {
      // Each round replaces the second half of the entries of the last one.
      const entries = [0, 1, 2, 3].map((at) =>
        entry(2 * round - 1 + at, round)
      );
      const hardState = { term: round, vote: round % 3, commit: 0 };
      calls.push(
        run(store, { hardState, entries }).then(() => void order.push(round)),
      );
    }
    await Promise.all(calls);
    assertEquals(order, Array.from({ length: 100 }, (_, at) => at + 1));
    const terms = Array.from(
      { length: 202 },
      (_, at) => Math.min(100, Math.floor(at / 2) + 1),
    );
    for (let opened = store, again = false;; again = true) {
      const { view } = opened;
      assertEquals(view.initialState().hardState.term, 100);
      assertEquals(
        view.entries(1, view.lastIndex() + 1, Infinity).map(({ term }) => term),
        terms,
      );
      await opened.close();
      if (again) break;
      opened = await disk.open(identity);
    }
  });

  test("persist() stores the same as a simple log, over random jobs and restarts", async (disk) => {
    const seed = Math.floor(performance.now() * 1000) % 1_000_000;
    try {
      await randomJobs(disk, seededRandom(seed));
    } catch (error) {
      throw new Error(`SEED ${seed}`, { cause: error });
    }
  });

  test("persist() rejects invalid jobs, and changes nothing", async (disk) => {
    await using store = await disk.open(identity, first);
    await run(store, { entries: [entry(2, 1), entry(3, 1)] });
    const jobs = [
      { entries: [entry(5, 1)] },
      { entries: [entry(1, 1)] },
      { entries: [entry(4, 1), entry(6, 1)] },
      { hardState: { term: 1, vote: 0, commit: 4 } },
      { hardState: { term: 1, vote: 0, commit: 0 }, entries: [entry(4, 2)] },
      {
        hardState: { term: 2, vote: 0, commit: 0 },
        entries: [entry(3, 2), entry(4, 1)],
      },
      { snapshot: manifestOf({ index: 9, term: 1 }, [fill(1)]) },
    ];
    for (const job of jobs) {
      await assertRejects(() => run(store, job), InvariantViolation);
    }
    await run(store, { entries: [entry(4, 1)] });
    assertEquals([store.view.firstIndex(), store.view.lastIndex()], [2, 4]);
  });
}

/** Compares the store with a simple log, over random appends, votes, snapshots and restarts. */
async function randomJobs(
  disk: StoreDisk,
  random: () => number,
): Promise<void> {
  const below = (n: number): number => Math.floor(random() * n);
  const model = new MemoryStorage();
  let hardState = noState;
  let store = await disk.open(identity);
  for (let step = 0; step < 150; step++) {
    const { view } = store;
    const last = view.lastIndex();
    const chance = random();
    if (chance < 0.06) {
      await store.close();
      store = await disk.open(identity);
    } else if (chance < 0.12 && hardState.commit > model.snapshot()!.index) {
      const index = hardState.commit;
      const from = Math.max(
        model.firstIndex(),
        index + 1 - below(4),
      );
      const manifest = await save(store, index, from, [
        fill(below(70_000) + 1),
      ]);
      const { data } = view.snapshot()!;
      assertEquals(decodeManifest(data), manifest);
      model.createSnapshot(index, confOf(1), data);
      model.compact(from - 1);
    } else if (chance < 0.16) {
      const index = hardState.commit + 1 + below(12);
      const term = Math.max(1, hardState.term);
      const manifest = await receive(store, { index, term }, [
        fill(below(70_000) + 1),
      ]);
      const next = Array.from(
        { length: below(3) },
        (_, at) => entry(index + 1 + at, term),
      );
      hardState = { term, vote: below(4), commit: index };
      await run(store, { hardState, snapshot: manifest, entries: next });
      model.applySnapshot(view.snapshot()!);
      assertEquals(decodeManifest(view.snapshot()!.data), manifest);
      model.append(next);
      model.setHardState(hardState);
    } else {
      const { commit } = hardState;
      const start = Math.max(
        commit + 1,
        last + 1 - below(random() < 0.3 ? 6 : 1),
      );
      const term = Math.max(1, hardState.term) + below(2);
      const entries = Array.from(
        { length: below(6) },
        (_, at) =>
          entry(start + at, term, fill(below(random() < 0.1 ? 9e4 : 99), step)),
      );
      const end = entries.length > 0 ? start + entries.length - 1 : last;
      hardState = {
        term,
        vote: below(4),
        commit: Math.min(end, commit + below(4)),
      };
      model.append(entries);
      model.setHardState(hardState);
      await run(store, { hardState, entries });
    }
    assertEquals(picture(store.view), picture(model));
  }
  await store.close();
}

function picture(view: RaftStore["view"]): unknown {
  const [first, last] = [view.firstIndex(), view.lastIndex()];
  return {
    state: view.initialState(),
    entries: first <= last ? view.entries(first, last + 1, Infinity) : [],
    before: [first - 1, view.term(first - 1)],
    snapshot: view.snapshot(),
  };
}

function closing(test: Test): void {
  test("close() waits for running writes, can be repeated, and makes later calls fail", async (disk) => {
    const store = await disk.open(identity, first);
    const job = run(store, { entries: [entry(2, 1)] });
    await Promise.all([store.close(), store.close(), job]);
    const calls = [
      () => run(store, { entries: [entry(3, 1)] }),
      () => save(store, 1, 2, [fill(1)]),
      () => store.receiveSnapshot(manifestOf({ index: 9, term: 1 }, [fill(1)])),
    ];
    for (const call of calls) {
      const error = await assertRejects(call, ConveyorError);
      assertEquals(error.code, Code.FailedPrecondition);
    }
    await using again = await disk.open(identity);
    assertEquals(again.view.lastIndex(), 2);
  });
}
