/** A data directory that does not fit is refused with one sentence. Only one of two owners can continue. */
import {
  assert,
  assertEquals,
  assertNotEquals,
  assertRejects,
} from "@std/assert";
import { Code, ConveyorError } from "../../../../../lib/base/errors.ts";
import { encodeIdentity } from "../../../../../lib/core/cluster/store/identity.ts";
import {
  identityKey,
  stateKey,
} from "../../../../../lib/core/cluster/store/kv_keys.ts";
import { openKvStore } from "../../../../../lib/core/cluster/store/open_kv_store.ts";
import { openStore } from "../../../../../lib/core/cluster/store/open_store.ts";
import {
  openRecord,
  recordKind,
  seal,
} from "../../../../../lib/core/cluster/store/record.ts";
import {
  StorageError,
  type StorageFault,
} from "../../../../../lib/core/cluster/store/storage_error.ts";
import { inMemoryDirectory } from "../../../../fixtures/process/memory_directory.ts";
import {
  copyAsKilled,
  walFaults,
} from "../../../../fixtures/store/damaged_files.ts";
import { KvDouble } from "../../../../fixtures/store/kv_double.ts";
import {
  confOf,
  entry,
  fill,
  run,
  save,
} from "../../../../fixtures/store/store_jobs.ts";
import { thisSystem } from "../../../../../lib/base/platform.ts";

const identity = { clusterId: "test", nodeId: 1 };

/** Opens the directory twice and returns the error. The first attempt must not change the directory. */
async function refusal(
  directory: string,
  fault: StorageFault,
): Promise<string> {
  const open = async (): Promise<void> => {
    await (await openKvStore({ directory, identity })).close();
  };
  const once = await assertRejects(open, StorageError);
  const twice = await assertRejects(open, StorageError);
  assertEquals([once.fault, twice.fault], [fault, fault], once.message);
  assertEquals(once.message, twice.message);
  assert(once.needsOperator);
  const place = `Cannot use data directory ${JSON.stringify(directory)}`;
  assert(once.message.startsWith(place), once.message);
  return once.message;
}

/**
 * Opens the file without the lock, as on a file system without locks. Opening a Deno KV writes to its file,
 * and a simultaneous writer gets the error that the file is locked. The first answer shows that this is
 * over.
 */
async function openUnlocked(directory: string): Promise<Deno.Kv> {
  const kv = await Deno.openKv(`${directory}/raft.kv`);
  await kv.get(stateKey);
  return kv;
}

async function write(directory: string, incarnations: number): Promise<void> {
  for (let times = 0; times < incarnations; times++) {
    await using store = await openKvStore({ directory, identity });
    await run(store, { entries: [entry(store.view.lastIndex() + 1, 1)] });
  }
}

Deno.test("openKvStore() creates the directory, and refuses one whose store is open in this process", async () => {
  await inMemoryDirectory(async (parent) => {
    const directory = `${parent}/a/b`;
    {
      await using store = await openKvStore({ directory, identity });
      const said = await refusal(directory, "locked");
      const holder = thisSystem === "windows"
        ? "another process"
        : `process ${Deno.pid}`;
      assert(said.includes(`${holder} uses it`), said);
      await run(store, { entries: [entry(1, 1)] });
    }
    await using store = await openKvStore({ directory, identity });
    assertEquals(store.view.lastIndex(), 1);
  });
});

Deno.test("openKvStore() refuses a path that is a file", async () => {
  await inMemoryDirectory(async (directory) => {
    const path = `${directory}/file`;
    await Deno.writeTextFile(path, "");
    const said = await refusal(path, "unusable");
    assert(said.includes("it is a file"), said);
  });
});

Deno.test("openKvStore() never suggests removing a file that is only temporarily inaccessible", async () => {
  await inMemoryDirectory(async (directory) => {
    await Deno.mkdir(`${directory}/raft.kv`);
    const said = await refusal(directory, "unusable");
    assert(said.includes("raft.kv: it is not a file"), said);
    assert(!said.includes("remove"), said);
  });
});

Deno.test("openKvStore() names an option of the wrong type", async () => {
  for (const directory of ["", 7 as unknown as string]) {
    const error = await assertRejects(
      () => openKvStore({ directory, identity }),
      ConveyorError,
    );
    assertEquals(error.code, Code.InvalidArgument);
    assertEquals(error.details[0]?.field, "directory");
  }
});

Deno.test("openKvStore() refuses a missing file, and one that is not a database", async () => {
  await inMemoryDirectory(async (directory) => {
    await write(directory, 2);
    const file = `${directory}/raft.kv`;
    await Deno.writeFile(file, fill(8_192));
    const said = await refusal(directory, "corrupt");
    assert(said.includes("raft.kv cannot be opened"), said);
    await Deno.remove(file);
    const gone = await refusal(directory, "corrupt");
    assert(gone.includes("is empty, but was opened 2 times"), gone);
  });
});

Deno.test("openKvStore() refuses an older copy of the file", async () => {
  await inMemoryDirectory(async (directory) => {
    await write(directory, 1);
    const file = `${directory}/raft.kv`;
    const copy = await Deno.readFile(file);
    await write(directory, 2);
    await Deno.writeFile(file, copy);
    const said = await refusal(directory, "corrupt");
    assert(said.includes("opened 3 times, but knows of only 1"), said);
  });
});

Deno.test("openKvStore() refuses a file whose write-ahead log was removed, cut or damaged", async () => {
  await inMemoryDirectory(async (directory) => {
    await write(directory, 1);
    await using store = await openKvStore({ directory, identity });
    for (const index of [2, 3]) {
      await run(store, { entries: [entry(index, 1)] });
    }
    for (const fault of Object.values(walFaults)) {
      const copy = await copyAsKilled(directory);
      await fault(`${copy}/raft.kv-wal`);
      const said = await refusal(copy, "corrupt");
      assert(said.includes("raft.kv-wal was removed"), said);
      // The repair that the message describes.
      await Deno.remove(`${copy}/raft.mark`);
      await Deno.remove(`${copy}/opened`);
      await (await openKvStore({ directory: copy, identity })).close();
      await Deno.remove(copy, { recursive: true });
    }
  });
});

Deno.test("openKvStore() opens the files that a kill left, with an older, damaged or missing mark", async () => {
  await inMemoryDirectory(async (directory) => {
    await using store = await openKvStore({ directory, identity });
    const older = await Deno.readFile(`${directory}/raft.mark`);
    await run(store, { entries: [entry(1, 1), entry(2, 1)] });
    const mark = await Deno.readFile(`${directory}/raft.mark`);
    const damaged = mark.map((byte, at) => at === 30 ? byte ^ 1 : byte);
    for (const left of [mark, older, damaged, new Uint8Array(0), undefined]) {
      const copy = await copyAsKilled(directory);
      if (left) await Deno.writeFile(`${copy}/raft.mark`, left);
      else await Deno.remove(`${copy}/raft.mark`);
      {
        await using found = await openKvStore({ directory: copy, identity });
        assertEquals(found.view.lastIndex(), 2);
      }
      // The first start wrote a mark of the same length.
      const { size } = await Deno.stat(`${copy}/raft.mark`);
      assertEquals(size, mark.length);
      await Deno.remove(copy, { recursive: true });
    }
  });
});

Deno.test("openKvStore() opens an older copy of the whole directory that was copied over a newer one", async () => {
  await inMemoryDirectory(async (directory) => {
    await write(directory, 2);
    const files = ["raft.kv", "opened"];
    const copies = await Promise.all(
      files.map((name) => Deno.readFile(`${directory}/${name}`)),
    );
    await write(directory, 2);
    // The copy is from a version without marks, so the newer mark remains.
    for (const [at, name] of files.entries()) {
      await Deno.writeFile(`${directory}/${name}`, copies[at]!);
    }
    await using store = await openKvStore({ directory, identity });
    assertEquals([store.incarnation, store.view.lastIndex()], [3, 2]);
  });
});

Deno.test("openKvStore() refuses a damaged count of starts, and replaces a missing one", async () => {
  await inMemoryDirectory(async (directory) => {
    await write(directory, 1);
    const note = `${directory}/opened`;
    assertEquals(await Deno.readTextFile(note), "1\n");
    for (const text of ["", "1", "-1\n", "x\n", "99999999999999999999\n"]) {
      await Deno.writeTextFile(note, text);
      await refusal(directory, "corrupt");
    }
    await Deno.remove(note);
    await write(directory, 1);
    assertEquals(await Deno.readTextFile(note), "2\n");
  });
});

Deno.test("openKvStore() gives each store a lasting random id, also one of the earlier format", async () => {
  await inMemoryDirectory(async (directory) => {
    const idOf = async (where: string): Promise<string> => {
      await using store = await openKvStore({ directory: where, identity });
      return store.storeId;
    };
    const first = await idOf(directory);
    assertEquals(await idOf(directory), first);
    assertNotEquals(await idOf(`${directory}/other`), first);
    const earlier = openRecord(recordKind.identity).uint64(1).uint64(2)
      .uint64(identity.nodeId).string(identity.clusterId);
    {
      using kv = await Deno.openKv(`${directory}/raft.kv`);
      await kv.set(identityKey, seal(earlier));
    }
    const drawn = await idOf(directory);
    assert(drawn !== "" && drawn !== first);
    assertEquals(await idOf(directory), drawn);
  });
});

Deno.test("openKvStore() refuses a store of a newer format", async () => {
  await inMemoryDirectory(async (directory) => {
    await write(directory, 1);
    const kv = await Deno.openKv(`${directory}/raft.kv`);
    const newer = encodeIdentity({
      ...identity,
      format: 3,
      incarnation: 1,
      storeId: "",
    });
    await kv.set(["m", "id"], newer);
    kv.close();
    const said = await refusal(directory, "newerFormat");
    assert(
      said.includes("in format 3, and this version reads formats up to 2"),
      said,
    );
  });
});

Deno.test("openKvStore() with any flipped byte in the file refuses it or reads correct data", async () => {
  await inMemoryDirectory(async (directory) => {
    {
      await using store = await openKvStore({
        directory,
        identity,
        first: { confState: confOf(1), chunks: [fill(9_000)] },
      });
      for (let index = 2; index < 40; index++) {
        await run(store, { entries: [entry(index, 1, fill(300, index))] });
      }
    }
    const file = `${directory}/raft.kv`;
    const bytes = await Deno.readFile(file);
    let refused = 0;
    for (let at = 17; at < bytes.length; at += Math.ceil(bytes.length / 40)) {
      const damaged = bytes.slice();
      damaged[at]! ^= 0x10;
      await Deno.writeFile(file, damaged);
      await Deno.remove(`${directory}/opened`).catch(() => {});
      try {
        await using store = await openKvStore({ directory, identity });
        const found = store.view.entries(2, 40, Infinity);
        assertEquals(found.length, 38, `byte ${at}`);
        for (const { index, data } of found) {
          assertEquals(data, fill(300, index), `byte ${at}`);
        }
      } catch (error) {
        assert(error instanceof StorageError, `byte ${at}: ${error}`);
        assertEquals(error.fault, "corrupt", error.message);
        refused++;
      }
    }
    assert(refused > 5, `only ${refused} were refused`);
  });
});

Deno.test("KvStore stops after another process has written to its file", async () => {
  await inMemoryDirectory(async (directory) => {
    const open = async () =>
      openStore(await openUnlocked(directory), { identity });
    await using one = await open();
    await run(one, {
      hardState: { term: 1, vote: 1, commit: 0 },
      entries: [entry(1, 1)],
    });
    await using two = await open();
    await run(two, { hardState: { term: 2, vote: 2, commit: 1 } });
    const lost = await assertRejects(
      () => run(one, { hardState: { term: 2, vote: 1, commit: 1 } }),
      StorageError,
    );
    assertEquals(lost.fault, "fenced");
    assertEquals(
      await assertRejects(() => run(one, { entries: [entry(2, 1)] })),
      lost,
    );
    assertEquals(await assertRejects(() => save(one, 1, 2, [fill(1)])), lost);
    assertEquals(one.view.lastIndex(), 1);
    await run(two, { entries: [entry(2, 2)] });
    assertEquals(two.view.initialState().hardState.vote, 2);
  });
});

Deno.test("openStore() keeps the data of another owner's pending commit, or makes that commit fail", async () => {
  await inMemoryDirectory(async (directory) => {
    using first = await openUnlocked(directory);
    using second = await openUnlocked(directory);
    const elsewhere = new KvDouble(first);
    await using one = await openStore(elsewhere, { identity });
    await run(one, { entries: [entry(1, 1), entry(2, 1)] });
    const held = Promise.withResolvers<void>();
    const free = Promise.withResolvers<void>();
    // The chunks are written. The commit that makes them the current snapshot still waits.
    elsewhere.beforeCommit = async (_, { keys }) => {
      if (!keys.includes(stateKey)) return;
      held.resolve();
      await free.promise;
    };
    const lost = assertRejects(() => save(one, 2, 3, [fill(9)]), StorageError);
    await Promise.race([held.promise, lost]);

    const here = new KvDouble(second);
    here.beforeCommit = async (number) => {
      if (number < 2) return;
      free.resolve();
      await lost;
    };
    await (await openStore(here, { identity })).close();
    assertEquals((await lost).fault, "fenced");
    await using again = await openStore(here, { identity });
    assertEquals(again.view.lastIndex(), 2);
  });
});

Deno.test("openStore() of a new file by two owners at once succeeds for one, and the other is fenced", async () => {
  const holding = (...chunks: Uint8Array[]) => ({
    identity,
    first: { confState: confOf(1), chunks },
  });
  /** Stops one owner before its commit `turn` until the other reaches its commit `other`. */
  const race = async (turn: number, other: number): Promise<void> => {
    await inMemoryDirectory(async (directory) => {
      using first = await openUnlocked(directory);
      using second = await openUnlocked(directory);
      // Both owners find the remains of an interrupted set-up.
      const broken = new KvDouble(first);
      broken.commitsMax = 3;
      await assertRejects(() => openStore(broken, holding(fill(9), fill(9))));

      const [one, two] = [new KvDouble(first), new KvDouble(second)];
      const held = Promise.withResolvers<void>();
      const free = Promise.withResolvers<void>();
      one.beforeCommit = async (number) => {
        if (number !== turn) return;
        held.resolve();
        await free.promise;
      };
      const opening = openStore(one, holding(fill(8), fill(8), fill(8)));
      const settled = opening.catch(() => {});
      await Promise.race([held.promise, opening]);
      two.beforeCommit = async (number) => {
        if (number !== other) return;
        free.resolve();
        await settled;
      };
      const opened = await Promise.allSettled([
        openStore(two, holding(fill(7), fill(7))).finally(free.resolve),
        opening,
      ]);
      const faults = opened.flatMap((end) =>
        end.status === "rejected" ? [end.reason.fault] : []
      );
      assertEquals(faults, ["fenced"], `${turn}, ${other}`);
      await using again = await openStore(one, { identity });
      assertEquals(again.view.snapshot()?.index, 1);
    });
  };
  // The commits: the mark, the deletion, three chunks, the one that completes the store, and the first job.
  for (let turn = 1; turn <= 7; turn++) {
    for (let other = 1; other <= 6; other++) await race(turn, other);
  }
});
