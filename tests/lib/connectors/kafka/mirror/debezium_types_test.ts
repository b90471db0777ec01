import { assertEquals } from "@std/assert";
import { debeziumType } from "../../../../../lib/connectors/kafka/mirror/debezium_types.ts";

function converted(
  type: string,
  text: string,
  base?: string,
): [string | undefined, boolean] {
  let hasLost = false;
  const { convert } = debeziumType(base ? ["c", type, base] : ["c", type]);
  return [convert(text, () => hasLost = true), hasLost];
}

Deno.test("debeziumType() writes values as Debezium 3.7 does", () => {
  for (
    const [type, text, json, base] of [
      ["bigint", "9223372036854775807", "9223372036854775807"],
      ["real", "NaN", '"NaN"'],
      ["numeric(10,2)", "-12345.67", '"7Sl5"'],
      ["numeric(10,2)", "-1.28", '"gA=="'],
      ["numeric(5,0)", "128", '"AIA="'],
      ["numeric", "-0.001", '{"scale":3,"value":"/w=="}'],
      ["money", "$1,234.56", '"AeJA"'],
      ["bytea", "\\x00ff5c", '"AP9c"'],
      ["jsonb", "null", '"null"'],
      ["bit(1)", "1", "true"],
      ["bit(12)", "101000000011", '"Awo="'],
      ["bit(12)", "000000000000", '""'],
      [
        "point",
        "(1.5,-2)",
        '{"x":1.5,"y":-2,"wkb":"AQEAAAAAAAAAAAD4PwAAAAAAAADA","srid":null}',
      ],
      ["public.price", "9.99", '"A+c="', "numeric(8,2)"],
      [
        "public.hstore",
        '"a"=>"1", "b"=>NULL',
        JSON.stringify('{"a":"1","b":null}'),
        "text",
      ],
      [
        "text[]",
        '{"a b",NULL,"NULL","\\\\\\""}',
        '["a b",null,"NULL","\\\\\\""]',
      ],
      ["boolean[]", "{t,f}", "[true,false]"],
      [
        "timestamp without time zone[]",
        '{"2026-01-31 13:45:00"}',
        "[1769867100000000]",
      ],
      ["integer[]", "{}", "[]"],
    ] as const
  ) assertEquals(converted(type, text, base), [json, false], type);
});

Deno.test("debeziumType() tells of each value that it cannot hold", () => {
  assertEquals(converted("numeric", "NaN"), [undefined, false]);
  assertEquals(converted("integer", "hidden"), [undefined, false]);
  assertEquals(converted("integer[]", "{{1},{2}}"), [undefined, false]);
  assertEquals(converted("integer[]", "[2:3]={1,2}"), ["[1,2]", true]);
  assertEquals(converted("numeric[]", "{NaN}"), ["[null]", true]);
  assertEquals(converted("numeric(4,2)", "1e-7"), ['"AA=="', true]);
  assertEquals(converted("bit varying", "00101"), ['"BQ=="', true]);
});
