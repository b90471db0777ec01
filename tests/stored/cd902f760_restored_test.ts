/**
 * Goal: after an upgrade, the `width` in a query's cursor and the number of a restore keep their meaning.
 * Method: the data directory that commit cd902f760 wrote (see fixtures/releases/cd902f760/write.ts).
 */
import { assertEquals } from "@std/assert";
import { BackupClient } from "@conveyor/grpc";
import { positionIn } from "../../lib/connectors/shared/sql/query/position.ts";
import { BackupReader } from "../../lib/core/cluster/backup/backup_format.ts";
import { State } from "../../lib/core/cluster/state/state.ts";
import { query } from "../fixtures/releases/pipelines.ts";
import { inWritten } from "../fixtures/releases/released_data.ts";
import { storedText } from "../fixtures/releases/watching.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";
import { restore } from "../fixtures/state/restore.ts";
import { allOf } from "../fixtures/store/backups.ts";
import { Runs } from "../integration/query/runs.ts";

Deno.test("a query of cd902f760 repeats no row for a new column with NULL", () =>
  inWritten("cd902f760/restored", async (cwd) => {
    query(cwd, "alter table orders add note text");
    query(cwd, "update orders set note = 'gift' where id = 2");
    query(cwd, "insert into orders (id) values (4)");
    await using router = await HostedRouter.start({ cwd });
    const stored = JSON.parse(await storedText(router, "shop/in")).cursor;
    await using runs = new Runs(
      { connector: "sqlite", options: { path: `${cwd}/shop.db` } },
      { query: "select * from orders", cursor: "id", key: ["id"] },
    );
    assertEquals(await runs.ids(), [1, 2, 3, 4]);
    // A cursor begins with a digest of the database's absolute path, which differs in each copy of the folder.
    runs.cursor = stored.replace(
      /^query:\w+/,
      `query:${positionIn(runs.cursor)!.source}`,
    );
    await runs.restart();
    assertEquals([await runs.ids(), await runs.ids()], [[2, 4], []]);
  }));

Deno.test("a later snapshot has the number of a restore by cd902f760", () =>
  inWritten("cd902f760/restored", async (cwd) => {
    await using router = await HostedRouter.start({ cwd });
    await using backups = await BackupClient.connect(router.url);
    await backups.create("later");
    // The log has the restore itself, so only a state without that log needs the checkpoint.
    const state = new State();
    restore(state, [
      new BackupReader().push(await allOf(backups.download("later"))),
    ]);
    assertEquals(state.restoredAt, 4);
  }));
