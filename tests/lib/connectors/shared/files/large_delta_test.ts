import { assertEquals } from "@std/assert";
import { openFilesMax } from "../../../../../lib/connectors/file/limits.ts";
import { DeltaFolder } from "../../../../fixtures/formats/delta_folder.ts";
import { inFolder } from "../../../../fixtures/process/in_folder.ts";

Deno.test("a crash hides no delete in a copy that waits behind many files", () =>
  inFolder(async (folder) => {
    const table = new DeltaFolder(folder);
    const many = Array.from({ length: openFilesMax }, (_, n) => `c${n}`);
    // Two passes open only a part of these files.
    await table.play(`>a,b ! >${many} a,b=zz -a,b ! zz>`);
    assertEquals(table.gaps, ["stop Commit 3"]);
  }));
