import { assertEquals } from "@std/assert";
import { readPipelines } from "../../../../lib/pipelines/files/pipeline_file.ts";
import {
  blockBatch,
  feedsOnlyText,
  sendsBlocks,
} from "../../../../lib/pipelines/plan/block_paths.ts";

function sends(edges: string, more = "", top = ""): boolean {
  const { plan } = readPipelines(
    "a.yaml",
    `{ id: a, ${top} edges: [${edges}], stages: [${more}
      { id: in, connector: { file: { path: a.csv, types: auto } } },
      { id: out, connector: { sqlite: { path: a.db, table: a } } }] }`,
  )[0]!;
  return sendsBlocks(plan, "in");
}

Deno.test("a source sends blocks only if nothing behind it needs a record", () => {
  const buffer =
    'buffer: { jetstream: { servers: ["127.0.0.1:4222"], stream: a } },';
  assertEquals(
    [
      sends("in -> out"),
      sends("in -> f -> out", '{ id: f, function: "(record) => record" },'),
      sends("in -> out, in -> log", "{ id: log, connector: { log: {} } },"),
      sends("{ from_stage: in, to_stage: out, condition: { record_type: a } }"),
      sends("in -> out", "", buffer),
    ],
    [true, false, false, false, false],
  );
});

Deno.test("the source of a mirror sends blocks only to mirrors that take them", () => {
  const url = 'url: "postgres://127.0.0.1/a"';
  const sendsTo = (sink: string): boolean =>
    sendsBlocks(
      readPipelines(
        "a.yaml",
        `{ id: a, edges: [in -> out], stages: [
          { id: in, connector: { postgres: { ${url}, tables: [a], existing_rows: true } } },
          { id: out, connector: { ${sink} } }] }`,
      )[0]!.plan,
      "in",
    );
  assertEquals(
    [
      sendsTo(`postgres: { ${url}, mirror: true }`),
      sendsTo(`postgres: { ${url}, table: b }`),
      sendsTo("sqlite: { path: a.db, mirror: true }"),
    ],
    [true, false, false],
  );
});

Deno.test("a source feeds only text if none of its sinks has types", () => {
  const isText = (sink: string): boolean => {
    const { plan } = readPipelines(
      "a.yaml",
      `{ id: a, edges: [in -> csv, in -> out], stages: [
        { id: in, connector: { file: { path: a.csv, types: auto } } },
        { id: csv, connector: { file: { path: b.csv } } },
        { id: out, connector: { ${sink} } }] }`,
    )[0]!;
    return feedsOnlyText(plan, "in");
  };
  assertEquals(
    [
      isText("file: { path: c.tsv }"),
      isText("sqlite: { path: a.db, table: a }"),
    ],
    [true, false],
  );
});

Deno.test("a sink of JSON keeps the batches that it has for records", () => {
  const hasOwnBatches = (path: string): boolean => {
    const { plan } = readPipelines(
      "a.yaml",
      `{ id: a, edges: [in -> out], stages: [
        { id: in, connector: { file: { path: ${path}, types: auto } } },
        { id: out, connector: { postgres: { url: "postgres://127.0.0.1/a", table: a } } }] }`,
    )[0]!;
    return blockBatch(plan, plan.stages[1]!) !== undefined;
  };
  assertEquals(["a.csv", "a.jsonl", "a.json.gz"].map(hasOwnBatches), [
    true,
    false,
    false,
  ]);
});
