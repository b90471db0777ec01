import { Buffer } from "node:buffer";
import { assertEquals, assertThrows } from "@std/assert";
import { Misfit } from "../../../../../lib/connectors/shared/formats/misfit.ts";
import {
  codecOf,
  schemaOf,
} from "../../../../fixtures/formats/schema_samples.ts";

Deno.test("JSON Schema follows a reference, also beside the id of its schema", async () => {
  const roots = [{}, {
    $schema: "https://json-schema.org/draft/2020-12/schema",
    $id: "https://example.com/a/order.json",
  }];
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
