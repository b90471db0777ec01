import { assertEquals } from "@std/assert";
import {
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
