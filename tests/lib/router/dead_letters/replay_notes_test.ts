import { fileURLToPath } from "node:url";
import { assertEquals } from "@std/assert";
import {
  readReplayNotes,
  storeReplayNotes,
} from "../../../../lib/router/dead_letters/replay_notes.ts";
import { inFolder } from "../../../fixtures/process/in_folder.ts";

const note = { start: "c3RhcnQ=", receipts: ["mail 0123456789ab part 0"] };

Deno.test("the stored receipts of a replay open", () => {
  const url = new URL("../../../fixtures/replay_notes", import.meta.url);
  assertEquals([...readReplayNotes(fileURLToPath(url))], [["0001", note]]);
});

Deno.test("the receipts of a replay go with their dead letter, and a damaged file has none", () =>
  inFolder((folder) => {
    const notes = new Map([["a", note], ["b", note]]);
    storeReplayNotes(folder, notes, (id) => id === "b");
    assertEquals([...readReplayNotes(folder).keys()], ["b"]);
    Deno.truncateSync(`${folder}/letters.replayed`, 9);
    assertEquals(readReplayNotes(folder).size, 0);
    storeReplayNotes(folder, notes, () => false);
    assertEquals([...Deno.readDirSync(folder)], []);
    return Promise.resolve();
  }));
