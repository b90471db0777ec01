import { assertEquals } from "@std/assert";
import {
  diffLineCharsMax,
  lineDiff,
} from "../../../../../lib/cli/commands/pipelines/line_diff.ts";

const text = (letters: string) => [...letters].map((c) => `${c}\n`).join("");
const diff = (a: string, b: string) => lineDiff(text(a), text(b)).join("|");

Deno.test("lineDiff() shows changed lines with three lines around them", () => {
  assertEquals(diff("abc", "abc"), "");
  assertEquals(diff("", "ab"), "+a|+b");
  assertEquals(diff("aa", "a"), " a|-a");
  assertEquals(diff("abcd", "xbdy"), "-a|+x| b|-c| d|+y");
  assertEquals(
    diff("abcdefghijklmn", "Abcdefghiklmn"),
    "-a|+A| b| c| d|@@| g| h| i|-j| k| l| m",
  );
});

Deno.test("lineDiff() cuts the line of a bundle, and takes texts that share no line", () => {
  const [line] = lineDiff("", "x".repeat(1_000_000));
  assertEquals(line!.length, diffLineCharsMax + 1);
  const [a, b] = ["a", "b"].map((letter) => text(letter.repeat(5_000)));
  assertEquals(lineDiff(a!, b!).length, 10_000);
});
