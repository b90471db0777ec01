import { assertEquals } from "@std/assert";
import { Plan, planOf } from "../../../../../lib/pipelines/plan/plan.ts";
import { withLines } from "../../../../../lib/core/topology/bundle_lines.ts";
import { configCodec } from "../../../../../proto/shared_codecs.ts";

const x = "${env:X}";

function configOf({ stage = {}, condition, ...rest } = {}) {
  return configCodec.decode(configCodec.encode({
    id: "p",
    stages: [
      { id: "in", source: "in" },
      { id: "t", ...stage.function ? {} : { transform: "t" }, ...stage },
      { id: "out", connector: { name: "log" } },
    ],
    edges: [
      { fromStage: "in", toStage: "t", condition },
      { fromStage: "t", toStage: "out" },
    ],
    ...rest,
  }));
}

const refused = (parts) =>
  planOf(configOf(parts)).faults
    .filter(({ description }) => description.includes("not resolved"))
    .map(({ field }) => field);

Deno.test("a reference is refused wherever nobody resolves it", () => {
  const bundle = (...span) => withLines(`f("${x}");`, [[1, 1, ...span]]);
  const options = JSON.stringify({ path: x, types: { [x]: "text" } });
  for (
    const [parts, ...fields] of [
      [{ id: `p-${x}` }, "id"],
      [{ name: "${file:/a}" }, "name"],
      [
        { condition: { not: { condition: { recordType: x } } } },
        "edges[0].condition.not.condition.record_type",
      ],
      [{ stage: { transform: x } }, "stages[1].transform"],
      [{ stage: { config: { [x]: "a" } } }, "stages[1].config"],
      [{ stage: { function: { code: `"${x}"` } } }, "stages[1].function.code"],
      [
        { stage: { function: { code: bundle("line 1 of a.ts") } } },
        "stages[1].function.code",
      ],
      [{ stage: { function: { code: bundle() } } }],
      [
        { deadLetter: { connector: { name: "file", options } } },
        "dead_letter.connector.options.types",
      ],
      [{ description: x, metadata: { a: x }, stage: { config: { a: x } } }],
      [{ condition: { expression: "record.type == '$' + '{env:X}'" } }],
    ]
  ) {
    assertEquals(refused(parts), fields);
  }
});

Deno.test("a stored pipeline keeps its references as text", () => {
  const { resolvesConfig: _, ...stage } =
    planOf(configOf({ stage: { config: { a: x, b: `$${x}` } } })).config
      .stages[1];
  const { config } = planOf(configOf({ condition: { recordType: x } }));
  const stored = new Plan({ ...config, stages: config.stages.with(1, stage) });
  assertEquals(stored.faults, []);
  assertEquals(stored.pipeline.stages[1].config, { a: x, b: `$${x}` });
});
