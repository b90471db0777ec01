/**
 * Goal: this version goes on from the files of release 0e33c0539. Method: it opens the files that the release wrote
 * (see fixtures/releases/0e33c0539/write.ts), and gets more input.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { BackupClient } from "../../clients/backup_client.ts";
import { BackupReader } from "../../lib/core/cluster/backup/backup_format.ts";
import { StateBuilder } from "../../lib/core/cluster/state/state_builder.ts";
import { Tables } from "../../lib/core/cluster/state/tables.ts";
import { pipelines, serveBook } from "../fixtures/releases/0e33c0539/shop.ts";
import { push } from "../fixtures/releases/pipelines.ts";
import { inWritten } from "../fixtures/releases/released_data.ts";
import { said, untilEqual } from "../fixtures/releases/watching.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";
import { allOf } from "../fixtures/store/backups.ts";

/** No call shows the secret of a sidecar, so it is read from a new backup. */
async function storedSidecar({ url }: HostedRouter) {
  await using backups = await BackupClient.connect(url);
  const { snapshotId } = await backups.create();
  const bytes = await allOf(backups.download(snapshotId));
  const builder = new StateBuilder(new Tables());
  builder.push(new BackupReader().push(bytes));
  return builder.finish().tables.sidecars.get("shop-1");
}

let onRecord = (_json: { id: string }): void => {};
const serve = (router: HostedRouter, keys: string[][]) =>
  serveBook(router.url, keys, undefined, (json) => onRecord(json));

/** The steps for what both a data directory and a backup have. `keys` gets what the sink has. */
async function checkState(
  t: Deno.TestContext,
  router: HostedRouter,
  keys: string[][],
): Promise<void> {
  const path = (name: string) => `${router.folder}/${name}`;
  const released = new Map<string, string>(
    JSON.parse(Deno.readTextFileSync(path("keys.json"))),
  );
  const ids = () => keys.splice(0).map(([id]) => id);

  await t.step("keeps the secret and the patterns of a sidecar", async () => {
    const { secret, only } = (await storedSidecar(router))!;
    assertMatch(secret!, /^.{43}$/);
    assertEquals(only, "shop-*");
  });

  await t.step("keeps the pipelines", async () => {
    for (const { id } of pipelines) {
      const written = Deno.readTextFileSync(path(`${id}.yaml`));
      const expected = written.replace(/^ *on_error: test\n/m, "");
      assertEquals(await said(router, "get", id), expected);
    }
  });

  // The stored schedule is overdue, so its record can come at any time before this step.
  await t.step("goes on at the cursor of a function", async () => {
    await said(router, "trigger", "polls");
    await untilEqual(router, () => keys.length > 0, true);
    assertEquals(ids(), ["run 2"]);
  });

  await t.step(
    "opens on_error: test as block, and takes its file",
    async () => {
      let failures = 6;
      onRecord = ({ id }) => {
        if (id === "first" && failures-- > 0) throw new Error("no connection");
      };
      await push(router, "tested", 100, { id: "first" }, { id: "second" });
      assertEquals(ids(), ["first", "second"]);
      await router.apply(await said(router, "get", "tested"));
    },
  );

  await t.step("goes on at the offset of a producer", async () => {
    await push(router, "orders", 2, { id: "refused" }, { id: "order 3" });
    assertEquals(ids(), ["order 3"]);
  });

  await t.step("gives a repeated record the key of the release", async () => {
    await said(router, "disable", "orders");
    await said(router, "offsets", "reset", "orders", "--to", "0", "--yes");
    await said(router, "enable", "orders");
    await push(router, "orders", 1, { id: "order 1" });
    assertEquals(keys.splice(0), [["order 1", released.get("order 1")]]);
  });
}

Deno.test("a backup of release 0e33c0539", (t) =>
  inWritten("0e33c0539/router", async (cwd) => {
    const args = ["--data-dir", "empty"];
    await using router = await HostedRouter.start({ cwd, args });
    await said(router, "backup", "restore", "--file", "backup");
    const keys: string[][] = [];
    await using _book = await serve(router, keys);
    await checkState(t, router, keys);
  }));

Deno.test("a data directory of release 0e33c0539", (t) =>
  inWritten("0e33c0539/router", async (cwd) => {
    await using router = await HostedRouter.start({ cwd });
    const keys: string[][] = [];
    await using _book = await serve(router, keys);
    await checkState(t, router, keys);

    await t.step("keeps the keys of dedupe", async () => {
      await push(router, "unique", 2, { id: "unique 1" }, { id: "unique 2" });
      assertEquals(keys.splice(0).map(([id]) => id), ["unique 2"]);
    });

    await t.step("replays the dead letter", async () => {
      await said(router, "letters", "replay", "--all");
      assertEquals(keys.map(([id]) => id), ["refused"]);
    });
  }));
