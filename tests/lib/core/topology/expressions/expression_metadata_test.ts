import { assertEquals } from "@std/assert";
import { ConditionCompiler } from "../../../../../lib/core/topology/expressions/condition.ts";
import { compileExpression } from "../../../../../lib/core/topology/expressions/expression.ts";
import { Faults } from "../../../../../lib/core/topology/faults.ts";
import { RecordReader } from "../../../../../lib/core/topology/record_reader.ts";
import { viewOf } from "../../../../fixtures/flow/pipelines.ts";

const records = [
  { metadata: { region: "eu", tier: "1", "": "nameless" } },
  { metadata: { region: "", size: "9" } },
  { metadata: {} },
  { recordType: "tier", metadata: { tier: "2" } },
];

/**
 * Which records match ("!": the entry is missing), and how often the metadata of a record was fully
 * decoded.
 */
function outcome(source: string): string {
  const faults = new Faults();
  const compiler = new ConditionCompiler(faults);
  compiler.compile({ expression: source }, "condition");
  assertEquals(faults.list(), [], source);
  const { expression } = compileExpression(source);
  const reader = new RecordReader(compiler.metadataKeys);
  const view = viewOf(records);
  const all = view.metadata.bind(view);
  let whole = 0;
  view.metadata = (i) => {
    whole++;
    return all(i);
  };
  reader.open(view);
  const held = records.map((_, i) => {
    reader.seek(i);
    const value = expression.test(reader.expressionRecord);
    return { true: "+", false: "-", undefined: "!" }[`${value}`];
  });
  return `${held.join("")} ${whole}`;
}

Deno.test("ExpressionMetadata decodes only entries that are used by name", () => {
  assertEquals(outcome("record.metadata['region'] == 'eu'"), "+-!! 0");
  assertEquals(outcome("record.metadata.region == 'eu'"), "+-!! 0");
  assertEquals(outcome("'tier' in record.metadata"), "+--+ 0");
  assertEquals(outcome("has(record.metadata.size)"), "-+-- 0");
  assertEquals(outcome("!has(record.metadata.region)"), "--++ 0");
  assertEquals(outcome("'' in record.metadata"), "+--- 0");
  assertEquals(
    outcome("'x' in record.metadata && record.metadata.x == '1'"),
    "---- 0",
  );
  assertEquals(
    outcome("['1', '2'].exists(x, record.metadata['tier'] == x)"),
    "+!!+ 0",
  );
});

Deno.test("ExpressionMetadata decodes all entries once if an expression uses them together", () => {
  assertEquals(outcome("record.metadata.size() == 2"), "-+-- 4");
  assertEquals(outcome("size(record.metadata) > 0"), "++-+ 4");
  assertEquals(outcome("record.metadata.exists(k, k == 'tier')"), "+--+ 4");
  assertEquals(
    outcome("record.metadata.exists(k, record.metadata[k] == '9')"),
    "-+-- 4",
  );
  assertEquals(outcome("record.metadata == {'tier': '2'}"), "---+ 4");
  assertEquals(outcome("{'tier': '2'} == record.metadata"), "---+ 4");
  assertEquals(outcome("record.metadata == record.metadata"), "++++ 0");
  assertEquals(outcome("record.metadata[record.type] == '2'"), "-!!+ 4");
  assertEquals(outcome("dyn(record.metadata).tier == '2'"), "-!!+ 4");
  assertEquals(outcome("type(record.metadata) == map"), "++++ 0");
});

Deno.test("ExpressionMetadata can be iterated like a map", () => {
  const reader = new RecordReader(["tier"]);
  reader.open(viewOf(records));
  reader.seek(1);
  const { metadata } = reader.expressionRecord;
  const entries = [["region", ""], ["size", "9"]];
  assertEquals([...metadata], entries);
  assertEquals([...metadata.entries()], entries);
  assertEquals([...metadata.keys()], ["region", "size"]);
  assertEquals([...metadata.values()], ["", "9"]);
  const walked: string[][] = [];
  metadata.forEach((value, key) => walked.push([key, value]));
  assertEquals(walked, entries);
  assertEquals([metadata.has("tier"), metadata.has("size")], [false, true]);
});
