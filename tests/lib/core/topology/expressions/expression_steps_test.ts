import { assert, assertEquals, assertStrictEquals } from "@std/assert";
import { environment } from "../../../../../lib/core/topology/expressions/expression_environment.ts";
import {
  installSteps,
  missing,
} from "../../../../../lib/core/topology/expressions/expression_steps.ts";
import { RecordReader } from "../../../../../lib/core/topology/record_reader.ts";
import { viewOf } from "../../../../fixtures/flow/pipelines.ts";

/** The results for two equal records. */
function resultsOf(source: string): unknown[] {
  const program = environment.parse(source);
  assert(program.check().valid, source);
  installSteps(program.ast);
  const payload = new TextEncoder().encode('{"a":{"b":[{"c":1}]},"nil":null}');
  const reader = new RecordReader([]);
  reader.open(viewOf([{ payload }, { payload }]));
  return [0, 1].map((i) => {
    reader.seek(i);
    return program(reader.expressionRecord.variables);
  });
}

Deno.test("a missing field gives all records one error, without a throw", () => {
  const sources = [
    "record.metadata.x == 'a'",
    "true && record.metadata['x'].startsWith('a')",
    "record.json.y > 1 || !(record.json.a.x in [1])",
    "size(record.json.nil.x) > 0 ? true : false",
    "record.json.x.exists(each, each == 1)",
  ];
  for (const source of sources) {
    for (const result of resultsOf(source)) {
      assertStrictEquals(result, missing, source);
    }
  }
});

Deno.test("a missing field is no value in a list", () => {
  const source = "[0].exists(n, [1, record.json.x][n] == 1)";
  assertStrictEquals(resultsOf(source)[0], missing);
});

Deno.test("an expression parses no object or list on the way to a field", () => {
  const { parse } = JSON, texts: string[] = [];
  JSON.parse = (text) => {
    texts.push(text);
    return parse(text);
  };
  try {
    const source = `record.json.a.b[0].c == 1 && has(record.payload.a.b) &&
      'b' in record.json['a'] && size(record.json.a.b[0]) == 1`;
    assertEquals(resultsOf(source), [true, true]);
  } finally {
    JSON.parse = parse;
  }
  assertEquals(texts, ['{"c":1}', '{"c":1}']);
});
