/** A new command must join the lines that are tried with each role, or the commands that call no router. */
import { assertEquals } from "@std/assert";
import { commands } from "../../../lib/command/commands.ts";
import { lines } from "../../fixtures/net/command_roles.ts";

/** These call no router. */
const local = [
  ...["init", "connectors", "schema", "copy", "peek", "once", "run", "test"],
  ...["letters export", "token create", "proto", "check-service", "recover"],
];

Deno.test("each command is tried with the roles that it refuses", () => {
  const names = commands.map(({ name }) => name);
  const tried = Object.keys(lines).map((line) =>
    names.filter((name) => `${line} `.startsWith(`${name} `))
      .sort((a, b) => b.length - a.length)[0]
  );
  assertEquals(new Set([...tried, ...local]), new Set(names));
});
