import { assertEquals, assertStringIncludes, assertThrows } from "@std/assert";
import { readPipelines } from "../../../../lib/pipelines/files/pipeline_file.ts";

function read(source: string, work: string) {
  return readPipelines(
    "a.yaml",
    `{ id: a, edges: [in -> work -> out], stages: [
      { id: in, source: a, ${source} }, { id: work, ${work} }, { id: out, sink: b }] }`,
  );
}

Deno.test("on_error is refused where it cannot hold, and with an unknown value", () => {
  assertEquals(read("", "transform: t, on_error: block").length, 1);
  const refused = [
    ["on_error: block", "transform: t", "a source stage"],
    ["", "dedupe: { key: key, within: 1h }, on_error: block", "dedupe"],
    ["", "transform: t, on_error: drop", "one of dead_letter, block"],
    ["", "transform: t, on_error: test", "remove it"],
  ] as const;
  for (const [source, work, reason] of refused) {
    const { message } = assertThrows(
      () => read(source, work),
      Error,
      "on_error",
    );
    assertStringIncludes(message, reason);
  }
});
