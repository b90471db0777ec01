import { assertEquals, assertThrows } from "@std/assert";
import { readPipelines } from "../../../../lib/pipelines/files/pipeline_file.ts";
import { validPipeline } from "../../../fixtures/flow/pipelines.ts";

function compiled(stage: string) {
  const text = `{ id: p, edges: [in -> new -> out], stages: [
    { id: in, source: in }, { id: new, ${stage} }, { id: out, sink: out }] }`;
  return validPipeline(readPipelines("p.yaml", text)[0]!.config).stages[1]!;
}

Deno.test("dedupeSettings() takes one field or a list", () => {
  for (const key of ["json.id", "[json.id]"]) {
    assertEquals(
      compiled(`dedupe: { key: ${key}, within: 2m }`).selector.hosted,
      { kind: "dedupe", key: ["json.id"], withinMs: 120_000, keysMax: 1e6 },
    );
  }
});

Deno.test("dedupeSettings() refuses wrong settings, and settings without an effect", () => {
  const valid = "dedupe: { key: key, within: 1h }";
  for (
    const [stage, fault] of [
      ["dedupe: { within: 1h }", "key must name 1 to 32 fields"],
      ["dedupe: { key: id, within: 1h }", "key must be json.PATH"],
      ["dedupe: { key: key }", "within must say how long"],
      ["dedupe: { key: key, within: 0s }", "within must be from 1 to"],
      [valid.replace("}", ", max_keys: 10000001 }"), "from 1 to 10000000"],
      [`${valid}, parallelism: 2`, "parallelism must not be set on a dedupe"],
      [`${valid}, stage_type: sink`, "must be transform"],
    ] as const
  ) assertThrows(() => compiled(stage), Error, fault);
});
