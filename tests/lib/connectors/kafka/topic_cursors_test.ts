import { assertEquals } from "@std/assert";
import {
  cursorsIn,
  TopicCursors,
} from "../../../../lib/connectors/kafka/topic_cursors.ts";

Deno.test("cursorsIn() reads the cursors of one topic and of many, and no others", () => {
  assertEquals([...cursorsIn("kafka:1-a:0@2:3")], [["", "kafka:1-a:0@2:3"]]);
  assertEquals(
    [...cursorsIn("a.b=kafka:1 c=kafka:2")],
    [["a.b", "kafka:1"], ["c", "kafka:2"]],
  );
  for (const other of [undefined, "kafka:", "redis kafka 0-0"]) {
    assertEquals(cursorsIn(other).size, 0);
  }
});

Deno.test("TopicCursors gives an event the cursors of its own time", () => {
  const cursors = new TopicCursors(new Map([["a", "0"]]));
  const texts = Array.from({ length: 20 }, (_, n) => {
    cursors.set("a", `${n}`);
    return cursors.textWith("b");
  });
  texts.forEach((text, n) => assertEquals(text("x"), `a=${n} b=x`));
  assertEquals(cursors.textWith("a")(undefined), "kafka:");
});
