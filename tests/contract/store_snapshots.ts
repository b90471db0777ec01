/** The part of the contract of a RaftStore that saves and receives snapshots. */
import { assertEquals, assertRejects } from "@std/assert";
import { Code, ConveyorError } from "../../lib/base/errors.ts";
import { entriesBytes } from "../../lib/core/cluster/raft/entry_size.ts";
import { decodeManifest } from "../../lib/core/cluster/store/manifest.ts";
import type { SnapshotManifest } from "../../lib/core/cluster/store/store.ts";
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
import { first, identity, type Test } from "./store_disk.ts";

export function saving(test: Test): void {
  test("saveSnapshot() replaces the old snapshot, and drops the entries before the new one", async (disk) => {
    const chunks = [fill(1, 1), fill(262_144, 2), fill(70_000, 3)];
    let manifest: SnapshotManifest;
    {
      await using store = await disk.open(identity, first);
      await run(store, {
        hardState: { term: 1, vote: 0, commit: 8 },
        entries: [2, 3, 4, 5, 6, 7, 8, 9].map((index) => entry(index, 1)),
      });
      manifest = await save(store, 8, 6, chunks);
      assertEquals(manifest, manifestOf({ index: 8, term: 1 }, chunks));
    }
    await using store = await disk.open(identity);
    const { view } = store;
    assertEquals([view.firstIndex(), view.lastIndex()], [6, 9]);
    assertEquals([view.term(5), view.term(9)], [1, 1]);
    assertEquals(view.initialState().applied, 8);
    assertEquals(decodeManifest(view.snapshot()!.data), manifest);
    assertEquals(await contentOf(store, manifest), chunks);
    assertEquals(await contentOf(store, manifest, 2), [chunks[2]!]);
    assertEquals(await contentOf(store, manifest, 3), []);
    assertEquals(
      store.logBytes,
      entriesBytes([6, 7, 8, 9].map((i) => entry(i, 1))),
    );
  });

  test("saveSnapshot() commits its entries, even before their commit index is stored", async (disk) => {
    {
      await using store = await disk.open(identity, first);
      await run(store, {
        hardState: { term: 1, vote: 0, commit: 2 },
        entries: [2, 3, 4].map((index) => entry(index, 1)),
      });
      await save(store, 3, 2, [fill(10)]);
      assertEquals(store.view.initialState().hardState.commit, 3);
    }
    await using store = await disk.open(identity);
    const { hardState, applied } = store.view.initialState();
    assertEquals([hardState.commit, applied], [3, 3]);
  });

  test("saveSnapshot() does not block jobs while its chunks are read", async (disk) => {
    await using store = await disk.open(identity, first);
    await run(store, {
      entries: [entry(2, 1)],
      hardState: { term: 1, vote: 0, commit: 2 },
    });
    const jobs: Promise<void>[] = [];
    function* chunks(): Iterable<Uint8Array> {
      for (let at = 0; at < 8; at++) {
        jobs.push(run(store, { entries: [entry(3 + at, 1)] }));
        yield fill(1_000, at);
      }
    }
    const manifest = await store.saveSnapshot(
      { index: 2, term: 1, confState: confOf(1) },
      chunks(),
      3,
    );
    await Promise.all(jobs);
    assertEquals(manifest.chunks, 8);
    assertEquals([store.view.firstIndex(), store.view.lastIndex()], [3, 10]);
  });

  test("saveSnapshot() rejects with the error of its source, and changes nothing", async (disk) => {
    await using store = await disk.open(identity, first);
    await run(store, {
      entries: [entry(2, 1)],
      hardState: { term: 1, vote: 0, commit: 2 },
    });
    const fault = new RangeError("no more");
    function* chunks(): Iterable<Uint8Array> {
      yield fill(10);
      throw fault;
    }
    const at = { index: 2, term: 1, confState: confOf(1) };
    const thrown = await assertRejects(() =>
      store.saveSnapshot(at, chunks(), 3)
    );
    assertEquals(thrown, fault);
    for (const size of [0, 262_145]) {
      const error = await assertRejects(
        () => store.saveSnapshot(at, [fill(size)], 3),
        ConveyorError,
      );
      assertEquals(error.code, Code.InvalidArgument);
    }
    assertEquals(store.view.snapshot()?.index, 1);
    await save(store, 2, 3, [fill(10)]);
    assertEquals(store.view.snapshot()?.index, 2);
  });

  test("saveSnapshot() fails with ABORTED if a newer snapshot was installed meanwhile", async (disk) => {
    await using store = await disk.open(identity, first);
    await run(store, {
      entries: [entry(2, 1)],
      hardState: { term: 1, vote: 0, commit: 2 },
    });
    const newer = await receive(store, { index: 20, term: 3 }, [fill(9)]);
    let installed: Promise<void> | undefined;
    function* chunks(): Iterable<Uint8Array> {
      yield fill(10);
      installed = run(store, { snapshot: newer });
      yield fill(10);
    }
    const at = { index: 2, term: 1, confState: confOf(1) };
    const error = await assertRejects(
      () => store.saveSnapshot(at, chunks(), 3),
      ConveyorError,
    );
    assertEquals(error.code, Code.Aborted);
    await installed;
    assertEquals(store.view.snapshot()?.index, 20);
    assertEquals(await contentOf(store, newer), [fill(9)]);
  });

  test("readSnapshot() can finish after a newer snapshot was saved, but cannot start", async (disk) => {
    await using store = await disk.open(identity, first);
    const old = decodeManifest(store.view.snapshot()!.data);
    const read: Uint8Array[] = [];
    for await (const chunk of store.readSnapshot(old)) {
      if (read.length === 0) {
        await run(store, {
          entries: [entry(2, 1)],
          hardState: { term: 1, vote: 0, commit: 2 },
        });
        await save(store, 2, 3, [fill(10)]);
      }
      read.push(chunk);
    }
    assertEquals(read, [...first.chunks]);
    const error = await assertRejects(
      () => contentOf(store, old),
      ConveyorError,
    );
    assertEquals(error.code, Code.NotFound);
    const live = decodeManifest(store.view.snapshot()!.data);
    for (const chunk of [-1, 2, 0.5]) {
      const wrong = await assertRejects(
        () => contentOf(store, live, chunk),
        ConveyorError,
      );
      assertEquals(wrong.code, Code.InvalidArgument);
    }
  });
}

export function receiving(test: Test): void {
  const chunks = [fill(70_000, 1), fill(1, 2), fill(262_144, 3)];

  test("receiveSnapshot() resumes over several connections, and a job installs the snapshot", async (disk) => {
    const manifest = manifestOf({ index: 40, term: 5 }, chunks);
    const next = entry(41, 6, fill(8));
    {
      await using store = await disk.open(identity, first);
      await run(store, { entries: [2, 3, 4].map((index) => entry(index, 1)) });
      const one = await store.receiveSnapshot(manifest);
      await one.write(0, chunks[0]!);
      const two = await store.receiveSnapshot(manifest);
      assertEquals(two.chunks, 1);
      await two.write(1, chunks[1]!);
      await two.write(2, chunks[2]!);
      await two.finish();
      await two.finish();
      assertEquals(store.view.snapshot()?.index, 1);
      await run(store, {
        snapshot: manifest,
        entries: [next],
        hardState: { term: 6, vote: 2, commit: 40 },
      });
      assertEquals(await contentOf(store, manifest), chunks);
    }
    await using store = await disk.open(identity);
    const { view } = store;
    assertEquals(view.initialState(), {
      hardState: { term: 6, vote: 2, commit: 40 },
      confState: manifest.confState,
      applied: 40,
    });
    assertEquals(
      [view.firstIndex(), view.lastIndex(), view.term(40)],
      [41, 41, 5],
    );
    assertEquals(view.entries(41, 42, Infinity), [next]);
    assertEquals(store.logBytes, entriesBytes([next]));
    assertEquals(await contentOf(store, manifest), chunks);
  });

  test("receiveSnapshot() can replace a longer log, and the commit index follows", async (disk) => {
    {
      await using store = await disk.open(identity);
      await run(store, {
        hardState: { term: 2, vote: 1, commit: 1 },
        entries: Array.from({ length: 30 }, (_, at) => entry(at + 1, 2)),
      });
      await run(store, {
        snapshot: await receive(store, { index: 10, term: 3 }, chunks),
      });
      assertEquals(store.view.lastIndex(), 10);
    }
    await using store = await disk.open(identity);
    assertEquals([store.view.firstIndex(), store.view.lastIndex()], [11, 10]);
    assertEquals(store.view.initialState().hardState, {
      term: 2,
      vote: 1,
      commit: 10,
    });
  });

  test("receiveSnapshot() refuses chunks that are out of order or have a wrong size", async (disk) => {
    await using store = await disk.open(identity);
    const manifest = manifestOf({ index: 40, term: 5 }, chunks);
    const receiver = await store.receiveSnapshot(manifest);
    const refused = async (chunk: number, data: Uint8Array): Promise<void> => {
      const error = await assertRejects(
        () => receiver.write(chunk, data),
        ConveyorError,
      );
      assertEquals(error.code, Code.InvalidArgument);
    };
    await refused(1, chunks[1]!);
    await refused(0, fill(0));
    await refused(0, fill(262_145));
    await receiver.write(0, chunks[0]!);
    await refused(0, chunks[0]!);
    await receiver.write(1, fill(262_144));
    await refused(2, chunks[2]!);
    await receiver.write(2, fill(1));
    await refused(3, fill(1));
    assertEquals(receiver.chunks, 3);
  });

  test("receiveSnapshot() drops chunks that do not match the manifest", async (disk) => {
    await using store = await disk.open(identity);
    const manifest = manifestOf({ index: 40, term: 5 }, chunks);
    for (
      const sent of [chunks.slice(0, 2), [chunks[0]!, fill(1, 3), chunks[2]!]]
    ) {
      const receiver = await store.receiveSnapshot(manifest);
      assertEquals(receiver.chunks, 0);
      for (const [at, data] of sent.entries()) await receiver.write(at, data);
      const error = await assertRejects(() => receiver.finish(), ConveyorError);
      assertEquals(error.code, Code.DataLoss);
    }
    await receive(store, { index: 40, term: 5 }, chunks);
  });

  test("receiveSnapshot() receives one at a time, and keeps a complete one until it is installed", async (disk) => {
    await using store = await disk.open(identity);
    const whole = await receive(store, { index: 10, term: 2 }, chunks);
    const left = await store.receiveSnapshot(
      manifestOf({ index: 20, term: 2 }, chunks),
    );
    await left.write(0, chunks[0]!);
    const newest = manifestOf({ index: 30, term: 2 }, chunks);
    const receiver = await store.receiveSnapshot(newest);
    for (const call of [() => left.write(1, chunks[1]!), () => left.finish()]) {
      const error = await assertRejects(call, ConveyorError);
      assertEquals(error.code, Code.Aborted);
    }
    await run(store, { snapshot: whole });
    assertEquals(await contentOf(store, whole), chunks);
    for (const [at, data] of chunks.entries()) await receiver.write(at, data);
    await receiver.finish();
    await run(store, { snapshot: newest });
    assertEquals(store.view.firstIndex(), 31);
    assertEquals(await contentOf(store, newest), chunks);
  });
}
