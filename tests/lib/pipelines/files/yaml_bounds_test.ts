import { assertThrows } from "@std/assert";
import { readPipelines } from "../../../../lib/pipelines/files/pipeline_file.ts";

const doubling = Array.from(
  { length: 40 },
  (_, n) => `a${n + 1}: &a${n + 1} { <<: [*a${n}, *a${n}] }`,
);

for (
  const [input, text, words] of [
    ["a list of 4 MB", `[${"1,".repeat(2e6)}]`, "YAML tokens: split the file"],
    [
      "20,000 levels",
      "[".repeat(20_000) + "]".repeat(20_000),
      "more than 500 levels",
    ],
    ["20,000 levels of blocks", "- ".repeat(20_000), "more than 500 levels"],
    [
      "merges that double",
      `a0: &a0 { b: 1 }\n${doubling.join("\n")}`,
      "aliases expand",
    ],
  ] as const
) {
  Deno.test(`a pipeline file with ${input} is refused with its limit`, () => {
    assertThrows(() => readPipelines("file", text), Error, words);
  });
}
