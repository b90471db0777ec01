/** Reading the owner of a data directory must not disturb the owner, or leave files behind. */
import { assertEquals, assertRejects } from "@std/assert";
import { identityKey } from "../../../../../lib/core/cluster/store/kv_keys.ts";
import { openKvStore } from "../../../../../lib/core/cluster/store/open_kv_store.ts";
import { StorageError } from "../../../../../lib/core/cluster/store/storage_error.ts";
import { storedIdentity } from "../../../../../lib/core/cluster/store/stored_identity.ts";
import { inMemoryDirectory } from "../../../../fixtures/process/memory_directory.ts";
import { entry, fill, run } from "../../../../fixtures/store/store_jobs.ts";

const identity = { clusterId: "test", nodeId: 7 };

Deno.test("storedIdentity() returns the owner of a directory, and releases the directory", async () => {
  await inMemoryDirectory(async (directory) => {
    await (await openKvStore({ directory, identity })).close();
    assertEquals(await storedIdentity(directory), identity);
    await using store = await openKvStore({ directory, identity });
    assertEquals(store.incarnation, 2);
  });
});

Deno.test("storedIdentity() returns undefined for an unused directory, and creates nothing", async () => {
  await inMemoryDirectory(async (directory) => {
    assertEquals(await storedIdentity(directory), undefined);
    assertEquals(await storedIdentity(`${directory}/a`), undefined);
    assertEquals(await Array.fromAsync(Deno.readDir(directory)), []);
  });
});

Deno.test("storedIdentity() fails if it cannot read the directory, and does not take it for an empty one", async () => {
  await inMemoryDirectory(async (directory) => {
    const path = `${directory}/raft.kv`;
    const fault = async () =>
      (await assertRejects(() => storedIdentity(directory), StorageError))
        .fault;
    await Deno.mkdir(path);
    assertEquals(await fault(), "unusable");
    await Deno.remove(path);
    await Deno.writeFile(path, fill(8_192));
    assertEquals(await fault(), "corrupt");
    await Deno.remove(path);
    using kv = await Deno.openKv(path);
    await kv.set(identityKey, new Uint8Array([1, 2, 3]));
    assertEquals(await fault(), "corrupt");
  });
});

Deno.test("storedIdentity() refuses a directory in use without touching its file", async () => {
  await inMemoryDirectory(async (directory) => {
    await using store = await openKvStore({ directory, identity });
    let over = false;
    // Without the lock, about one read in seventy stopped the owner.
    const looks = (async () => {
      for (let times = 0; times < 300; times++) {
        const look = () => storedIdentity(directory);
        const refused = await assertRejects(look, StorageError);
        assertEquals(refused.fault, "locked");
      }
    })().finally(() => over = true);
    const writes = (async () => {
      for (let index = 1; !over; index++) {
        await run(store, { entries: [entry(index, 1)] });
      }
    })();
    await Promise.all([looks, writes]);
  });
});
