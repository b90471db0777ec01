import { Buffer } from "node:buffer";
import { assertEquals, assertThrows } from "@std/assert";
import { Misfit } from "../../../../../lib/connectors/shared/formats/misfit.ts";
import {
  codecOf,
  schemaOf,
} from "../../../../fixtures/formats/schema_samples.ts";

Deno.test("JSON Schema follows a reference, also beside the id of its schema", async () => {
  const roots = [
    {},
    {
      $schema: "https://json-schema.org/draft/2020-12/schema",
      $id: "https://example.com/a/order.json",
    },
  ];
  for (const root of roots) {
    const text = JSON.stringify({
      ...root,
      properties: { n: { $ref: "count.json" } },
    });
    const { encode } = await codecOf(
      schemaOf("json", text, { "count.json": '{"type":"integer"}' }),
    );
    encode('{"n":1}');
    assertThrows(() => encode('{"n":"x"}'), Misfit, '"n" must be integer');
  }
});

Deno.test("JSON Schema does not hang at a pattern that backtracks", async () => {
  const { encode } = await codecOf(schemaOf("json", '{"pattern":"^(a+)+$"}'));
  assertThrows(() => encode(`"${"a".repeat(200)}b"`), Misfit, "must match");
});

Deno.test("JSON Schema reads the keywords of draft 4 as that draft means them", async () => {
  const text = JSON.stringify({
    $schema: "http://json-schema.org/draft-04/schema#",
    id: "https://example.com/order.json",
    properties: {
      id: {
        minimum: 0,
        exclusiveMinimum: true,
        maximum: 2,
        exclusiveMaximum: false,
      },
      n: { $ref: "count.json", maximum: 1 },
      fixed: { enum: [{ id: "a" }] },
    },
  });
  const count = '{"maximum":5,"exclusiveMaximum":true}';
  const { encode } = await codecOf(
    schemaOf("json", text, { "count.json": count }),
  );
  encode('{"id":2,"n":4,"fixed":{"id":"a"}}');
  assertThrows(() => encode('{"id":0}'), Misfit, '"id" must be > 0');
  assertThrows(() => encode('{"n":5}'), Misfit, '"n" must be < 5');
});

Deno.test("a reader checks each message by its own schema, or by the wanted one", async () => {
  const own = schemaOf("json", '{"required":["id"]}');
  const { decode } = await codecOf(own);
  assertEquals(decode(Buffer.from('{"id": 1.10}')), '{"id": 1.10}');
  assertThrows(
    () => decode(Buffer.from("{}")),
    Error,
    "required property 'id'",
  );
  const any = await codecOf(own, {}, schemaOf("json", "{}"));
  assertEquals(any.decode(Buffer.from("{}")), "{}");
});

const draft7 = "http://json-schema.org/draft-07/schema#";
const draft2020 = "https://json-schema.org/draft/2020-12/schema";

/** Checks each message as a source and as a sink. */
async function assertVerdicts(
  schema: string | object,
  valid: readonly string[],
  invalid: readonly string[],
): Promise<void> {
  const text = typeof schema === "string" ? schema : JSON.stringify(schema);
  const { encode, decode } = await codecOf(schemaOf("json", text));
  for (const json of valid) assertEquals(decode(encode(json)), json);
  for (const json of invalid) {
    assertThrows(() => encode(json), Misfit, "must", `${text} ${json}`);
    assertThrows(() => decode(Buffer.from(json)), Misfit);
  }
}

Deno.test("JSON Schema finds multiples by decimal digits", async () => {
  await assertVerdicts(
    { multipleOf: 0.01 },
    ["0.07", "-123456789.07", "1.10", "0", "1e400", "12345678901234567890.12"],
    ["789.075", "1e-9", "1e-400", "0.30000000000000004", "1.00000000000000001"],
  );
  await assertVerdicts(
    { items: { multipleOf: 3 } },
    ["[9007199254740993, 3e999999999]"],
    ["[9007199254740992]", "[1e999999999]"],
  );
  await assertVerdicts({ multipleOf: 1.25 }, ["2.5", "1e30"], ["2.51", "1"]);
});

Deno.test("JSON Schema tells a long number from its neighbours", async () => {
  const [low, id, high] = [1, 2, 3].map((n) => `181523456789012300${n}`);
  const rules = [
    [`"maximum":${id}`, [low, id, "5"], [high, "1e19"]],
    [`"minimum":${id}`, [id, high], [low, "5"]],
    [`"minimum":-${id}`, [`-${low}`, `-${id}`], [`-${high}`]],
    [`"exclusiveMaximum":${id}`, [low], [id, high]],
    [`"exclusiveMinimum":${id}`, [high], [low, id]],
    [`"maximum":${id},"exclusiveMaximum":true`, [low], [id]],
    ['"exclusiveMinimum":0', ["1e-400"], ["0", "-0.0"]],
    ['"maximum":1', ["1", "1.00000000000000000"], ["1.00000000000000001"]],
    [`"const":${id}`, [id, `${id}.0`], [low, `"${id}"`]],
    [
      `"enum":[1,{"a":[${id}],"b":1}]`,
      ["1e0", `{"b":1.0,"a":[${id}]}`],
      ["1.00000000000000001", `{"a":[${low}],"b":1}`, '{"valueOf":1}'],
    ],
    ['"type":"integer"', [id, "1.0", "1e400"], [`${id}.5`, "1e-400"]],
    [`"maxLength":${id},"minLength":1`, ['"a"'], ['""']],
  ] as [string, string[], string[]][];
  const inField = (json: string) => `{"other":${high},"n":${json}}`;
  for (const [rule, valid, invalid] of rules) {
    await assertVerdicts(`{${rule}}`, valid, invalid);
    await assertVerdicts(
      `{"properties":{"n":{${rule}}}}`,
      valid.map(inField),
      invalid.map(inField),
    );
  }
  const ids = Array.from(
    { length: 40 },
    (_, n) => `18152345678901230${n + 10}`,
  );
  await assertVerdicts(
    { uniqueItems: true },
    [`[${ids}]`, `[{"a":${low}},{"a":${id}}]`, '[1,"1",[1],{"0":1}]'],
    [`[${ids},${ids[3]}]`, `[${id},${id}.0]`, '[{"a":1,"b":2},{"b":2,"a":1}]'],
  );
});

Deno.test("JSON Schema names the field, the rule and all digits of a limit", async () => {
  const { encode } = await codecOf(schemaOf(
    "json",
    '{"properties":{"n":{"maximum":9007199254740993,"uniqueItems":true}}}',
  ));
  assertThrows(
    () => encode('{"n":1e16}'),
    Misfit,
    '"n" must be <= 9007199254740993',
  );
  assertThrows(() => encode('{"n":[1,2,1]}'), Misfit, "## 0 and 2 are");
});

Deno.test("a JSON Schema without a draft has the rules of all drafts, and draft 7 has only its own", async () => {
  const rules = [
    [{ prefixItems: [{ type: "number" }] }, "[1]", '["a"]'],
    [{ dependentRequired: { a: ["b"] } }, '{"a":1,"b":1}', '{"a":1}'],
    [
      { allOf: [{ properties: { a: {} } }], unevaluatedProperties: false },
      '{"a":1}',
      '{"b":1}',
    ],
    [{ contains: { const: 1 }, minContains: 2 }, "[1,1]", "[1]"],
  ] as const;
  for (const [rule, valid, invalid] of rules) {
    await assertVerdicts(rule, [valid], [invalid]);
    await assertVerdicts({ $schema: draft7, ...rule }, [valid, invalid], []);
  }
  const number = { type: "number" };
  for (
    const tuple of [
      { prefixItems: [number], items: false },
      { items: [number], additionalItems: false },
    ]
  ) await assertVerdicts(tuple, ["[1]"], ['["a"]', "[1,2]"]);
});

Deno.test("JSON Schema takes what OpenAPI and other languages write", async () => {
  const text = { type: "string" };
  await assertVerdicts({ nullable: true, allOf: [text] }, ['"a"'], ["null"]);
  await assertVerdicts({ ...text, nullable: true }, ["null"], ["1"]);
  await assertVerdicts({ type: "null", nullable: false }, ["null"], ["1"]);
  await assertVerdicts(
    { $schema: draft2020, id: "a", ...text },
    ['"a"'],
    ["1"],
  );
  await assertVerdicts({ items: { $async: true, ...text } }, ["[]"], ["[1]"]);
  await assertVerdicts({ items: { enum: [] } }, ["[]"], ["[null]"]);
  await assertVerdicts({ pattern: "^(?!x)[a\\-z]\\_$" }, ['"-_"'], ['"b_"']);
  await assertVerdicts({ pattern: "^(?!x)\\p{L}\\_$" }, ['"é_"'], ['"p{L}_"']);
  await assertVerdicts(
    {
      $ref: "#/components/schemas/id",
      components: {
        schemas: { id: { id: "x", nullable: true, allOf: [text] } },
      },
    },
    ['"a"'],
    ["1"],
  );
});

Deno.test("JSON Schema follows the ids and anchors of a bundle", async () => {
  await assertVerdicts(
    {
      $schema: draft2020,
      $id: "https://example.com/order",
      properties: { to: { $ref: "/place" }, n: { $ref: "#count" } },
      $defs: {
        count: { $anchor: "count", type: "integer" },
        unused: { $ref: "https://example.com/nowhere" },
        place: {
          $id: "https://example.com/place",
          $ref: "#/$defs/count",
          $defs: { count: { required: ["city"] } },
        },
      },
    },
    ['{"to":{"city":1},"n":1}'],
    ['{"to":{}}', '{"n":"1"}'],
  );
  await assertVerdicts(
    {
      $ref: "list",
      $defs: {
        item: { $dynamicAnchor: "item", type: "string" },
        list: {
          $id: "list",
          items: { $dynamicRef: "#item" },
          $defs: { item: { $dynamicAnchor: "item" } },
        },
      },
    },
    ['["a"]'],
    ["[1]"],
  );
});

Deno.test("JSON Schema knows the schemas of the drafts", async () => {
  const draft4 = "http://json-schema.org/draft-04/schema#";
  for (const $ref of [draft4, draft7, draft2020]) {
    await assertVerdicts({ $ref }, ['{"not":{}}'], ['{"not":{"type":1}}']);
  }
  const $ref = `${draft4}/definitions/positiveInteger`;
  await assertVerdicts({ $ref }, ["1"], ["-1"]);
});
