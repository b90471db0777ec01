import { assert, assertEquals } from "@std/assert";
import { commands } from "../../../../lib/cli/commands.ts";
import { globalFlags } from "../../../../lib/cli/global_flags.ts";
import { complete } from "../../../../lib/cli/arguments/completion.ts";

function wordsAfter(line: string): readonly string[] | "files" {
  const found = complete(commands, globalFlags, line.split(" "));
  return found === "files" ? found : found.map(([word]) => word);
}

Deno.test("complete() offers every command and each of its flags", () => {
  for (const { name, flags = [] } of commands) {
    const last = name.split(" ").at(-1)!;
    assert(wordsAfter(name.slice(0, -last.length)).includes(last), name);
    assertEquals(
      wordsAfter(`${name} --`),
      [...flags, ...globalFlags].map((flag) => `--${flag.name}`),
    );
  }
});

Deno.test("complete() tells commands, values and files apart", () => {
  const cases: [string, readonly string[] | "files"][] = [
    ["back", ["backup"]],
    ["help back", ["backup"]],
    ["--router http://127.0.0.1:1 backup d", ["download", "delete"]],
    ["list -o ", ["table", "json", "yaml"]],
    ["offsets reset shop --to ", ["earliest"]],
    ["apply --dry-run -f ", "files"],
    ["backup download ", []],
    ["backup download monday ", "files"],
    ["--router ", []],
    ["nonsense ", []],
  ];
  for (const [line, words] of cases) {
    assertEquals(wordsAfter(line), words, line);
  }
});
