/**
 * Goal: this version goes on from each form that release 4a8bf918 has added to its files. Method: it opens the
 * files that the release wrote (see fixtures/releases/4a8bf918/write.ts), and gets more input.
 */
import { assertEquals, assertMatch } from "@std/assert";
import {
  assignmentKey,
  StoredAssignment,
} from "../../lib/core/pull/stored_assignment.ts";
import { runServer } from "../fixtures/process/server_process.ts";
import {
  conveyor,
  linesOf,
  push,
  query,
} from "../fixtures/releases/pipelines.ts";
import { inWritten } from "../fixtures/releases/released_data.ts";
import { said, untilSound } from "../fixtures/releases/watching.ts";
import { HostedRouter, onLoopback } from "../fixtures/routers/hosted_router.ts";
import { StateCluster } from "../fixtures/state/state_cluster.ts";

const raft = ["--raft-addr", "127.0.0.1:0"];

async function assertRunsPipelines(router: HostedRouter): Promise<void> {
  assertMatch(
    await said(router, "get", "remote"),
    /url: http:\/\/127.0.0.1:1\s+partitions: 3.*auto_parallelism: true/s,
  );
  await push(router, "orders", 5, { id: 3 });
  assertEquals(linesOf(`${router.folder}/orders.jsonl`), ['{"id":3}']);
}

Deno.test("a backup of release 4a8bf918 keeps the settings of level 6", () =>
  inWritten("4a8bf918/cluster", async (cwd) => {
    await using router = await HostedRouter.start({ cwd });
    await said(router, "backup", "restore", "--file", "backup");
    await assertRunsPipelines(router);
  }));

for (const directory of ["survivor", "recovered"]) {
  Deno.test(`the directory "${directory}" of release 4a8bf918 knows what each router had`, () =>
    inWritten("4a8bf918/cluster", async (cwd) => {
      if (directory === "survivor") {
        const { code, stderr } = await conveyor(
          { cwd },
          "recover --yes --data-dir survivor",
        );
        assertEquals(code, 0, stderr);
      }
      const args = ["--data-dir", directory, ...raft];
      await using router = await HostedRouter.start({ cwd, args });
      await assertRunsPipelines(router);
      const letters = await said(router, "letters", "list", "-o", "json");
      assertEquals(JSON.parse(letters).length, 1);
      await untilSound(router, async () => {
        const { stdout } = await router.ctl("gaps");
        const losses = [/Router 2 .* 1 dead letter/, /Router 2 .* the files/];
        return losses.every((it) => it.test(stdout)) ? undefined : stdout;
      });
    }));
}

Deno.test("a router that a recovery of release 4a8bf918 has replaced stays out", () =>
  inWritten("4a8bf918/cluster", async (cwd) => {
    const { code, stderr } = await runServer([
      ...["--data-dir", "replaced", "--node-id", "2", ...raft],
      ...["--listen-addr", "127.0.0.1:0", "--http-addr", "off"],
    ], { cwd, deno: onLoopback });
    assertMatch(stderr, /recovered without this node/);
    assertEquals(code, 78);
  }));

Deno.test("a copy replaces the related tables that release 4a8bf918 has created in SQLite", () =>
  inWritten("4a8bf918/copy", async (cwd) => {
    query(cwd, "insert into kinds values (2)");
    query(cwd, "update items set kind = 2");
    query(cwd, "delete from kinds where id = 1");
    const { code, stderr } = await conveyor(
      { cwd },
      "copy shop.db target/shop.db --tables * --replace",
    );
    assertEquals(code, 0, stderr);
    assertEquals(
      query(
        `${cwd}/target`,
        `select kind, kinds.id, "table" from items, kinds, pragma_foreign_key_list('items')`,
      ),
      [[2, 2, "kinds"]],
    );
  }));

Deno.test("a doubt of release 4a8bf918 keeps its suspects", () =>
  inWritten("4a8bf918/notes", async (folder) => {
    await using cluster = await StateCluster.start(1);
    const { replicated } = cluster.node(1);
    const saveCheckpoint = {
      serviceId: Deno.readTextFileSync(`${folder}/key`),
      checkpointId: "released",
      data: Deno.readFileSync(`${folder}/checkpoint`),
    };
    await replicated.change("store the holders", { saveCheckpoint });
    const key = assignmentKey({ sourceId: "orders", partition: 3 });
    assertEquals(
      new StoredAssignment(replicated, key).record!.doubts[0]!.suspects,
      {
        "shop/out": { keyParts: ["json.id"], keys: ["7"] },
      },
    );
  }));
