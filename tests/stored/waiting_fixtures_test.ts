/**
 * Goal: each pipeline in fixtures/releases/ that waits goes on after its advised edit, at its cursor and with its keys.
 * Method: from the kept data directory, the release and this version each take the same further rows. The
 * stored functions refuse them, so the dead letters show their idempotency keys.
 */
import { appendFileSync, globSync, rmSync, writeFileSync } from "node:fs";
import { assertEquals } from "@std/assert";
import { DeadLetterClient } from "@conveyor/grpc";
import type { ServerProcessOptions } from "../fixtures/process/server_process.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import { unpackWritten } from "../fixtures/releases/d4ace07/written.ts";
import { advisedTypes, andUndo } from "../fixtures/releases/needed_edits.ts";
import { conveyor, linesOf, once } from "../fixtures/releases/pipelines.ts";
import { inWritten, unpack } from "../fixtures/releases/released_data.ts";
import {
  releaseMissing,
  withVersions,
} from "../fixtures/releases/released_source.ts";
import { said, untilEqual } from "../fixtures/releases/watching.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";

const env = { REFUSE: "all" };

/** Lets `once` refuse the file `ID.yaml`, and gives its source the advised `types`. */
async function editFile(cwd: string, id: string): Promise<void> {
  const path = `${cwd}/${id}.yaml`;
  const { stderr } = await conveyor({ cwd }, `once ${id}.yaml`);
  const pipeline = JSON.parse(Deno.readTextFileSync(path));
  pipeline.stages[0].connector.file.types = advisedTypes(stderr);
  writeFileSync(path, JSON.stringify(pipeline));
}

/** The id and the idempotency key of each row in a file of dead letters. */
function keysIn(path: string): [number, string][] {
  return linesOf(path).map((line): [number, string] => {
    const { id, payload_text } = JSON.parse(line).record;
    return [Number(JSON.parse(payload_text).id), id.idempotency_key];
  }).sort(([a], [b]) => a - b);
}

testOrSkip(
  await releaseMissing("d4ace07"),
  "the pipeline load of release d4ace07 keeps its cursor and its keys",
  () =>
    withVersions("d4ace07", async ({ folder, released, present }) => {
      await unpackWritten("once", folder);
      appendFileSync(`${folder}/load.csv`, "1,\n3,\n");
      async function run(version: ServerProcessOptions) {
        const { read, filtered } = await once(version, "load", 1);
        rmSync(`${folder}/letters.jsonl`, { force: true });
        const { code, stderr } = await conveyor(
          present,
          "letters export letters.jsonl --data-dir load-data",
        );
        assertEquals(code, 0, stderr);
        return { read, filtered, keys: keysIn(`${folder}/letters.jsonl`) };
      }
      const expected = await andUndo(
        `${folder}/load-data`,
        () => run(released),
      );
      // Row 2 was a dead letter before, and `dedupe` knows row 1.
      const { read, filtered, keys } = expected;
      assertEquals([read, filtered, keys.map(([id]) => id)], [2, 1, [2, 3]]);

      await editFile(folder, "load");
      assertEquals(await run(present), expected);
    }),
);

for (const form of ["data directory", "backup"]) {
  testOrSkip(
    await releaseMissing("ad00571"),
    `the pipeline cells in a ${form} of release ad00571 keeps its cursor and its keys`,
    () =>
      withVersions("ad00571", async ({ folder, released, present }) => {
        const kept = "../fixtures/releases/ad00571/router/";
        await unpack(new URL(kept, import.meta.url), folder);
        if (form === "backup") {
          rmSync(`${folder}/data`, { recursive: true });
          Deno.mkdirSync(`${folder}/data`);
        }
        // The release has read the first four rows.
        writeFileSync(
          `${folder}/cells.csv`,
          'id,a,b\n1,x,""\n2,,\n3,"",\n4,,y\n5,z,z\n',
        );

        async function run(version: ServerProcessOptions) {
          await using router = await HostedRouter.start({ ...version, env });
          if (form === "backup") {
            await said(router, "backup", "restore", "--file", "backup");
          }
          if (version === present) {
            const { stdout } = await router.ctl("outdated");
            const types = JSON.stringify(advisedTypes(stdout));
            await router.apply(
              (await said(router, "get", "cells"))
                .replace(/( *)path: .*cells\*.*\n/, `$&$1types: ${types}\n`),
            );
          }
          await using letters = await DeadLetterClient.connect(router.url);
          const keys = async () =>
            (await Array.fromAsync(letters.list({ pipelineId: "cells" })))
              .map(({ record }) =>
                [
                  Number(record!.metadata["line"]) - 1,
                  record!.id!.idempotencyKey.toHex(),
                ] as const
              ).sort(([a], [b]) => a - b);
          await untilEqual(router, async () => (await keys()).at(-1)?.[0], 5);
          return await keys();
        }
        const expected = await andUndo(`${folder}/data`, () => run(released));
        // A backup has no dead letters.
        const rows = form === "backup" ? [5] : [1, 2, 3, 4, 5];
        assertEquals(expected.map(([row]) => row), rows);
        assertEquals(await run(present), expected);
      }),
  );
}

Deno.test("the refused rows of release ad00571 keep their keys in a replay after the edit", () =>
  inWritten("ad00571/once", async (cwd) => {
    writeFileSync(`${cwd}/in.csv`, "id\n5\n");
    const expected = keysIn(`${cwd}/refused.jsonl`);
    await editFile(cwd, "cells");
    const { code, stderr } = await conveyor(
      { cwd, env },
      "once cells.yaml --replay refused.jsonl",
    );
    assertEquals(code, 1, stderr);
    assertEquals(expected.length, 4);
    assertEquals(keysIn(globSync(`${cwd}/cells-refused-*`)[0]!), expected);
  }));
