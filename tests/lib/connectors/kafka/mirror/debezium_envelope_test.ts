import { assertEquals, assertObjectMatch } from "@std/assert";
import {
  envelopeEnd,
  schemasOf,
} from "../../../../../lib/connectors/kafka/mirror/debezium_envelope.ts";

const table = {
  origin: "",
  database: "db",
  schema: "public",
  name: 'a"b',
  key: ["k", "id"],
  columns: [["id", "integer"], ["k", "text"]],
} as const;

Deno.test("an envelope has the members that its schema lists", () => {
  const end = envelopeEnd("shop", table)({
    op: "r",
    position: "00000000000000ff00000001",
    commitUs: 5_001,
    nowMs: 7,
  });
  const payload = JSON.parse(`{"before":null,"after":null${end}`);
  assertObjectMatch(payload, {
    op: "r",
    ts_ms: 7,
    source: {
      name: "shop",
      db: "db",
      table: 'a"b',
      snapshot: "true",
      lsn: 255,
      ts_ms: 5,
      ts_ns: 5_001_000,
    },
  });
  type Schema = { field: string; fields: Schema[] };
  const { key, value } = schemasOf("topic", table) as Record<
    "key" | "value",
    Schema
  >;
  const namesOf = ({ fields }: Schema) => fields.map(({ field }) => field);
  assertEquals(namesOf(key), ["k", "id"]);
  assertEquals(namesOf(value), Object.keys(payload));
  assertEquals(namesOf(value.fields[2]!), Object.keys(payload.source));
});
