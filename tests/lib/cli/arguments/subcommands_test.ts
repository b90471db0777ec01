import { assert, assertEquals, assertThrows } from "@std/assert";
import { commands } from "../../../../lib/cli/commands.ts";
import { globalFlags } from "../../../../lib/cli/global_flags.ts";
import { subcommandHelp } from "../../../../lib/cli/arguments/help_text.ts";
import { readCommandLine } from "../../../../lib/cli/arguments/subcommands.ts";
import { ConveyorError } from "../../../../lib/base/errors.ts";

function run(...args: string[]) {
  const line = readCommandLine(commands, globalFlags, args);
  assert(line.kind === "run", line.kind);
  return { ...line, name: line.command.name };
}

Deno.test("readCommandLine finds the command, its arguments and its flags in any order", () => {
  const { name, words, flags } = run("-o", "json", "delete", "--force", "007");
  assertEquals([name, words], ["delete", ["007"]]);
  assertEquals(flags.text("output"), "json");
  assertEquals([flags.isSet("force"), flags.isSet("drain")], [true, false]);
});

Deno.test("readCommandLine accepts repeated flags if the flag allows it", () => {
  const { flags } = run("apply", "-f", "a.yaml", "--file=b.yaml", "-f", "-");
  assertEquals(flags.texts("file"), ["a.yaml", "b.yaml", "-"]);
});

Deno.test("readCommandLine reads standard input for every way to write the flag", () => {
  for (const args of [["--file", "-"], ["--file=-"], ["-f", "-"], ["-f-"]]) {
    assertEquals(run("apply", ...args).flags.texts("file"), ["-"]);
  }
});

Deno.test("readCommandLine accepts a missing optional argument", () => {
  assertEquals(run("status").words[0], undefined);
  assertEquals(run("status", "orders").words[0], "orders");
});

Deno.test("readCommandLine accepts any number of arguments if the command allows it", () => {
  assertEquals(run("letters", "replay", "a", "b").words, ["a", "b"]);
  assertEquals(run("letters", "replay", "--all").words, []);
  assertEquals(run("letters").name, "letters");
});

for (
  const [args, says] of [
    [
      ["aply"],
      'Cannot accept "aply": unknown command; did you mean "apply"?',
    ],
    [
      ["xyzzy"],
      'Cannot accept "xyzzy": unknown command; --help lists all',
    ],
    [
      ["list", "--forse"],
      'Cannot accept "--forse": unknown flag; did you mean "--force"?',
    ],
    [
      ["list", "--force"],
      'Cannot accept "--force": unknown flag of "list"; --help lists its flags',
    ],
    [
      ["delete", "a", "--force=no"],
      'Cannot accept "--force": it takes no value',
    ],
    [
      ["list", "-o", "xml"],
      'Cannot accept "--output": must be one of table, json, yaml, found "xml"',
    ],
    [
      ["list", "-o", "json", "-o", "yaml"],
      'Cannot accept "--output": it is given more than once',
    ],
    [["apply", "-f"], 'Cannot accept "--file": it needs a FILE'],
    [["apply", "--file", ""], 'Cannot accept "--file": it needs a FILE'],
    [
      ["apply", "--no-file=a.yaml"],
      'Cannot accept "--no-file": unknown flag; did you mean "--file"?',
    ],
    [
      ["apply"],
      'Cannot accept "apply": a flag is missing; usage: apply -f FILE [FILE…]',
    ],
    [["letters", "lst"], 'Cannot accept "lst": did you mean "letters list"?'],
    [
      ["backup"],
      'Cannot accept "backup": it needs one of backup create, backup list, backup download, backup delete, backup restore',
    ],
    [
      ["bakcup", "list"],
      'Cannot accept "bakcup": unknown command; did you mean "backup"?',
    ],
    [["get"], 'Cannot accept "get": an argument is missing; usage: get ID'],
    [
      ["letters", "discard", ""],
      'Cannot accept "letters discard": an argument is empty',
    ],
    [
      ["help", "aply"],
      'Cannot accept "aply": unknown command; did you mean "apply"?',
    ],
    [
      ["xyzzy", "--help"],
      'Cannot accept "xyzzy": unknown command; --help lists all',
    ],
    [
      ["get", "a", "b"],
      'Cannot accept "b": there are too many arguments; usage: get ID',
    ],
  ] as const
) {
  Deno.test(`readCommandLine refuses ${args.join(" ")}`, () => {
    const { message } = assertThrows(
      () => readCommandLine(commands, globalFlags, args),
      ConveyorError,
    );
    assertEquals(message, says);
  });
}

for (const args of [[], ["help"], ["--help"], ["-h"]]) {
  Deno.test(`readCommandLine [${args}] requests help about all commands`, () => {
    const line = readCommandLine(commands, globalFlags, args);
    assert(line.kind === "help");
    assertEquals(line.about, commands);
    const text = subcommandHelp("ctl", commands, globalFlags, line.about);
    for (const { name } of commands) assert(text.includes(`  ${name}`), name);
    for (const row of text.split("\n")) assert(row.length <= 120, row);
  });
}

for (
  const args of [
    ["help", "disable"],
    ["disable", "--help"],
    ["disable", "a", "-h"],
  ]
) {
  Deno.test(`readCommandLine [${args}] requests help about one command`, () => {
    const line = readCommandLine(commands, globalFlags, args);
    assert(line.kind === "help");
    assertEquals(line.about.map(({ name }) => name), ["disable"]);
    assert(
      subcommandHelp("ctl", commands, globalFlags, line.about).includes(
        "--drain",
      ),
    );
  });
}
