import { assert, assertEquals, assertThrows } from "@std/assert";
import { addressFlags } from "../../../../../lib/cli/declarations/shared_flags.ts";
import { optionsOf as givenBy } from "../../../../../lib/cli/commands/copy/given_options.ts";
import { readingOptions } from "../../../../../lib/cli/commands/copy/source_options.ts";
import { readFlags } from "../../../../../lib/cli/arguments/flags.ts";

const optionsOf = (...args: string[]) =>
  readingOptions(givenBy(readFlags(addressFlags, args).flags));

Deno.test("--types takes a word, columns, or the line of a warning", () => {
  assertEquals(optionsOf("--types", "text"), { types: "text" });
  for (const text of ["a: text, b: date", "types: { a: text, b: date }"]) {
    assertEquals(optionsOf("--types", text), {
      types: { "*": "auto", a: "text", b: "date" },
    });
  }
});

Deno.test("--read wins over other flags, and its error shows no value", () => {
  assertEquals(optionsOf("--skip-lines", "1", "--read", "skip_lines: 2"), {
    skip_lines: 2,
  });
  for (const text of ["password=hunter2", "password: [hunter2"]) {
    const { message } = assertThrows(
      () => optionsOf("--read", text),
      Error,
      "--read",
    );
    assert(!message.includes("hunter2"));
  }
});
