import { assertEquals } from "@std/assert";
import { inFlags } from "../../../../lib/command/copy/flag_advice.ts";

Deno.test("a message shows no placeholder and no name of a stage", () => {
  assertEquals(
    inFlags(
      'Stage "write": table "raw.\\"{{metadata.table}}\\"" was not written',
      { read: "file" },
    ),
    'The table "raw.*" was not written',
  );
});

Deno.test("a message that names an option gets the flag of its stage", () => {
  const flags = {
    "Warning: skip_lines: 2 leaves out the title": "--skip-lines 2",
    'Set "escape_formulas: false"': "--write 'escape_formulas: false'",
    'Name them in "columns" stage=copy/write': "--write 'columns: …'",
    'Set types: { a: { format: "%d" } } or types: { a: text } file=a.csv':
      `--types '{ a: { format: "%d" } }' or --types '{ a: text }'`,
    'The "path" is wrong': undefined,
  };
  assertEquals(
    Object.keys(flags).map((text) =>
      inFlags(text, { read: "file", write: "file" }).split("As a flag: ")[1]
    ),
    Object.values(flags),
  );
});
