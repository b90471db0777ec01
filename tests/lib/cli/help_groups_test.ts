import { assertEquals, assertMatch } from "@std/assert";
import { subcommandHelp } from "../../../lib/cli/arguments/help_text.ts";
import { commands } from "../../../lib/cli/commands.ts";
import { helpGroups } from "../../../lib/cli/help_groups.ts";

/** The program `conveyor` adds four commands to those of `ctl`. */
const all = [
  ...commands,
  ...["serve", "dev", "sidecar", "completion"].map((name) => ({
    name,
    help: "",
  })),
];

Deno.test("each command is in one group of the help", () => {
  assertEquals(
    Object.values(helpGroups).flat().sort(),
    [...new Set(all.map(({ name }) => name.split(" ")[0]))].sort(),
  );
});

Deno.test("the help begins with copy, once and serve", () => {
  assertMatch(
    subcommandHelp("conveyor", all, [], all, helpGroups),
    /^Usage.*\n\nMove data:\n {2}copy .*\n {2}once .*\n {2}serve .*\n\nWrite/,
  );
});
