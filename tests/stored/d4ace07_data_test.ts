/**
 * Goal: this version goes on from each form that release d4ace07 has stored. Method: it opens the files
 * that the release wrote (see fixtures/releases/d4ace07/write.ts), and gets more input.
 */
import { appendFileSync, globSync, readdirSync, writeFileSync } from "node:fs";
import { assertEquals, assertMatch } from "@std/assert";
import { AdminClient, DeadLetterClient } from "@conveyor/grpc";
import { inFolder } from "../fixtures/process/in_folder.ts";
import { phasesHalfWay } from "../fixtures/releases/half_copy.ts";
import {
  conveyor,
  linesOf,
  once,
  parquetRows,
  push,
} from "../fixtures/releases/pipelines.ts";
import {
  typedFields,
  typedRow,
} from "../fixtures/releases/d4ace07/typed_row.ts";
import {
  askAll,
  logLine,
  unpackWritten,
} from "../fixtures/releases/d4ace07/written.ts";
import { copyPhases, said, untilEqual } from "../fixtures/releases/watching.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";

Deno.test("a data directory of release d4ace07", (t) =>
  inFolder(async (cwd) => {
    await unpackWritten("router", cwd);
    await using router = await HostedRouter.start({ cwd });
    await using admin = await AdminClient.connect(router.url);
    await using letters = await DeadLetterClient.connect(router.url);
    const output = (id: string) => linesOf(`${cwd}/${id}.jsonl`);
    const gapsOf = async (id: string) =>
      (await admin.getPipeline(id))!.status.gaps["read"];
    const refusalsOf = async (pipelineId: string) =>
      (await Array.fromAsync(letters.list({ pipelineId })))
        .map(({ errorMessage }) => errorMessage).join("\n");

    await t.step(
      "shows the same history, gaps and progress of a copy",
      () => assertSame(router),
    );

    await t.step(
      "runs its bundle, and the earlier one after a rollback",
      async () => {
        await push(router, "priced", 1, { price: 2 }, { price: -1 });
        assertMatch(
          await refusalsOf("priced"),
          /negative \(line 2 of money.ts\)/,
        );
        await said(router, "rollback", "priced");
        await push(router, "priced", 3, { price: 2 });
        assertEquals(output("priced"), ['{"cents":2000}', '{"cents":200}']);
      },
    );

    await t.step("brings a deleted pipeline back", async () => {
      await said(router, "rollback", "retired");
      await push(router, "retired", 1, { id: 1 });
      assertEquals(output("retired"), ['{"id":1}']);
    });

    await t.step("drops known keys", async () => {
      await push(router, "unique", 3, { id: "a" }, { id: 1 }, { id: "1" });
      assertEquals(output("unique"), ['{"id":1}', '{"id":"a"}', '{"id":"1"}']);
    });

    await t.step(
      "passes an accepted gap, and waits at an open one",
      async () => {
        for (const id of ["open", "accepted"]) {
          writeFileSync(`${cwd}/${id}-2.txt`, '{"n":2}\n');
        }
        const both = ['{"n":1}', '{"n":2}'];
        await admin.enablePipeline("accepted");
        await untilEqual(router, () => output("accepted"), both);
        assertEquals(await gapsOf("accepted"), undefined);

        await router.process.line("Gap not accepted stage=open/read");
        const { count, waits } = (await gapsOf("open"))!;
        assertEquals([count, waits, output("open").length], [1n, true, 1]);
        await admin.acceptGaps("open");
        await untilEqual(router, () => output("open"), both);
        assertEquals(await gapsOf("open"), undefined);
      },
    );

    await t.step("reads on at a bookmark with an open event", async () => {
      appendFileSync(`${cwd}/pod.txt`, logLine("stdout", "F", "ended"));
      await untilEqual(
        router,
        () => output("pod").map((line) => JSON.parse(line).message),
        ["first", "second", "begun, ended"],
      );
      assertEquals(await gapsOf("pod"), undefined);
    });

    await t.step(
      "keeps the types of a source and of a Parquet sink",
      async () => {
        await push(router, "announced", 1, typedRow);
        await push(router, "inferred", 2, { id: "two" }, { tags: [{}], id: 3 });
        assertMatch(await refusalsOf("inferred"), /"id"/);
        assertEquals(await parquetRows(cwd, "*/*.parquet"), [
          '{"id":1,"note":"a","tags":[{"share":0.5}]}',
          '{"id":3,"note":null,"tags":[{"share":null}]}',
          `{${typedFields}}`,
        ]);
      },
    );
  }));

Deno.test("a backup of release d4ace07 brings back its history, gaps and progress of a copy", () =>
  inFolder(async (cwd) => {
    await unpackWritten("router", cwd);
    await Deno.remove(`${cwd}/data`, { recursive: true });
    await using router = await HostedRouter.start({ cwd });
    await said(router, "backup", "restore", "--file", "backup");
    await assertSame(router);
  }));

Deno.test("the directories of once of release d4ace07", (t) =>
  inFolder(async (cwd) => {
    await unpackWritten("once", cwd);

    await t.step(
      "replays a dead letter, and reads only what is new",
      async () => {
        const { code, stderr } = await conveyor(
          { cwd, env: { NAME: "mended" } },
          "letters replay --all --data-dir load-data",
        );
        assertEquals(code, 0, stderr);
        // The changelog's step for cells that reach `dedupe` or a function.
        const pipeline = Deno.readTextFileSync(`${cwd}/load.yaml`)
          .replace('"load.csv"', '$&,"types":{"name":"text"}');
        writeFileSync(`${cwd}/load.yaml`, pipeline);
        appendFileSync(`${cwd}/load.csv`, "1,duplicate\n3,new\n");
        const { read, written, filtered } = await once({ cwd }, "load");
        assertEquals([read, written, filtered], [2, 1, 1]);
        assertEquals(
          linesOf(`${cwd}/load.jsonl`).map((line) => JSON.parse(line).name),
          ["Zoë", "mended", "new"],
        );
      },
    );

    await t.step("finishes the move of a file of a drop folder", async () => {
      writeFileSync(`${cwd}/drop/3.txt`, "new\n");
      await once({ cwd }, "drop");
      assertEquals(readdirSync(`${cwd}/drop`), []);
      assertEquals(readdirSync(`${cwd}/done`).sort(), [
        "1.txt",
        "2.txt",
        "3.txt",
      ]);
      // The unpacked file has another inode, so a drop folder takes it as new.
      assertEquals(
        linesOf(`${cwd}/drop.txt`).sort(),
        ["hidden", "hidden", "moved", "new"],
      );
    });

    await t.step("finishes a merge, so that each row exists once", async () => {
      assertEquals(globSync(`${cwd}/merge/*.parquet`).length, 3);
      await once({ cwd }, "merge");
      assertEquals(readdirSync(`${cwd}/merge`).length, 1);
      assertEquals(
        await parquetRows(cwd, "merge/*"),
        ['{"n":1}', '{"n":2}', '{"n":3}'],
      );
    });
  }));

/** Fails unless the router shows what the release has shown. The source of the mirror has no server here. */
async function assertSame(router: HostedRouter): Promise<void> {
  const released = Deno.readTextFileSync(`${router.folder}/said.json`);
  assertEquals(await askAll(router), JSON.parse(released));
  assertEquals(await copyPhases(router, "shop"), phasesHalfWay);
}
