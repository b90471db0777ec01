/** Which types the formats tell. */
import { assertEquals } from "@std/assert";
import { messageFormat } from "../../../../../lib/connectors/shared/formats/message_codec.ts";
import {
  schemaOf,
  schemaSamples,
} from "../../../../fixtures/formats/schema_samples.ts";
import { typeText } from "../../../../fixtures/table/type_text.ts";

Deno.test("Avro and Protobuf tell the type of their JSON", async () => {
  const [avro, protobuf] = await Promise.all(
    (["avro", "protobuf"] as const).map(messageFormat),
  );
  const framed = { isFramed: true };
  assertEquals(
    typeText(avro!.dataType!(schemaSamples.avro.schema, framed)),
    "{id:long money:decimal/28/10 at:time/instant/6 day:time/date/0 raw:bytes note:string kind:enum/NEW,PAID sizes:[float] tags:map[json] next:json}",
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
    typeText(protobuf!.dataType!(schema, framed)),
    "{big:ulong n:uint at:time/instant/9 list:[{n:boolean}] map:map[{n:boolean}] raw:bytes any:json next:json more:int}",
  );
});
