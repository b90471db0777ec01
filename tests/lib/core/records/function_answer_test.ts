import { assertEquals, assertThrows } from "@std/assert";
import { ByteWriter } from "../../../../lib/core/records/byte_writer.ts";
import {
  endAnswer,
  readAnswer,
} from "../../../../lib/core/records/function_answer.ts";

Deno.test("readAnswer() gives each tried record its outcome, and refuses a malformed answer", () => {
  const answer = endAnswer(new ByteWriter().byte(7), 3, [[0, 0], [2, "é"]]);
  assertEquals(readAnswer(answer, 4), {
    outputs: Uint8Array.of(7),
    outcomes: [0, 1, "é"],
  });
  for (
    const bad of [
      answer,
      answer.slice(3),
      new Uint8Array(0),
      endAnswer(new ByteWriter(), 1, [[1, 0]]),
      endAnswer(new ByteWriter(), 1, [[0, -1]]),
    ]
  ) {
    assertThrows(() => readAnswer(bad, 2), Error, "malformed answer");
  }
});

Deno.test("readAnswer() reads a Halt, which needs a record behind the outcomes and a message", () => {
  for (const halt of [{ message: "é" }, { message: "busy", waitMs: 0 }]) {
    const answer = endAnswer(new ByteWriter(), 1, [[0, 0]], halt);
    assertEquals(readAnswer(answer, 2), {
      outputs: new Uint8Array(0),
      outcomes: [0],
      halt,
    });
    assertThrows(() => readAnswer(answer, 1), Error, "malformed answer");
  }
  const wordless = endAnswer(new ByteWriter(), 0, [], JSON.parse("{}"));
  assertThrows(() => readAnswer(wordless, 1), Error, "malformed answer");
});
