/**
 * Goal: this version goes on from each form that release 7948727 has stored in files. Method: it opens the
 * files that the release wrote (see fixtures/releases/7948727/write.ts), and gets more input. Cursors and drafts
 * name a path, so for them the release comes from the Git history.
 */
import { globSync, rmSync, writeFileSync } from "node:fs";
import { assertEquals, assertMatch } from "@std/assert";
import type { CopyState } from "../../lib/connectors/mysql/backfill/copy_state.ts";
import { queueStale } from "../../lib/connectors/mysql/backfill/stale_tables.ts";
import {
  notedParts,
  targetKeyName,
} from "../../lib/connectors/shared/sink/target_key.ts";
import { progressOf } from "../../lib/connectors/shared/mirror/backfill/progress.ts";
import { claimed } from "../../lib/core/pull/assignment_record.ts";
import {
  assignmentKey,
  StoredAssignment,
} from "../../lib/core/pull/stored_assignment.ts";
import { ServerProcess } from "../fixtures/process/server_process.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  chain,
  file,
  linesOf,
  once,
  piped,
  push,
  query,
  writeChain,
} from "../fixtures/releases/pipelines.ts";
import { inWritten } from "../fixtures/releases/released_data.ts";
import {
  releaseMissing,
  withVersions,
} from "../fixtures/releases/released_source.ts";
import { said } from "../fixtures/releases/watching.ts";
import { HostedRouter, onLoopback } from "../fixtures/routers/hosted_router.ts";
import { StateCluster } from "../fixtures/state/state_cluster.ts";
import { until } from "../fixtures/time/until.ts";

for (const from of ["data directory", "backup"]) {
  Deno.test(`a ${from} of release 7948727 keeps the settings of level 5`, () =>
    inWritten("7948727/router", async (cwd) => {
      if (from === "backup") rmSync(`${cwd}/data`, { recursive: true });
      await using router = await HostedRouter.start({ cwd });
      if (from === "backup") {
        await said(router, "backup", "restore", "--file", "backup");
      }
      await push(router, "keyed", 2, { note: "new", id: 2 });
      assertEquals(linesOf(`${cwd}/keyed.csv`), ["id,note", '1,""', "2,new"]);
      const settings = {
        keyed: /replaces_by:\s+- json.id/,
        kafka: /idempotent: false.*verify_hostname: false/s,
        elasticsearch: /versions: false/,
      };
      for (const [id, setting] of Object.entries(settings)) {
        assertMatch(await said(router, "get", id), setting);
      }
    }));
}

Deno.test("a pipe is read from its start behind a cursor of release 7948727, with a warning", () =>
  inWritten("7948727/pipe", async (cwd) => {
    const run = () => piped({ cwd }, '{"id":2}', "pipe");
    assertMatch((await run()).stderr, /has rows already.*require_empty: false/);
    const pipeline = JSON.parse(Deno.readTextFileSync(`${cwd}/pipe.yaml`));
    pipeline.stages.at(-1).connector.file.require_empty = false;
    writeFileSync(`${cwd}/pipe.yaml`, JSON.stringify(pipeline));
    const { code, stderr } = await run();
    assertMatch(stderr, /keeps no position in a pipe/);
    assertEquals(
      [code, linesOf(`${cwd}/out.jsonl`)],
      [0, [
        '{"id":1}',
        '{"id":2}',
      ]],
    );
  }));

Deno.test("the notes of release 7948727 about faults", (t) =>
  inWritten("7948727/notes", async (folder) => {
    const text = (name: string) => Deno.readTextFileSync(`${folder}/${name}`);

    await t.step(
      "a new holder keeps the doubts, their stages and their freshness",
      async () => {
        await using cluster = await StateCluster.start(1);
        const { replicated } = cluster.node(1);
        const saveCheckpoint = {
          serviceId: text("key"),
          checkpointId: "released",
          data: Deno.readFileSync(`${folder}/checkpoint`),
        };
        await replicated.change("store the holders", { saveCheckpoint });
        const key = assignmentKey({ sourceId: "orders", partition: 3 });
        const lost = { from: { cursor: "17", epoch: 2 }, waitMs: 30_000 };
        assertEquals(
          claimed(new StoredAssignment(replicated, key).record!, "new", lost)
            .doubts,
          [
            { leaseId: "crashed", ...lost, isFresh: true },
            {
              leaseId: "running/out",
              ...lost,
              stages: ["shop/out"],
              revision: 2,
            },
            { leaseId: "running", ...lost, isFresh: true },
          ],
        );
      },
    );

    await t.step("a target's key holds for the same options", () => {
      assertEquals(
        notedParts(
          JSON.parse(text("memory"))[targetKeyName],
          '{"table":"orders"}',
        ),
        [
          "json.id",
        ],
      );
    });

    await t.step(
      "a table of MySQL that may have kept deleted rows is copied again",
      () => {
        assertEquals(queueStale(progressOf<CopyState>(text("cursor"))!).queue, [
          { table: 1, isSecond: true },
        ]);
      },
    );
  }));

const missing = await releaseMissing("7948727");

testOrSkip(
  missing,
  "a run knows the columns of a query of release 7948727, and which sink no record has reached",
  () =>
    withVersions("7948727", async ({ folder, released, present }) => {
      query(folder, "create table events as select 1 as id");
      const sqlite = {
        path: "shop.db",
        query: "select * from events",
        cursor: "id",
        overlap: 0,
        key: ["id"],
      };
      const load = chain("load", {
        read: { connector: { sqlite } },
        out: file({ path: "out.jsonl" }),
        rare: file({ path: "rare.jsonl" }),
      });
      const toRare = {
        from_stage: "read",
        to_stage: "rare",
        condition: { record_type: "none" },
      };
      writeFileSync(
        `${folder}/load.yaml`,
        JSON.stringify({ ...load, edges: ["read -> out", toRare] }),
      );
      query(folder, "insert into events values (0)");
      await once(released, "load");
      query(folder, "alter table events add more default 5");
      query(folder, "insert into events values (2, 7)");
      const warnings = (await once(present, "load")).warnings as string[];
      assertMatch(warnings.join("\n"), /Query has new columns.*columns=more/);
      assertEquals(
        warnings.filter((it) => it.includes("lacks the earlier")),
        [],
      );
      assertEquals(linesOf(`${folder}/out.jsonl`).at(-1), '{"id":2,"more":7}');
    }),
);

testOrSkip(
  missing,
  "a run replaces a file, and removes the drafts of a killed run of release 7948727",
  () =>
    withVersions("7948727", async ({ folder, released, present }) => {
      const out = file({ path: "out/ids.csv", replace: true });
      const drafts = () => globSync(`${folder}/out/.*/ids.csv*`);
      writeChain(folder, "load", { read: file({ path: "in.jsonl" }), out });
      // The run cannot end while this pipe is open.
      await new Deno.Command("mkfifo", { args: [`${folder}/in.jsonl`] })
        .output();
      {
        using pipe = await Deno.open(`${folder}/in.jsonl`, {
          read: true,
          write: true,
        });
        await pipe.write(new TextEncoder().encode('{"id":1}\n'.repeat(7_000)));
        await using _run = new ServerProcess(
          ["once", "load.yaml", "--data-dir", "load-data"],
          { ...released, script: "clients/ctl/conveyor.ts", deno: onLoopback },
        );
        await pipe.write(new TextEncoder().encode('{"id":1}\n'.repeat(1_000)));
        await until(() => drafts().length > 0);
      }
      rmSync(`${folder}/in.jsonl`);
      writeFileSync(`${folder}/in.jsonl`, '{"id":2}\n');
      await once(present, "load");
      assertEquals(
        [linesOf(`${folder}/out/ids.csv`), drafts()],
        [["id", "2"], []],
      );
    }),
);
