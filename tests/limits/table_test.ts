/**
 * Goal: at each limit of the manual's page the input passes, and one step beyond it the input is refused or cut.
 * Method: the trials in `trials/`. `large_test.ts` and `servers_test.ts` run the costly ones, and
 * `memory_test.ts` walks the bounds that follow a memory limit.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { readPipelines } from "../../lib/pipelines/files/pipeline_file.ts";
import { sheetColumnsMax } from "../../lib/connectors/shared/formats/limits.ts";
import { TableWarnings } from "../../lib/connectors/shared/formats/table_warnings.ts";
import { pipelineStagesMax } from "../../lib/core/limits.ts";
import { statedLimits } from "../fixtures/manual/limits_page.ts";
import { largeTrials, smallTrials } from "./trials/all.ts";
import { untried } from "./trials/others.ts";
import { range, testTrials, withinCaps } from "./trials/trial.ts";

const memoryMibMax = 1_000;

await testTrials(smallTrials, memoryMibMax);

Deno.test("each limit of the page has a trial, or a reason why it has none", async () => {
  const trials = [...smallTrials, ...largeTrials];
  const named = [...trials.map(({ limit }) => limit), ...Object.keys(untried)];
  const stated = new Set((await statedLimits()).keys());
  assertEquals([...stated.symmetricDifference(new Set(named))], []);
});

Deno.test("a row of a sparse table is not compared with the empty columns", () => {
  const names = [
    ..."ab",
    ...Array(sheetColumnsMax - 4).fill(""),
    ..."cd",
  ];
  let looks = 0;
  const row = new Proxy(["key", "1"], {
    get(cells, name) {
      looks++;
      return Reflect.get(cells, name);
    },
  });
  const warnings = new TableWarnings({ warn: () => {} }, names, false);
  warnings.add(["key", "1"], 0);
  for (const line of range(100)) warnings.add(row, line);
  assert(looks < 100 * 100, `${looks} looks`);
});

Deno.test("each stage of the largest pipeline can use one anchor", async () => {
  const ids = range(pipelineStagesMax - 1).map((n) => `s${n}`);
  const sinks = ids.map((id, at) =>
    `{ id: ${id}, sink: ${id}, retry: ${at ? "*a" : "&a { max_attempts: 5 }"} }`
  );
  const edges = ids.map((id) => `in -> ${id}`);
  const text =
    `{ id: p, stages: [{ id: in, source: in }, ${sinks}], edges: [${edges}] }`;
  await withinCaps(() => {
    const { stages } = readPipelines("file", text)[0]!.config;
    assertStringIncludes(Deno.inspect(stages.at(-1)), "maxAttempts: 5");
  }, memoryMibMax);
});
