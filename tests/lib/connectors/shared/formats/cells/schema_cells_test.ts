import { assertEquals } from "@std/assert";
import { SchemaCells } from "../../../../../../lib/connectors/shared/formats/cells/schema_cells.ts";
import {
  messageFormat,
  type SchemaType,
} from "../../../../../../lib/connectors/shared/formats/message_codec.ts";
import { rowsOf } from "../../../../../fixtures/formats/rows.ts";
import { schemaOf } from "../../../../../fixtures/formats/schema_samples.ts";

const csv = new TextEncoder().encode(
  'n,ok,note,code\n 07,True,"",007\nx,no,5,\n"",,,a\n',
);

async function read(type: SchemaType, text: string): Promise<string[]> {
  const format = await messageFormat(type), schema = schemaOf(type, text);
  const cells = new SchemaCells(format.columns(schema, { isFramed: false }));
  return rowsOf("csv", csv).map((row) =>
    new TextDecoder().decode(cells.read(row.payload, row.cells!))
  );
}

const expected = [
  '{"n":7,"ok":true,"note":"","code":"007"}',
  '{"n":"x","ok":false,"note":"5","code":""}',
  '{"n":null,"ok":null,"note":null,"code":"a"}',
];

Deno.test("SchemaCells reads cells as the fields of Avro", async () => {
  const fields = [
    { name: "n", type: ["null", "int"] },
    { name: "ok", type: ["boolean", "null"] },
    { name: "note", type: ["null", "int", "string"] },
    { name: "code", type: "string" },
  ];
  const text = JSON.stringify({ type: "record", name: "Row", fields });
  assertEquals(await read("avro", text), expected);
});

Deno.test("SchemaCells reads cells as the fields of Protobuf", async () => {
  const text = `message Row { optional int32 n = 1; optional bool ok = 2;
    optional string note = 3; required string code = 4; }`;
  assertEquals(await read("protobuf", text), expected);
});

Deno.test("SchemaCells reads cells as the fields of JSON Schema, and leaves out an optional NULL", async () => {
  const text = JSON.stringify({
    $defs: { flag: { anyOf: [{ type: "boolean" }, { type: "null" }] } },
    properties: {
      n: { type: "integer" },
      ok: { $ref: "#/$defs/flag" },
      note: { type: ["number", "string", "null"] },
      code: { type: "string" },
    },
  });
  assertEquals(
    await read("json", text),
    expected.map((row) => row.replace('"n":null,', "")),
  );
});
