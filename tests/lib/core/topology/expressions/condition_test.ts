import { assert, assertEquals, assertStrictEquals } from "@std/assert";
import { patternCharsMax } from "../../../../../lib/core/limits.ts";
import {
  always,
  type Condition,
  ConditionCompiler,
  conditionDepthMax,
  never,
  pipelineConditionsMax,
} from "../../../../../lib/core/topology/expressions/condition.ts";
import { Faults } from "../../../../../lib/core/topology/faults.ts";
import { RecordReader } from "../../../../../lib/core/topology/record_reader.ts";
import type { Condition as Message } from "../../../../../proto/messages/router.ts";
import { viewOf } from "../../../../fixtures/flow/pipelines.ts";

const records = [
  { recordType: "order.created", metadata: { region: "eu-west", tier: "1" } },
  { recordType: "order.paid", metadata: { region: "us" } },
  { recordType: "", metadata: {} },
];

function compile(message: Message): { condition: Condition; keys: string[] } {
  const faults = new Faults();
  const compiler = new ConditionCompiler(faults);
  const condition = compiler.compile(message, "condition");
  assertEquals(faults.list(), []);
  return { condition, keys: [...compiler.metadataKeys] };
}

/** Which of the records above match the condition. On "!", it fails. */
function holding(message: Message): string {
  const { condition, keys } = compile(message);
  const reader = new RecordReader(keys);
  reader.open(viewOf(records));
  const held = records.map((_, i) => {
    reader.seek(i);
    return { true: "+", false: "-" }[`${condition.holds(reader)}`] ?? "!";
  });
  return held.join("");
}

function faultsIn(message: Message): string[] {
  const faults = new Faults();
  new ConditionCompiler(faults).compile(message, "edges[0].condition");
  return faults.list().map(({ field, description }) =>
    `${field}: ${description}`
  );
}

const tier: Message = { metadataMatch: { key: "tier", pattern: "1" } };
const order: Message = { recordType: "order.*" };

Deno.test("Condition with `always` matches every record, like an absent condition", () => {
  assertEquals(holding({ always: "false" }), "+++");
  assertStrictEquals(compile({ always: "" }).condition, always);
  const compiler = new ConditionCompiler(new Faults());
  assertStrictEquals(compiler.compile(undefined, "x"), always);
});

Deno.test("Condition matches by record type", () => {
  assertEquals(holding({ recordType: "order.paid" }), "-+-");
  assertEquals(holding(order), "++-");
  assertEquals(holding({ recordType: "" }), "--+");
});

Deno.test("Condition matches by metadata, and never without the entry", () => {
  const match = (key: string, pattern: string): string =>
    holding({ metadataMatch: { key, pattern } });
  assertEquals(match("region", "us"), "-+-");
  assertEquals(match("region", "eu-*"), "+--");
  assertEquals(match("region", "*"), "++-");
  assertEquals(match("region", "re:^(eu|us)"), "++-");
  assertEquals(match("region", "re:west$"), "+--");
  assertEquals(match("nope", "*"), "---");
});

Deno.test("Condition matches by expression, and a missing field is no match", () => {
  assertEquals(holding({ expression: "record.type == 'order.paid'" }), "-+-");
  assertEquals(holding({ expression: "record.metadata.tier == '1'" }), "+--");
  assertEquals(
    holding({
      not: { condition: { expression: "record.metadata.tier == '1'" } },
    }),
    "-++",
  );
});

Deno.test("Condition combines others with and, or and not", () => {
  const of = (...conditions: Message[]): { conditions: Message[] } => ({
    conditions,
  });
  assertEquals(holding({ and: of(order, tier) }), "+--");
  assertEquals(holding({ or: of({ recordType: "" }, tier) }), "+-+");
  assertEquals(holding({ not: { condition: order } }), "--+");
  assertEquals(
    holding({ not: { condition: { not: { condition: tier } } } }),
    "+--",
  );
  assertEquals(holding({ and: of({ or: of(tier, order) }, order) }), "++-");
});

Deno.test("Condition fails if its result depends on an expression that fails", () => {
  const failing = { expression: "int(record.metadata.region) > 1" };
  const not = (condition: Message) => ({ not: { condition } });
  assertEquals(holding(failing), "!!-");
  assertEquals(holding(not(failing)), "!!+");
  for (const conditions of [[failing, tier], [tier, failing]]) {
    assertEquals(holding({ and: { conditions } }), "!--");
    assertEquals(holding({ or: { conditions } }), "+!-");
    assertEquals(holding(not({ or: { conditions } })), "-!+");
  }
});

Deno.test("ConditionCompiler.compile() refuses a bad time, duration or zone, unless the pipeline is stored", () => {
  const expressions = [
    "record.event_time > timestamp('2026-06-01')",
    "record.event_time > timestamp(0) + duration('1d')",
    "record.event_time.getHours('Mars/Olympus') > 1",
  ];
  for (const expression of expressions) {
    assertEquals(faultsIn({ expression }).length, 1, expression);
    const stored = new Faults(true);
    new ConditionCompiler(stored).compile({ expression }, "condition");
    assert(stored.none, expression);
  }
});

Deno.test("Condition is constant if it does not depend on the record", () => {
  const one = (message: Message): Condition => compile(message).condition;
  const yes: Message = { always: "" };
  const no: Message = { or: { conditions: [] } };
  assertStrictEquals(one({ and: { conditions: [] } }), always);
  assertStrictEquals(one(no), never);
  assertStrictEquals(one({ not: { condition: yes } }), never);
  assertStrictEquals(one({ not: { condition: no } }), always);
  assertStrictEquals(one({ or: { conditions: [order, yes] } }), always);
  assertStrictEquals(one({ and: { conditions: [order, no] } }), never);
  assertEquals([...one({ and: { conditions: [yes, order] } }).reads], ["type"]);
});

Deno.test("Condition lists the fields that it reads", () => {
  const { condition } = compile({
    or: {
      conditions: [order, tier, { expression: "has(record.payload.a)" }],
    },
  });
  assertEquals([...condition.reads].sort(), ["metadata", "payload", "type"]);
});

Deno.test("ConditionCompiler.metadataKeys contains each key once", () => {
  const { keys } = compile({
    and: {
      conditions: [
        tier,
        tier,
        { metadataMatch: { key: "a", pattern: "*" } },
        { expression: "record.metadata.tier < record.metadata['b']" },
      ],
    },
  });
  assertEquals(keys, ["tier", "a", "b"]);
});

Deno.test("ConditionCompiler.compile() returns every fault with its path", () => {
  assertEquals(
    faultsIn({
      and: {
        conditions: [
          {},
          { expression: "record.typ == 'x'" },
          { not: {} },
          { metadataMatch: { key: "", pattern: "re:[" } },
          { always: "", recordType: "x" },
        ],
      },
    }),
    [
      "edges[0].condition.and.conditions[0]: must be one of always, record_type, metadata_match, expression, and, or, not, found nothing",
      "edges[0].condition.and.conditions[1].expression: must be a CEL expression over record: No such key: typ at character 8, found \"record.typ == 'x'\"",
      "edges[0].condition.and.conditions[2].not.condition: must be set, found nothing",
      'edges[0].condition.and.conditions[3].metadata_match.key: must be the name of an entry, found ""',
      'edges[0].condition.and.conditions[3].metadata_match.pattern: must be an RE2 expression after "re:": missing closing ]: `[`, found "re:["',
      "edges[0].condition.and.conditions[4]: must be one of always, record_type, metadata_match, expression, and, or, not, found always, record_type",
    ],
  );
});

Deno.test("ConditionCompiler.compile() refuses conditions that are too deep, too long or too many", () => {
  let deep: Message = { always: "" };
  for (let i = 1; i < conditionDepthMax; i++) {
    deep = { not: { condition: deep } };
  }
  assertEquals(faultsIn(deep), []);
  const [fault] = faultsIn({ not: { condition: deep } });
  assert(fault?.endsWith("must be at most 32 deep"), fault);

  const long = "x".repeat(patternCharsMax + 1);
  assertEquals(faultsIn({ recordType: long }).length, 1);
  assertEquals(
    faultsIn({ metadataMatch: { key: "a", pattern: `re:${long}` } }).length,
    1,
  );

  const many = Array(pipelineConditionsMax).fill(order);
  const faults = faultsIn({ or: { conditions: many } });
  assertEquals(faults.length, 1);
  assert(faults[0]!.includes("at most 10000 conditions"), faults[0]);
});
