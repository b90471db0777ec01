import { assert, assertEquals } from "@std/assert";
import {
  lastRunEndMs,
  mayBeRestored,
  noteRun,
} from "../../../../lib/router/recovery/last_run.ts";
import { inFolder } from "../../../fixtures/process/in_folder.ts";

Deno.test("mayBeRestored() doubts an old crash and a damaged file, but no long stop", () =>
  inFolder(async (folder) => {
    const nowAndTomorrow = async () => [
      await mayBeRestored(folder),
      await mayBeRestored(folder, Date.now() + 86_400_000),
    ];
    assertEquals(await nowAndTomorrow(), [false, false]);
    const run = await noteRun(folder);
    assertEquals(await nowAndTomorrow(), [false, true]);
    await run.close();
    assertEquals(await nowAndTomorrow(), [false, false]);
    await Deno.writeTextFile(`${folder}/last-run`, "");
    assertEquals(await nowAndTomorrow(), [true, true]);
  }));

Deno.test("lastRunEndMs() allows for the writes between the last note and a crash", () =>
  inFolder(async (folder) => {
    assertEquals(await lastRunEndMs(folder), undefined);
    const run = await noteRun(folder);
    assert((await lastRunEndMs(folder))! > Date.now());
    await run.close();
    assert((await lastRunEndMs(folder))! <= Date.now());
  }));
