import { assert, assertEquals, assertThrows } from "@std/assert";
import { readPipelines } from "../../../../lib/pipelines/files/pipeline_file.ts";
import { runnable } from "../../../../lib/pipelines/plan/compile.ts";
import { sinksBehind } from "../../../../lib/pipelines/plan/mirror_paths.ts";

const url = 'url: "postgres://127.0.0.1/a"';
const source = `{ postgres: { ${url}, tables: [a], existing_rows: true } }`;
const buffer = (more: string) =>
  `buffer: { jetstream: { servers: ["127.0.0.1:4222"], stream: a, ${more} } },`;
const usual = {
  top: "",
  source,
  work: 'function: "(record) => record"',
  mask: "",
  sink: "",
  edges: "in -> mask -> out",
};

function read(changes: Partial<typeof usual>) {
  const { top, source, work, mask, sink, edges } = { ...usual, ...changes };
  return readPipelines(
    "a.yaml",
    `{ id: a, ${top} edges: [${edges}, in -> log], stages: [
      { id: in, connector: ${source} },
      { id: mask, ${work}, ${mask} },
      { id: out, connector: { postgres: { ${url}, mirror: true, ${sink} } } },
      { id: log, connector: { log: {} }, parallelism: 2 }] }`,
  )[0]!.plan;
}

Deno.test("a mirror is refused unless it gets every change of one source in order", () => {
  const condition =
    "{ from_stage: in, to_stage: mask, condition: { record_type: a } }";
  for (
    const [changes, fault] of [
      [{ source: "{ generate: {} }" }, '"postgres" source with existing_rows'],
      [{ source: source.replace("true", "false") }, "existing_rows: true"],
      [{ mask: "parallelism: 2" }, "parallelism must be 1"],
      [{ work: "dedupe: { key: key, within: 1h }" }, "needs every change"],
      [{ mask: "on_error: dead_letter" }, "on_error must not be set"],
      [{ mask: "on_error: block" }, "stops even at a bad record"],
      [{ mask: "on_unavailable: drop" }, "must be block"],
      [{ edges: "in -> mask -> out, in -> out" }, "one chain of edges"],
      [{ edges: `${condition}, mask -> out` }, "drop rows in a function"],
      [{ top: buffer("") }, "partitions must be 1"],
      [{ sink: 'table: "{schema}.a"' }, "in double braces"],
      [{ sink: 'table: "{{table}}"' }, "without a schema"],
      [{ sink: "on_conflict: update" }, "a mirror does not use"],
    ] as const
  ) assertThrows(() => read(changes), Error, fault);
});

Deno.test("runnable() marks only the stages that lead to a mirror, also through a buffer", () => {
  const result = runnable(read({ top: buffer("partitions: 1") }));
  assert(result.kind === "valid");
  const { stages } = result.pipeline;
  assertEquals(
    stages.filter((stage) => stage.stopsAtFailure).map(({ id }) => id),
    ["in", "in.to-buffer", "in.from-buffer", "mask", "out"],
  );
});

Deno.test("sinksBehind() looks through a buffer, but not through a function", () => {
  const plan = read({ top: buffer("partitions: 1") });
  for (const each of [plan, plan.running]) {
    assertEquals(
      ["in", "mask"].map((id) => sinksBehind(each, id)),
      [
        {
          areMirrors: false,
          areSqlMirrors: false,
          isDirect: false,
          needCommits: true,
          sqlTables: "some",
        },
        {
          areMirrors: true,
          areSqlMirrors: true,
          isDirect: true,
          needCommits: true,
          sqlTables: "all",
        },
      ],
    );
  }
});
