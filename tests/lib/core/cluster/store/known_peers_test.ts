import { assert, assertEquals, assertRejects, assertThrows } from "@std/assert";
import { KnownPeers } from "../../../../../lib/core/cluster/store/known_peers.ts";
import { StorageError } from "../../../../../lib/core/cluster/store/storage_error.ts";
import { inMemoryDirectory } from "../../../../fixtures/process/memory_directory.ts";

Deno.test("KnownPeers remembers the stores of other nodes over a restart", async () => {
  await inMemoryDirectory(async (directory) => {
    const met = await KnownPeers.open(directory);
    assertEquals(met.get(2), undefined);
    met.set(2, "a");
    met.set(30, "b");
    for (const each of [met, await KnownPeers.open(directory)]) {
      assertEquals([2, 30, 3].map((id) => each.get(id)), ["a", "b", undefined]);
    }
  });
});

Deno.test("KnownPeers adds the reported stores of nodes that it has not met itself", async () => {
  await inMemoryDirectory(async (directory) => {
    (await KnownPeers.open(directory)).set(2, "a");
    const told = new Map([[2, "stray"], [3, "b"]]);
    for (
      const met of [
        await KnownPeers.open(directory, told),
        await KnownPeers.open(directory),
      ]
    ) assertEquals([2, 3].map((id) => met.get(id)), ["a", "b"]);
  });
});

Deno.test("KnownPeers refuses a damaged file", async () => {
  await inMemoryDirectory(async (directory) => {
    for (const damaged of ["2\n", "2 a b\n", "x a\n", "\n", "2 a\n3"]) {
      await Deno.writeTextFile(`${directory}/met`, damaged);
      const error = await assertRejects(
        () => KnownPeers.open(directory),
        StorageError,
      );
      assertEquals(error.fault, "corrupt");
      assert(error.message.includes('"met" is damaged'), error.message);
    }
  });
});

Deno.test("KnownPeers.set() fails if it cannot write the file", async () => {
  await inMemoryDirectory(async (directory) => {
    const met = await KnownPeers.open(`${directory}/gone`);
    const error = assertThrows(() => met.set(2, "a"), StorageError);
    assertEquals(error.fault, "writeFailed");
    assert(error.message.includes(`${directory}/gone`), error.message);
    assertEquals(met.get(2), undefined);
  });
});

Deno.test("KnownPeers drops only removed nodes when it is full", async () => {
  await inMemoryDirectory(async (directory) => {
    const lines = Array.from({ length: 1_000 }, (_, at) => `${at + 1} a\n`);
    await Deno.writeTextFile(`${directory}/met`, lines.join(""));
    const met = await KnownPeers.open(directory);
    met.isRemoved = (id) => id !== 2;
    met.set(1_001, "b");
    assertEquals(await Deno.readTextFile(`${directory}/met`), "2 a\n1001 b\n");
  });
});
