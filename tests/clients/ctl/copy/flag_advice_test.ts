import { assertEquals } from "@std/assert";
import { inFlags } from "../../../../clients/ctl/copy/flag_advice.ts";

const names = {
  read: ["path", "skip_lines", "columns"],
  write: ["columns", "escape_formulas"],
};

Deno.test("a message that names an option gets the flag of its stage", () => {
  const flags = {
    "Set skip_lines: 2": "--skip-lines 2",
    "Set escape_formulas: false": "--write 'escape_formulas: false'",
    'Name them in "columns" stage=write': "--write 'columns: …'",
    'The "path" is wrong': undefined,
  };
  assertEquals(
    Object.keys(flags).map((text) =>
      inFlags(text, names).split("As a flag: ")[1]
    ),
    Object.values(flags),
  );
});
