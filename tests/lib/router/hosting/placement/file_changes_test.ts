import { assertEquals } from "@std/assert";
import { hasChanged } from "../../../../../lib/router/hosting/placement/file_changes.ts";
import { inFolder } from "../../../../fixtures/process/in_folder.ts";
import { linksMissing } from "../../../../fixtures/process/system_lacks.ts";
import { testOrSkip } from "../../../../fixtures/process/test_or_skip.ts";

testOrSkip(
  linksMissing,
  "hasChanged() sees a later time at any depth, and follows no link",
  () =>
    inFolder(async (folder) => {
      await Deno.mkdir(`${folder}/day`);
      await Deno.writeTextFile(`${folder}/day/rows`, "1");
      await Deno.symlink(folder, `${folder}/day/circle`);
      const left = new Date(Date.now() + 1_000);
      for (const path of [folder, `${folder}/day`, `${folder}/day/rows`]) {
        assertEquals(await hasChanged(folder, +left), false);
        await Deno.utime(path, left, new Date(+left + 1_000));
        assertEquals(await hasChanged(folder, +left), true);
        await Deno.utime(path, left, left);
      }
    }),
);
