/** How types are joined, and which types the formats tell. */
import { assertEquals } from "@std/assert";
import { messageFormat } from "../../../lib/formats/message_codec.ts";
import {
  type DataType,
  decimalType,
  joined,
  typeAt,
} from "../../../lib/table/data_type.ts";
import {
  schemaOf,
  schemaSamples,
} from "../../fixtures/formats/schema_samples.ts";

const plain = (kind: string) => ({ kind }) as DataType;
const time = (digits: number, form = "instant") =>
  ({ kind: "time", form, digits }) as DataType;
const number = (digits: number, scale: number, isDouble: boolean): DataType => (
  { kind: "number", digits, scale, isInteger: false, isDouble }
);
const object = (name: string, fields: Record<string, DataType>): DataType => (
  { kind: "object", name, fields: Object.entries(fields) }
);

/** A short text, such as `{a:long b:[string]}`. */
function textOf(type: DataType): string {
  if (type.kind === "object") {
    const fields = type.fields.map(([name, each]) => `${name}:${textOf(each)}`);
    return `{${fields.join(" ")}}`;
  }
  if (!("item" in type)) return Object.values(type).join("/");
  return `${type.kind === "map" ? "map" : ""}[${textOf(type.item)}]`;
}

Deno.test("joined() gives the narrowest type for both, or mixed", () => {
  const cases = [
    [plain("null"), plain("bytes"), "bytes"],
    [plain("int"), plain("long"), "long"],
    [plain("float"), plain("double"), "double"],
    [plain("long"), plain("double"), "mixed"],
    [plain("string"), plain("bytes"), "mixed"],
    [plain("mixed"), plain("bytes"), "mixed"],
    [plain("long"), decimalType(9, 2), "decimal/19/2"],
    [decimalType(76, 0), decimalType(9, 2), "mixed"],
    [time(3), time(6), "time/instant/6"],
    [time(6), time(6, "local"), "mixed"],
    [number(20, 1, false), number(1, 9, true), "number/20/9/false/false"],
    [number(20, 1, false), number(1, 30, true), "mixed"],
  ] as const;
  for (const [a, b, wanted] of cases) {
    assertEquals([joined(a, b), joined(b, a)].map(textOf), [wanted, wanted]);
  }
});

Deno.test("joined() keeps the order of fields, and lets the caller settle a conflict", () => {
  const list: DataType = { kind: "list", item: plain("int") };
  const a = object("A", { x: plain("int"), y: list });
  const b = object("B", {
    z: plain("json"),
    y: plain("long"),
    x: plain("long"),
  });
  assertEquals(textOf(joined(a, b)), "{x:long y:mixed z:json}");
  const both = joined(a, b, (first) => first);
  assertEquals(textOf(both), "{x:long y:[int] z:json}");
  assertEquals("name" in both && both.name, undefined);
  assertEquals(
    [["y", "0"], ["x", "more"], ["none"]].map((path) =>
      typeAt(both, path).kind
    ),
    ["int", "null", "null"],
  );
});

Deno.test("Avro and Protobuf tell the type of their JSON", async () => {
  const [avro, protobuf] = await Promise.all(
    (["avro", "protobuf"] as const).map(messageFormat),
  );
  const framed = { isFramed: true };
  assertEquals(
    textOf(avro!.dataType!(schemaSamples.avro.schema, framed)),
    "{id:long money:decimal/28/10 at:time/instant/6 day:time/date/0 raw:bytes note:string kind:string sizes:[float] tags:map[json] next:json}",
  );
  const schema = schemaOf(
    "protobuf",
    `syntax = "proto3";
    message A {
      uint64 big = 1; uint32 n = 2; google.protobuf.Timestamp at = 3; repeated B list = 4;
      map<int32, B> map = 5; google.protobuf.BytesValue raw = 6; google.protobuf.Struct any = 7; A next = 8;
    }
    message B { bool n = 1; }
    message C { sint32 more = 1; }`,
  );
  assertEquals(
    textOf(protobuf!.dataType!(schema, framed)),
    "{big:decimal/20/0 n:long at:time/instant/9 list:[{n:boolean}] map:map[{n:boolean}] raw:bytes any:json next:json more:int}",
  );
});
