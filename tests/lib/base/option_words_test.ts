import { assertEquals } from "@std/assert";
import { optionText, setOptionStyle } from "../../../lib/base/option_words.ts";

function textsWith(flags: string[] | undefined): string[] {
  using _flags = setOptionStyle(flags);
  return [
    optionText("source", "skip_lines", 2),
    optionText("source", "format", "tsv"),
    optionText("source", "types", { "it's": "text" }),
    optionText("sink", "columns"),
    optionText("pipeline", "dead_letter.max_records"),
  ];
}

Deno.test("optionText() words an option for a pipeline file", () => {
  assertEquals(textsWith(undefined), [
    "skip_lines: 2",
    "format: tsv",
    `types: { "it's": text }`,
    '"columns"',
    '"dead_letter.max_records"',
  ]);
});

Deno.test("optionText() names only flags that the command has", () => {
  const ofPush = ["skip-lines", "format", "columns"];
  assertEquals(textsWith(ofPush), [
    "--skip-lines 2",
    "--format tsv",
    `types: { "it's": text } in a pipeline file`,
    '"columns" in a pipeline file',
    '"dead_letter.max_records" in a pipeline file',
  ]);
  assertEquals(textsWith([...ofPush, "types", "read", "write", "print"]), [
    "--skip-lines 2",
    "--read 'format: tsv'",
    `--types '{ "it'\\''s": text }'`,
    "--write 'columns: …'",
    '"dead_letter.max_records" in the pipeline of --print',
  ]);
});
