import { assert, assertEquals, assertRejects } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import { FileBackups } from "../../../../../lib/core/cluster/backup/file_backups.ts";
import { StorageError } from "../../../../../lib/core/cluster/store/storage_error.ts";
import { testBackupStore } from "../../../../contract/backup_store_contract.ts";
import { rejection } from "../../../../fixtures/assertions/rejection.ts";
import {
  allOf,
  backupBytes,
  inPieces,
} from "../../../../fixtures/store/backups.ts";

testBackupStore("FileBackups", async () => {
  const folder = await Deno.makeTempDir();
  return Object.assign(await FileBackups.open(`${folder}/backups`), {
    [Symbol.asyncDispose]: () => Deno.remove(folder, { recursive: true }),
  });
});

Deno.test("FileBackups.open() finds finished backups, and removes unfinished ones", async () => {
  const folder = await Deno.makeTempDir();
  try {
    const bytes = backupBytes(3);
    const info = await (await FileBackups.open(folder)).save(
      "a",
      inPieces(bytes),
    );
    await Deno.writeFile(`${folder}/b.part`, bytes.subarray(0, 9));
    await Deno.writeTextFile(`${folder}/notes.txt`, "not a backup");
    await Deno.writeTextFile(`${folder}/odd.backup`, "not a backup");
    const store = await FileBackups.open(folder);
    assertEquals(await store.list(), [info]);
    assertEquals(await allOf(store.read("a")), bytes);
    const names = Array.from(Deno.readDirSync(folder), ({ name }) => name);
    assertEquals(names.sort(), ["a.backup", "notes.txt", "odd.backup"]);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("FileBackups does not list a backup whose file was removed", async () => {
  const folder = await Deno.makeTempDir();
  try {
    const store = await FileBackups.open(folder);
    for (const id of ["a", "b"]) {
      await store.save(id, inPieces(backupBytes(3)));
      await Deno.remove(`${folder}/${id}.backup`);
    }
    await rejection(allOf(store.read("a")), Code.NotFound);
    assertEquals(await store.delete("b"), false);
    assertEquals(await store.list(), []);
    await store.save("a", inPieces(backupBytes(3)));
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("FileBackups.open() refuses an unusable folder, and an operator must repair it", async () => {
  const folder = await Deno.makeTempDir();
  try {
    await Deno.writeTextFile(`${folder}/file`, "");
    const error = await assertRejects(
      () => FileBackups.open(`${folder}/file`),
      StorageError,
      "Cannot use backups in",
    );
    assertEquals(error.needsOperator, true);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("FileBackups.save() reports the error of the disk", async () => {
  const folder = await Deno.makeTempDir();
  const store = await FileBackups.open(folder);
  await Deno.remove(folder, { recursive: true });
  const error = await rejection(
    store.save("a", inPieces(backupBytes(3))),
    Code.FailedPrecondition,
  );
  assert(error.message.includes("os error"), error.message);
});
