/** A new command must join the lines that are tried with each role, or the commands that call no router. */
import { assertEquals } from "@std/assert";
import { lines, untriedCommands } from "../../fixtures/net/command_roles.ts";
import { teamLines } from "../../fixtures/teams/team_lines.ts";

Deno.test("each command is tried with the roles that it refuses", () => {
  assertEquals(untriedCommands(Object.keys(lines)), []);
});

Deno.test("each command is tried with limited tokens", () => {
  assertEquals(untriedCommands(Object.keys(teamLines)), []);
});
