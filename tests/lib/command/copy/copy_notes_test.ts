import { assertEquals } from "@std/assert";
import { changed, ofSink } from "../../../../lib/base/problem.ts";
import { CopyNotes } from "../../../../lib/command/copy/copy_notes.ts";

Deno.test("CopyNotes says each fact once, and each piece of advice once", () => {
  const notes = new CopyNotes();
  const noteOf = (column: string) =>
    notes.noteOf({
      level: "warn",
      message: "Cells have changed. Set escape: false",
      fields: { stage: "copy/write", column },
      problem: changed(ofSink("Set", "escape", false)),
    });
  assertEquals(["a", "b", "a"].map(noteOf), [
    ["Cells have changed (column=a). Set escape: false", "Warning"],
    ["Cells have changed (column=b)", "Warning"],
    undefined,
  ]);
});
