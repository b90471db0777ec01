import { assert, assertEquals } from "@std/assert";
import { BackupClient } from "../../../clients/backup_client.ts";
import { State } from "../../../lib/core/cluster/state/state.ts";
import { noteRestores } from "../../../lib/router/note_restores.ts";
import { restore } from "../../fixtures/state/restore.ts";
import { StateCluster } from "../../fixtures/state/state_cluster.ts";

Deno.test("a later snapshot has each restore that another router has served", async () => {
  await using cluster = await StateCluster.start(3);
  const backups = new BackupClient(cluster.node(1).calls);
  const { replicated } = cluster.node(2);
  await using stack = new AsyncDisposableStack();
  stack.adopt(noteRestores(replicated), (it) => it.close());
  let before = 0;
  for (const name of ["one", "two"]) {
    await backups.create(name);
    await backups.restore(name);
    const mark = (await replicated.upToDate()).restoredAt;
    assert(mark > before, `mark ${mark} comes after ${before}`);
    // A router's commands enter the log in their order, so this one follows the note.
    await replicated.change("wait", { commitOffsets: {} });
    const copy = new State();
    restore(copy, (await cluster.node(3).replicated.upToDate()).snapshot());
    assertEquals(copy.restoredAt, mark);
    before = mark;
  }
});
