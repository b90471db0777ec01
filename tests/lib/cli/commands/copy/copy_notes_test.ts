import { assertEquals } from "@std/assert";
import {
  changed,
  guess,
  ofSink,
  widenedTo,
} from "../../../../../lib/base/problem.ts";
import { CopyNotes } from "../../../../../lib/cli/commands/copy/copy_notes.ts";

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

Deno.test("CopyNotes gives only the last count of changed cells", () => {
  const notes = new CopyNotes();
  for (const [cells, columns] of [[1, "a"], [2, "ab"], [30, "a, b"]]) {
    const fields = { cells, columns };
    assertEquals(
      notes.noteOf({
        level: "warn",
        message: "Changed",
        fields,
        problem: changed(),
      }),
      undefined,
    );
  }
  assertEquals(`${notes.last}`.match(/cells=\d+/g), ["cells=30", "cells=2"]);
});

Deno.test("CopyNotes names a wider column of a fresh target only if it became text without a word", () => {
  const types = { zip: "text", price: "double", code: "text" };
  const named = (notes: CopyNotes) => {
    const level = "warn";
    notes.noteOf({
      level,
      message: '"zip" stays text',
      fields: {},
      problem: guess(),
    });
    return Object.entries(types).filter(([column, type]) =>
      notes.noteOf({
        level,
        message: "Widened",
        fields: { column },
        problem: widenedTo(type),
      })
    ).map(([column]) => column);
  };
  assertEquals(named(new CopyNotes(true)), ["code"]);
  assertEquals(named(new CopyNotes(false)), Object.keys(types));
});
