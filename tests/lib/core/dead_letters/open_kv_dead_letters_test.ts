import {
  assertEquals,
  assertInstanceOf,
  assertStringIncludes,
} from "@std/assert";
import { StorageError } from "../../../../lib/core/cluster/store/storage_error.ts";
import {
  letter,
  marks,
  openLetters,
  unbounded,
} from "../../../fixtures/flow/letters.ts";
import { inFolder } from "../../../fixtures/process/in_folder.ts";

const pageBytes = 4_096;

Deno.test("openKvDeadLetters() names the file and the way out, whichever page is damaged", () =>
  inFolder(async (folder) => {
    const all = Array.from({ length: 40 }, (_, mark) => mark);
    {
      await using letters = await openLetters(`${folder}/good`);
      await letters.put(all.map((mark) => letter(mark)), unbounded);
    }
    const good = await Deno.readFile(`${folder}/good/letters.kv`);
    for (let at = 0; at < good.length; at += pageBytes) {
      const directory = `${folder}/${at}`;
      await Deno.mkdir(directory);
      await Deno.writeFile(
        `${directory}/letters.kv`,
        good.slice().fill(0x55, at, at + pageBytes),
      );
      const opened = await openLetters(directory).catch((error: Error) =>
        error
      );
      if (opened instanceof Error) {
        assertInstanceOf(opened, StorageError);
        assertStringIncludes(
          opened.message,
          "move letters.kv and letters.mark",
        );
        assertEquals(opened.fault, "corrupt");
      } else {
        // The store does not use all tables of Deno KV.
        await using letters = opened;
        assertEquals(await marks(letters), all);
      }
    }
  }));
